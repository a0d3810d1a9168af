package dev.multipaxos.testkit.sim;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.SlotState;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.HostHeartbeat;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.peer.PeerFrames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Checks the invariants of simulated hosts by observing their groups' messages, executed commands and results. The
 * checker records the first violation instead of throwing it, because a host would treat an exception as the failure of
 * one group.
 */
final class HostInvariantChecker implements PeerFrames {

    static final int TIMER = -1;
    static final int SESSION_ENDED = -2;

    /** An entry of a group's history. {@code what} is a command number, {@link #TIMER} or {@link #SESSION_ENDED}. */
    record Line(long slot, int what, long hash) {}

    private record GroupMember(int group, int member) {}

    /** The promise and the votes that a member has sent. */
    private static final class SentState {
        private Ballot promised = Ballot.ZERO;
        private final TreeMap<Long, Ballot> votes = new TreeMap<>();
    }

    private final Map<Integer, List<Line>> histories = new TreeMap<>();
    private final Map<Integer, Long> seenUpTo = new HashMap<>(); // The last entry seen by any caller, per group.
    private final List<Integer> commandGroups = new ArrayList<>(); // The group of each command.
    private final Map<Integer, Long> executedAt = new HashMap<>(); // The history index of each command.
    private final Set<Integer> refused = new HashSet<>();
    private final Map<Integer, String> names = new HashMap<>();
    // For each group name, the highest id of a removed group.
    private final Map<String, Integer> endedUpTo = new HashMap<>();
    private final Map<GroupMember, SentState> sentStates = new HashMap<>();
    private @Nullable AssertionError violation;
    private long groupFrames;
    private long prepares;
    private long acknowledged;

    @SuppressWarnings("AnnotateFormatMethod") // The FormatMethod annotation is not on the class path.
    void check(boolean holds, String format, Object... arguments) {
        if (!holds && violation == null) {
            violation = new AssertionError(String.format(format, arguments));
        }
    }

    void failed(String what, Throwable cause) {
        if (violation == null) {
            violation = new AssertionError(what + ": " + cause, cause);
        }
    }

    void throwIfViolated() {
        if (violation != null) {
            throw violation;
        }
    }

    List<Line> history(int group) {
        return histories.computeIfAbsent(group, none -> new ArrayList<>());
    }

    /** {@return the number of sent frames, excluding host heartbeats and frames of the catalog} */
    long groupFrames() {
        return groupFrames;
    }

    /** {@return the number of prepare messages that groups other than the catalog have sent} */
    long prepares() {
        return prepares;
    }

    long acknowledged() {
        return acknowledged;
    }

    /** {@return a hash of the run, for comparing runs} */
    long fingerprint() {
        return histories.hashCode() * 31L + groupFrames;
    }

    // ---- state machines

    void made(int group, String name) {
        String before = names.put(group, name);
        check(before == null || before.equals(name), "id %d is reused for a second group, %s", group, name);
        ended(name, group - 1);
    }

    void ended(String name, int group) {
        endedUpTo.merge(name, group, Math::max);
    }

    void executed(int group, long index, Line line) {
        List<Line> history = history(group);
        if (index <= history.size()) {
            Line first = history.get((int) index - 1);
            check(first.equals(line), "members of group %d disagree: %s and %s", group, first, line);
            return;
        }
        history.add(line);
        check(index == history.size(), "group %d skips to history entry %d", group, index);
        int command = line.what();
        if (command >= 0) {
            check(commandGroups.get(command) == group, "group %d executes a command of another group", group);
            check(executedAt.put(command, index) == null, "group %d executes command %d twice", group, command);
            check(!refused.contains(command), "group %d executes command %d, which was refused", group, command);
        }
    }

    // ---- calls

