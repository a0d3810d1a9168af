package dev.multipaxos.runtime.host;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.cluster.leadership.TermTracker;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.host.monitor.GroupSample;
import dev.multipaxos.runtime.state.divergence.Disagreement;
import dev.multipaxos.util.Backoff;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The state of a group that other threads can read directly. Only the loop changes it. */
final class GroupView {

    /** The leader's host, or 0 if no leader is known, and the term of the latest known leader. */
    record Leader(int host, long term) {}

    private final Consumer<Leader> onLeaderChange;
    private volatile Leader leader = new Leader(0, 0);
    private volatile long sinceNanos; // The time at which the leader last changed.
    private volatile long unservedNanos; // When this host last ceased to have a leader that could commit.
    private boolean wasServed; // Whether a leader could commit since then.
    private volatile long chosenUpTo;
    private volatile long behindSlots;
    private volatile long slotsPerSecond;
    private final long createdNanos;
    private final boolean isRecovered;
    private volatile long movedNanos;
    private volatile int lagSeconds;
    private long executedUpTo;
    // A slot that was known to be chosen but not yet executed. The lag is how long this slot waits to be executed.
    private long awaitedSlot;
    private int awaitedSeconds;
    private long countedUpTo;
    private long triedNanos;
    private boolean reportedLeaderless; // Whether the listener was notified that there is no leader.
    private int transferAttempts; // The number of leadership transfers attempted under the current leader.

    GroupView(long nowNanos, boolean isRecovered, Consumer<Leader> onLeaderChange) {
        this.onLeaderChange = onLeaderChange;
        this.sinceNanos = nowNanos;
        this.unservedNanos = nowNanos;
        this.createdNanos = nowNanos;
        this.movedNanos = nowNanos;
        this.isRecovered = isRecovered;
    }

    /** {@return whether the replica was in the journal when the host started} */
    boolean isRecovered() {
        return isRecovered;
    }

    void beginMove(long nowNanos) {
        movedNanos = nowNanos;
    }

    GroupSample sample(
            GroupStatus status,
            GroupEntry entry,
            boolean awaitsData,
            String lostData,
            @Nullable GroupRuntime<?, ?> node,
            long nowNanos) {
        return new GroupSample(
                status,
                entry,
                status.behindSlots() == 0 ? 0 : lagSeconds,
                TimeUnit.NANOSECONDS.toSeconds(nowNanos - createdNanos),
                TimeUnit.NANOSECONDS.toSeconds(nowNanos - movedNanos),
                isRecovered,
                awaitsData,
                lostData,
                node != null && node.assembly().backfill().isCopying(),
                node == null ? List.of() : node.cursors(),
                node == null ? "" : commitObstacle(node, entry),
                node == null ? Disagreement.NONE : node.disagreement());
    }

    private static String commitObstacle(GroupRuntime<?, ?> node, GroupEntry entry) {
        return node.commitObstacle(node.assembly().leadership().view().leader(), member -> !entry.isReplaced(member));
    }

    /**
     * Ends the time without a leader if this host can commit through the known one, and otherwise begins it. It is
     * called once a second.
     */
    void checkLeader(GroupRuntime<?, ?> node, GroupEntry entry, long nowNanos) {
        if (leader() != 0) {
            setServed(commitObstacle(node, entry).isEmpty(), nowNanos);
        }
    }

    /** Called when slots are chosen. Those alone prove nothing, because they also reach a host that is not heard. */
    void confirmLeader(GroupRuntime<?, ?> node, GroupEntry entry, long nowNanos) {
        if (!wasServed) {
            checkLeader(node, entry, nowNanos);
        }
    }

    private void setServed(boolean isServed, long nowNanos) {
        if (wasServed && !isServed) {
            unservedNanos = nowNanos;
        }
        wasServed = isServed;
    }

    /** {@return whether slots were chosen since the last {@link #update}} */
    boolean isBehind(Replica replica) {
        return replica.chosenUpTo() > chosenUpTo;
    }

    void opened(long upTo, long nowNanos) {
        chosenUpTo = upTo;
        countedUpTo = upTo;
        sinceNanos = nowNanos;
        unservedNanos = nowNanos;
    }

    void update(Replica replica, long nowNanos) {
        int known = Placement.hostOf(replica.leader());
        if (known != leader()) {
            if (known == 0) {
                setServed(false, nowNanos);
            }
            sinceNanos = nowNanos;
            reportedLeaderless = false;
            transferAttempts = 0;
        }
        setLeader(known, known == 0 ? leader.term() : TermTracker.tokenOf(replica.leaderBallot()));
        executedUpTo = replica.slotOut() - 1;
        long behind = replica.knownUpTo() - executedUpTo;
        if (chosenUpTo != replica.chosenUpTo() || behindSlots != behind) {
            chosenUpTo = replica.chosenUpTo();
            behindSlots = behind;
        }
    }

    private void setLeader(int host, long term) {
        if (host != leader.host() || term != leader.term()) {
            leader = new Leader(host, term);
            onLeaderChange.accept(leader);
        }
    }

    void stopped() {
        setLeader(0, leader.term());
        slotsPerSecond = 0;
    }

    int leader() {
        return leader.host();
    }

    /** Updates the rate of chosen slots and the lag. It is called once a second. */
    void count() {
        if (executedUpTo < awaitedSlot) {
            lagSeconds = Math.max(lagSeconds, ++awaitedSeconds);
        } else if (behindSlots != 0 || lagSeconds != 0) {
            lagSeconds = behindSlots == 0 ? 0 : awaitedSeconds;
            awaitedSlot = executedUpTo + behindSlots;
            awaitedSeconds = 0;
        }
        if (slotsPerSecond != 0 || chosenUpTo != countedUpTo) {
            slotsPerSecond = chosenUpTo - countedUpTo;
            countedUpTo = chosenUpTo;
        }
    }

    /** {@return the load that this group adds to its leader's host} */
    long weight() {
        return 1 + slotsPerSecond / 10;
    }

    /**
     * {@return whether the group has had no leader for the given time} This method returns true only once for each
     * period without a leader.
     */
    boolean takeLeaderless(long nowNanos, long forNanos) {
        boolean isNew = leader() == 0 && !reportedLeaderless && nowNanos - sinceNanos >= forNanos;
        reportedLeaderless |= isNew;
        return isNew;
    }

    /**
     * {@return whether the leader has led long enough to attempt a leadership transfer} The required time doubles after
     * each failed attempt.
     */
    boolean takeTransferAttempt(long nowNanos, long afterNanos) {
        long led = nowNanos - sinceNanos;
        if (transferAttempts > 0
                ? nowNanos - triedNanos < Backoff.delay(afterNanos, 64 * afterNanos, transferAttempts)
                : led < afterNanos) {
            return false;
        }
        transferAttempts++;
        triedNanos = nowNanos;
        return true;
    }

    GroupStatus status(
            GroupEntry entry,
            GroupStatus.State state,
            long nowNanos,
            long executingNanos,
            @Nullable Throwable failure) {
        Leader known = leader;
        boolean lacks = known.host() == 0 && (state == GroupStatus.State.AWAKE || state == GroupStatus.State.RESTING);
        return new GroupStatus(
                entry.name(),
                entry.type(),
                state,
                entry.hosts(),
                entry.isMoving(),
                known.host(),
                Duration.ofNanos(lacks ? Math.max(1, nowNanos - unservedNanos) : 0),
                chosenUpTo,
                behindSlots,
                slotsPerSecond,
                Duration.ofNanos(executingNanos),
                failure,
                entry.actual(),
                entry.wanted(),
                known.term());
    }
}
