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
import dev.multipaxos.wire.Beat;
import dev.multipaxos.wire.Edge;
import dev.multipaxos.wire.Envelope;
import dev.multipaxos.wire.FoundingRecord;
import dev.multipaxos.wire.PeerCodec;
import dev.multipaxos.wire.PeerFrames;
import dev.multipaxos.wire.WireException;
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
 * Sees what the groups of simulated hosts say, execute and answer. It notes the first violation and does not throw,
 * since a host would take that for the failure of one group.
 */
final class HostWitness implements PeerFrames {

    static final int TIMER = -1;
    static final int SESSION_ENDED = -2;

    /** What a state machine has executed: the number of a command, a timer or the end of a session. */
    record Line(long slot, int what, long hash) {}

    private record Seat(int group, int member) {}

    /** What a member has bound itself to. */
    private static final class Word {
        private Ballot promised = Ballot.ZERO;
        private final TreeMap<Long, Ballot> votes = new TreeMap<>();
    }

    private final Map<Integer, List<Line>> histories = new TreeMap<>();
    private final Map<Integer, Long> seenUpTo = new HashMap<>(); // the last line that a caller knows of, by group
    private final List<Integer> addressees = new ArrayList<>(); // the group of each command
    private final Map<Integer, Long> executedAt = new HashMap<>(); // by command
    private final Set<Integer> refused = new HashSet<>();
    private final Map<Integer, String> names = new HashMap<>();
    private final Map<String, Integer> endedUpTo = new HashMap<>(); // no group of this name up to this id may serve
    private final Map<Seat, Word> words = new HashMap<>();
    private @Nullable AssertionError violation;
    private long groupFrames;
    private long prepares;
    private long acknowledged;

    @SuppressWarnings("AnnotateFormatMethod") // The annotation is not on the class path.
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

    /** {@return how many frames were sent that are neither beats nor the catalog's} */
    long groupFrames() {
        return groupFrames;
    }

    /** {@return how many of them asked for a promise} */
    long prepares() {
        return prepares;
    }

    long acknowledged() {
        return acknowledged;
    }

    /** {@return a number that differs between runs that differ} */
    long fingerprint() {
        return histories.hashCode() * 31L + groupFrames;
    }

    // ---- state machines

    void made(int group, String name) {
        String before = names.put(group, name);
        check(before == null || before.equals(name), "the id %d is given to a second group, %s", group, name);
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
        check(index == history.size(), "group %d skips to line %d", group, index);
        int command = line.what();
        if (command >= 0) {
            check(addressees.get(command) == group, "group %d executes a command of another", group);
            check(executedAt.put(command, index) == null, "group %d executes command %d twice", group, command);
            check(!refused.contains(command), "group %d executes command %d, which was refused", group, command);
        }
    }

    // ---- calls

    CompletableFuture<Long> propose(HostedGroup.Open<Ledger, Long, Long> at, Duration timer, Duration deadline) {
        int group = at.machine().group;
        int command = addressees.size();
        addressees.add(group);
        return answered(group, 1, at.node().calls().propose(Ledger.command(command, timer), deadline))
                .whenComplete((index, failure) -> {
                    if (failure == null) {
                        acknowledged++;
                        check(index.equals(executedAt.get(command)), "command %d has a wrong answer", command);
                    } else if (failure.getCause() instanceof PaxosException known && !known.mayHaveBeenApplied()) {
                        refused.add(command);
                        check(!executedAt.containsKey(command), "command %d was executed, but: %s", command, known);
                    }
                });
    }

    CompletableFuture<Long> read(HostedGroup.Open<Ledger, Long, Long> at, Duration deadline) {
        Freshness linearizable = Freshness.of(Consistency.LINEARIZABLE);
        Ledger ledger = at.machine();
        return answered(ledger.group, 0, at.node().calls().read(linearizable, context -> ledger.count, deadline));
    }

    /** The history is one sequence, so a call is linearizable if it comes behind all that was known when it began. */
    private CompletableFuture<Long> answered(int group, int adds, CompletableFuture<Long> call) {
        long least = seenUpTo.getOrDefault(group, 0L) + adds;
        boolean hasEnded = group <= endedUpTo.getOrDefault(names.get(group), 0);
        return call.whenComplete((index, failure) -> {
            if (failure == null) {
                check(!hasEnded, "group %d serves after it was removed", group);
                check(index >= least, "group %d answers with line %d, and not %d or later", group, index, least);
                seenUpTo.merge(group, index, Math::max);
            }
        });
    }

    // ---- promises and votes

    void sent(Bytes frame) {
        try {
            if (!Beat.isIn(frame)) {
                PeerCodec.decode(frame, this);
            }
        } catch (WireException e) {
            failed("a frame cannot be read", e);
        }
    }

    @Override
    public void onEdge(Envelope envelope, Edge edge) {
        groupFrames += envelope.group() == FoundingRecord.CATALOG ? 0 : 1;
    }

    @Override
    public void onMessage(Envelope envelope, Message message) {
        if (envelope.group() != FoundingRecord.CATALOG) {
            groupFrames++;
            prepares += message instanceof Message.Prepare ? 1 : 0;
        }
        if (message instanceof Message.Prepare prepare) {
            bind(envelope, prepare.ballot());
        } else if (message instanceof Message.Promise promise) {
            bind(envelope, promise.ballot());
        } else if (message instanceof Message.Accepted vote && !vote.slots().isEmpty()) {
            Word word = bind(envelope, vote.ballot());
            vote.slots().forEachWithin(1, Long.MAX_VALUE, slot -> word.votes.merge(slot, vote.ballot(), Ballot::max));
        }
    }

    private Word bind(Envelope envelope, Ballot ballot) {
        Word word = words.computeIfAbsent(new Seat(envelope.group(), envelope.from()), none -> new Word());
        word.promised = word.promised.max(ballot);
        return word;
    }

    /** A member has opened. It must know all that it has ever said, or know that damage has taken it. */
    void opened(int group, Replica replica) {
        Seat seat = new Seat(group, replica.self());
        Word word = words.getOrDefault(seat, new Word());
        check(!replica.promised().isBelow(word.promised), "%s has forgotten its promise %s", seat, word.promised);
        word.votes.tailMap(replica.chosenUpTo(), false).forEach((slot, ballot) -> {
            SlotState state = replica.slotState(slot);
            boolean isKept =
                    state == SlotState.ACCEPTED ? !replica.acceptedAt(slot).isBelow(ballot) : state != SlotState.EMPTY;
            check(isKept || replica.isUnknown(slot), "%s has forgotten its vote in slot %d", seat, slot);
        });
    }
}
