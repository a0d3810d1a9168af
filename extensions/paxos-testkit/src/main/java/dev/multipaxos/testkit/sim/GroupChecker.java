package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.SlotState;
import dev.multipaxos.core.Voter;
import dev.multipaxos.wire.BootstrapConfig;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Checks one group on simulated hosts. The group's durable records and messages must follow the rules of the protocol.
 * All members must execute the same sequence of commands and events, which is the group's <i>history</i>, and must
 * return the same results.
 */
final class GroupChecker {

    /**
     * An entry of the group's history. {@code what} is a call's number, or a negative code for a timer or the end of a
     * session.
     */
    record Line(long slot, int what, long hash) {}

    /** The state of the group when a call began. */
    private record CallStart(boolean isRead, int historySize, boolean wasRemoved) {}

    final int id;
    final String name;
    final ChecksumCheck checksums = new ChecksumCheck();

    private final Consumer<AssertionError> found;
    private final List<Line> history = new ArrayList<>();
    private final Map<Integer, CallStart> calls = new HashMap<>();
    private final Map<Integer, Object> results = new HashMap<>(); // by command, from its first execution
    private final Set<Integer> executed = new HashSet<>();
    private final Set<Integer> refused = new HashSet<>();
    private final Map<Integer, DurableFacts> disks = new HashMap<>(); // by member
    private @Nullable ConsensusChecker consensus; // null until the first member has opened
    private Ballot led = Ballot.ZERO;
    private boolean isRemoved;
    private long frames;
    private long timers;
    private long logMillis;

    GroupChecker(int id, String name, Consumer<AssertionError> found) {
        this.id = id;
        this.name = name;
        this.found = found;
    }

    /** Reports a violation without throwing it, because a host would treat an exception as the failure of one group. */
    void check(boolean holds, Supplier<String> otherwise) {
        if (!holds) {
            report(new AssertionError(otherwise.get()));
        }
    }

    void report(AssertionError wrong) {
        Throwable cause = wrong.getCause();
        found.accept(new AssertionError(wrong.getMessage() + " (" + this + ")", cause == null ? wrong : cause));
    }

    /** Runs checks that throw on a violation, and reports the violation without rethrowing it. */
    void guard(Runnable checks) {
        try {
            checks.run();
        } catch (AssertionError wrong) {
            report(wrong);
        }
    }

    @Override
    public String toString() {
        return id == BootstrapConfig.CATALOG ? "the catalog" : "group \"" + name + "\"";
    }

    // ---- the history

    List<Line> history() {
        return history;
    }

    /** {@return the number of entries up to and including a slot} */
    int entriesUpTo(long slot) {
        int count = history.size();
        while (count > 0 && history.get(count - 1).slot() > slot) {
            count--;
        }
        return count;
    }

    /** {@return the number of times that the group's timer has fired} */
    long timers() {
        return timers;
    }

    /** {@return the log time of the last entry} */
    long logMillis() {
        return logMillis;
    }

    long chosenUpTo() {
        return consensus == null ? 0 : consensus.chosenUpTo();
    }

    /** {@return whether a chosen slot has removed the member from the group} */
    boolean hasRemoved(int member) {
        return consensus != null && consensus.members(chosenUpTo()).isRemoved(member);
    }

    /** Checks that a member's entry with this index, counted from 1, is the same as on all other members. */
    void executed(long index, Line line, Instant logTime) {
        if (index <= history.size()) {
            Line first = history.get((int) index - 1);
            check(first.equals(line), () -> "agreement: entry " + index + " is " + first + " and " + line);
            return;
        }
        history.add(line);
        logMillis = logTime.toEpochMilli();
        timers += line.what() == HostInvariantChecker.TIMER ? 1 : 0;
        check(index == history.size(), () -> "order: a member skips to entry " + index);
        check(
                line.slot() <= chosenUpTo(),
                () -> "chosen before executed: slot " + line.slot()
                        + " is executed, but phase-2 quorums have durable votes only up to slot " + chosenUpTo());
        int command = line.what();
        if (command >= 0) {
            checkSubmitted(command);
            check(executed.add(command), () -> "exactly once: call " + command + " is executed twice");
            check(!refused.contains(command), () -> "calls: call " + command + " is executed after it was refused");
        }
    }

    private void checkSubmitted(int call) {
        CallStart start = calls.get(call);
        check(start != null, () -> "validity: no client sent call " + call + " to this group");
        check(start == null || !start.wasRemoved(), () -> "removal: the group serves a call after it was removed");
    }

    // ---- calls

    /** Records that the group has been removed. Its name may now be reused, so it must not serve any later call. */
    void isRemoved() {
        isRemoved = true;
    }

    void recordCall(int call, boolean isRead) {
        calls.put(call, new CallStart(isRead, history.size(), isRemoved));
    }

    /** Records the result of a command at a member. */
    void returned(int command, Object result) {
        results.putIfAbsent(command, result);
    }