    CompletableFuture<Long> propose(HostedGroup.Open<Ledger, Long, Long> at, Duration timer, Duration deadline) {
        int group = at.machine().group;
        int command = commandGroups.size();
        commandGroups.add(group);
        return answered(group, 1, at.node().propose(Ledger.command(command, timer), deadline))
                .whenComplete((index, failure) -> {
                    if (failure == null) {
                        acknowledged++;
                        check(index.equals(executedAt.get(command)), "command %d returned a wrong result", command);
                    } else if (failure.getCause() instanceof PaxosException known && !known.mayHaveBeenApplied()) {
                        refused.add(command);
                        check(
                                !executedAt.containsKey(command),
                                "command %d was executed but failed with %s",
                                command,
                                known);
                    }
                });
    }

    CompletableFuture<Long> read(HostedGroup.Open<Ledger, Long, Long> at, Duration deadline) {
        Freshness linearizable = Freshness.of(Consistency.LINEARIZABLE);
        Ledger ledger = at.machine();
        return answered(ledger.group, 0, at.node().read(linearizable, context -> ledger.count, deadline));
    }

    /**
     * Checks a call for linearizability. A group's history is a single sequence, so the call must be ordered after all
     * entries that any caller had seen when the call began.
     */
    private CompletableFuture<Long> answered(int group, int adds, CompletableFuture<Long> call) {
        long least = seenUpTo.getOrDefault(group, 0L) + adds;
        boolean hasEnded = group <= endedUpTo.getOrDefault(names.get(group), 0);
        return call.whenComplete((index, failure) -> {
            if (failure == null) {
                check(!hasEnded, "group %d serves after it was removed", group);
                check(index >= least, "group %d returns history entry %d; expected %d or later", group, index, least);
                seenUpTo.merge(group, index, Math::max);
            }
        });
    }

    // ---- promises and votes

    void sent(Bytes frame) {
        try {
            if (!HostHeartbeat.isIn(frame)) {
                PeerCodec.decode(frame, this);
            }
        } catch (WireException e) {
            failed("a frame cannot be decoded", e);
        }
    }

    @Override
    public void onControlMessage(Envelope envelope, ControlMessage controlMessage) {
        groupFrames += envelope.group() == BootstrapConfig.CATALOG ? 0 : 1;
    }

    @Override
    public void onMessage(Envelope envelope, Message message) {
        if (envelope.group() != BootstrapConfig.CATALOG) {
            groupFrames++;
            prepares += message instanceof Message.Prepare ? 1 : 0;
        }
        if (message instanceof Message.Prepare prepare) {
            bind(envelope, prepare.ballot());
        } else if (message instanceof Message.Promise promise) {
            bind(envelope, promise.ballot());
        } else if (message instanceof Message.Accepted vote && !vote.slots().isEmpty()) {
            SentState sentState = bind(envelope, vote.ballot());
            vote.slots()
                    .forEachWithin(1, Long.MAX_VALUE, slot -> sentState.votes.merge(slot, vote.ballot(), Ballot::max));
        }
    }

    private SentState bind(Envelope envelope, Ballot ballot) {
        SentState sentState =
                sentStates.computeIfAbsent(new GroupMember(envelope.group(), envelope.from()), none -> new SentState());
        sentState.promised = sentState.promised.max(ballot);
        return sentState;
    }

    /**
     * Checks a group member that a host has just opened. The member must remember every promise and vote that it has
     * sent. The only exception is a vote in a slot that the member has marked as lost to corruption.
     */
    void opened(int group, Replica replica) {
        GroupMember groupMember = new GroupMember(group, replica.self());
        SentState sentState = sentStates.getOrDefault(groupMember, new SentState());
        check(
                !replica.promised().isBelow(sentState.promised),
                "%s has forgotten its promise %s",
                groupMember,
                sentState.promised);
        sentState.votes.tailMap(replica.chosenUpTo(), false).forEach((slot, ballot) -> {
            SlotState state = replica.slotState(slot);
            boolean isKept =
                    state == SlotState.ACCEPTED ? !replica.acceptedAt(slot).isBelow(ballot) : state != SlotState.EMPTY;
            check(isKept || replica.isUnknown(slot), "%s has forgotten its vote in slot %d", groupMember, slot);
        });
    }
}