    /** Checks that a read sees every entry that any member had executed when the read began. */
    void read(int call, long entries) {
        checkSubmitted(call);
        CallStart start = calls.get(call);
        int least = start == null ? 0 : start.historySize();
        check(
                entries >= least,
                () -> "linearizable reads: a read sees " + entries + " entries, but " + least
                        + " had been executed before the read began");
    }

    /** Checks the outcome that a caller receives: a result, or null if the call was definitely not executed. */
    void ended(int call, @Nullable Object result) {
        CallStart start = calls.get(call);
        if (start == null || start.isRead()) {
            return;
        } else if (result == null) {
            refused.add(call);
            check(!executed.contains(call), () -> "calls: call " + call + " is refused after it was executed");
        } else {
            check(
                    result.equals(results.get(call)),
                    () -> "calls: the caller of call " + call + " receives " + result + ", but the result is "
                            + results.get(call));
        }
    }

    // ---- records and messages

    private DurableFacts disk(int member) {
        return disks.computeIfAbsent(member, DurableFacts::new);
    }

    /**
     * Checks a member that a host has just opened. The member must remember every durable promise and vote. The only
     * exception is a vote in a slot that the member has marked as lost to corruption.
     */
    void opened(Replica replica, BootstrapConfig bootstrapConfig) {
        if (consensus == null) {
            consensus = new ConsensusChecker(
                    initialMembers(bootstrapConfig), bootstrapConfig.alpha(), (ballot, value) -> {});
        }
        DurableFacts disk = disk(replica.self());
        disk.chosenUpTo(replica.chosenUpTo()); // A snapshot may cover more slots than the records do.
        check(
                !replica.promised().isBelow(disk.promised()),
                () -> "recovery: member " + replica.self() + " has forgotten its promise " + disk.promised());
        LongStream.rangeClosed(replica.chosenUpTo() + 1, disk.lastVoted())
                .forEach(slot -> check(
                        remembers(replica, slot, disk.vote(slot)),
                        () -> "recovery: member " + replica.self() + " has forgotten its vote in slot " + slot));
    }

    private static Configuration initialMembers(BootstrapConfig bootstrapConfig) {
        return new Configuration(
                new Quorums(bootstrapConfig.voters(), bootstrapConfig.phase1(), bootstrapConfig.phase2()),
                bootstrapConfig.members().stream()
                        .map(one -> new Voter(one.node(), 0, one.zone()))
                        .toList());
    }

    private static boolean remembers(Replica replica, long slot, Ballot vote) {
        SlotState state = replica.slotState(slot);
        boolean isKept =
                state == SlotState.ACCEPTED ? !replica.acceptedAt(slot).isBelow(vote) : state != SlotState.EMPTY;
        return isKept || vote.equals(Ballot.ZERO) || replica.isUnknown(slot);
    }

    /** Records that a member has appended a record, which may not be durable yet. */
    void appended(int member, Record record) {
        if (record instanceof Record.Installed installed) {
            disk(member).installed(installed.slot()); // The snapshot itself is already durable.
        }
    }

    /**
     * Checks a durable record. The record may have been checked before, because journal compaction copies records and a
     * restart replays them.
     */
    void durable(int member, Record record, boolean isReplayed) {
        ConsensusChecker rules = requireNonNull(consensus);
        DurableFacts disk = disk(member);
        boolean isRepeat = record instanceof Record.Accepted vote
                ? rules.hasVoted(member, vote.slot(), vote.ballot())
                : isReplayed
                        && record instanceof Record.Promised promise
                        && promise.ballot().isBelow(disk.promised());
        if (!isRepeat) {
            guard(() -> rules.durable(disk, record));
            rules.countVotes();
        }
    }

    /** {@return the number of frames that the members have sent} */
    long frames() {
        return frames;
    }

    /**
     * Checks a frame that a member sends. {@code incarnation} identifies the current run of the member's host.
     *
     * @param message null if the frame holds no protocol message
     * @return whether the message is the first one of a new leader
     */
    boolean sent(int member, int incarnation, @Nullable Message message) {
        frames++;
        ConsensusChecker rules = consensus;
        if (message == null || rules == null) {
            return false;
        }
        DurableFacts disk = disk(member);
        disk.setBootCount(incarnation);
        guard(() -> rules.checkSent(disk, message));
        if (message instanceof Message.Holds holds) {
            check(
                    holds.upTo() <= disk.chosenUpTo(),
                    () -> "durable before sent: node " + member + " sends " + message
                            + ", but its disk records slots as chosen only up to " + disk.chosenUpTo());
        }
        Ballot ballot = message instanceof Message.Accept accept
                ? accept.ballot()
                : message instanceof Message.Heartbeat heartbeat ? heartbeat.ballot() : Ballot.ZERO;
        boolean isNew = led.isBelow(ballot);
        led = led.max(ballot);
        return isNew;
    }
}
