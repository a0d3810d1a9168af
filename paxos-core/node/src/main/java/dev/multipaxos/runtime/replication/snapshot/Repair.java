package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.util.Backoff;

/**
 * Decides when a snapshot must replace data that the disk has lost. Such a repair snapshot is taken even if no command
 * was executed since the last snapshot, and is retried if it fails. {@link JournalTrim} then deletes the corrupt part
 * of the journal, once that part is obsolete and no longer lies in the segment that is being written. Other failed
 * snapshots are retried with the same backoff. Owned by the event loop.
 */
public final class Repair {

    /** The delay before a failed snapshot is retried. It doubles with each failure. */
    private static final long PAUSE_NANOS = 1_000_000_000L;

    private static final long PAUSE_NANOS_MAX = 64 * PAUSE_NANOS;

    /** A store that lags gets this many pauses to catch up, which is usually much cheaper than a snapshot of it. */
    private static final int PAUSES_FOR_STORE = 2;

    private final Applier apply;
    private final JournalTrim trim;
    private final long chosenUpTo; // A snapshot must reach this slot in order to cover all lost data.
    private final long damagedSlot; // The last slot whose records were found lost at startup.
    private final long lostUpTo; // A member's snapshot must reach this slot to cover all lost or trimmed slots.

    private boolean due; // Whether a snapshot is needed even if no command was executed since the last snapshot.
    private long lostVotesUpTo; // Another repair is due when this slot is executed; 0 if there is no such slot.
    private boolean isRetryDue; // Whether the last attempt at an ordinary snapshot has failed.
    private volatile boolean isDamaged; // Whether this run has found a loss that no snapshot has replaced yet.
    private boolean running; // Whether the snapshot in progress is a repair.
    private long repairedSlot = -1; // The last executed slot when the last repair began; -1 if that repair failed.
    private long affectedUpTo; // The lost data holds no slot after this one.
    private long retryNanos; // After a failure, the time of the next attempt.
    private int failures; // The number of consecutive failed attempts.

    Repair(InitialSnapshotState initialSnapshotState, Applier apply, JournalTrim trim) {
        this.apply = apply;
        this.trim = trim;
        this.chosenUpTo = initialSnapshotState.chosenUpTo();
        this.damagedSlot = initialSnapshotState.damagedUpTo();
        this.lostUpTo = Math.max(initialSnapshotState.damagedUpTo(), initialSnapshotState.trimmedUpTo());
        boolean snapshotLost =
                initialSnapshotState.snapshot().slot() < initialSnapshotState.trimmedUpTo() && !apply.isDurable();
        this.due = initialSnapshotState.isDamaged() || snapshotLost;
        this.affectedUpTo = due ? Math.max(chosenUpTo, damagedSlot) : 0;
    }

    /** {@return whether data is lost and no snapshot has been started to replace it} */
    boolean isDue() {
        return due || hasExecutedLostVotes();
    }

    private boolean hasExecutedLostVotes() {
        return lostVotesUpTo > 0 && apply.executedUpTo() >= lostVotesUpTo;
    }

    /** {@return whether a failed snapshot of any kind will be retried} */
    boolean isRetryDue() {
        return isRetryDue;
    }

    /** {@return whether this run has found a loss that no snapshot has replaced yet} Any thread may call this. */
    boolean isDamaged() {
        return isDamaged;
    }

    /** {@return whether {@link #isDamaged} holds, and the state for the repair is in memory} Any thread. */
    public boolean isRepairing() {
        return isDamaged && apply.executedUpTo() >= Math.max(chosenUpTo, damagedSlot);
    }

    /** {@return the last slot whose records were found lost at startup} Any thread may call this. */
    public long damagedSlot() {
        return damagedSlot;
    }

    /** {@return the last slot that must be executed before a snapshot can replace the lost votes; at most 0 if none} */
    public long lostVotesSlot() {
        return Math.max(damagedSlot, lostVotesUpTo);
    }

    /** {@return whether the pause after a failure is not over} */
    boolean isPaused(long nowNanos) {
        return failures > 0 && nowNanos - retryNanos < 0;
    }

    /** {@return when the pause ends} */
    long retryNanos() {
        return retryNanos;
    }

    /** {@return whether a later {@link #startIfDue} may start an attempt} */
    boolean isPending() {
        return isDue() || isRetryDue;
    }

    /** {@return whether the state machine has yet to execute slots that the disk has lost} Any thread may call this. */
    public boolean isRebuilding() {
        return apply.executedUpTo() < chosenUpTo;
    }

    /** {@return why a caller gets no snapshot while the node is rebuilding} */
    String refusal() {
        return "the node has lost a part of its log or its snapshot, and is fetching it from the other members. It can"
                + " take a snapshot again when it has executed slot " + chosenUpTo;
    }

    /**
     * Checks whether a repair or a retry is due.
     *
     * @param taking whether a snapshot is in progress, for any reason
     * @return whether an attempt begins now, in which case the caller starts a snapshot
     */
    boolean startIfDue(boolean taking, long nowNanos) {
        if (isPaused(nowNanos) || taking || isRebuilding()) {
            return false;
        } else if (!isDue() || apply.executedUpTo() < damagedSlot) {
            return isRetryDue;
        }
        due = false;
        lostVotesUpTo = hasExecutedLostVotes() ? 0 : lostVotesUpTo;
        repairedSlot = apply.executedUpTo();
        begin();
        return true;
    }

    /**
     * Marks the snapshot that begins now as a repair. A repair replaces a snapshot that is or may be lost, so a failed
     * repair must be retried.
     */
    void begin() {
        running = true;
    }

    /** {@return whether the snapshot in progress is a repair} */
    boolean isRunning() {
        return running;
    }

    /** {@return whether a snapshot of this slot replaces all that was lost when the last repair began} */
    boolean isCoveredBy(long slot) {
        return slot >= repairedSlot;
    }

    /** {@return whether the attempt in progress is a repair, and a store of this durable slot is not enough for it} */
    boolean needsMoreThan(long storedSlot) {
        return running && storedSlot < Math.min(affectedUpTo, repairedSlot);
    }

    /** {@return whether a store that lags gets another pause to catch up} */
    boolean mayAwaitStore() {
        return failures < PAUSES_FOR_STORE;
    }

    /** Records that the snapshot in progress has succeeded, or was not needed. */
    void succeeded() {
        if (running || !due) {
            failures = 0;
        }
        isDamaged &= due || !running || lostVotesUpTo > 0;
        isRetryDue = false;
        running = false;
    }

    /**
     * Records that the snapshot in progress has failed. An ordinary snapshot that another trigger has started during a
     * pause does not lengthen the pause.
     *
     * @param isAutomatic whether the node takes snapshots by itself; if not, only a repair is retried
     */
    void failed(boolean isAutomatic, long nowNanos) {
        repairedSlot = -1;
        due |= running;
        isRetryDue = running || isAutomatic;
        if (running || (isAutomatic && !isPaused(nowNanos))) {
            retryNanos = nowNanos + Backoff.delay(PAUSE_NANOS, PAUSE_NANOS_MAX, failures);
            failures++;
        }
        running = false;
    }

    /** Records that a member's snapshot was restored. No repair is needed if that snapshot covers all lost slots. */
    void installed(long slot) {
        due &= slot < lostUpTo;
        isDamaged &= due || running || lostVotesUpTo > 0;
    }

    /**
     * Handles corruption of the journal below a position. The storage reports the same corruption repeatedly, so a new
     * snapshot is taken only if it would repair more than the last snapshot did.
     *
     * @return whether another snapshot is needed
     */
    boolean onJournalDamaged(long upTo) {
        boolean helps = upTo > trim.damagedEnd() || apply.executedUpTo() > repairedSlot;
        if (helps) {
            trim.damaged(upTo);
            due = true;
            isDamaged = true;
        }
        return helps;
    }

    /** Makes the repair last until a snapshot covers this slot, in which the journal may have lost a vote. */
    public void onVotesLost(long upTo) {
        affectedUpTo = Math.max(affectedUpTo, upTo);
        if (upTo > Math.max(0, repairedSlot)) {
            lostVotesUpTo = upTo;
            isDamaged = true;
        }
    }

    /**
     * Handles the loss of a snapshot. The node needs that snapshot if it covers the trimmed log, unless the state
     * machine's own store is known to cover that too.
     *
     * @return whether the snapshot was needed
     */
    boolean onSnapshotDamaged(long slot) {
        boolean needed = slot >= trim.snapshotSlot() && slot > trim.storedSlot();
        affectedUpTo = Math.max(affectedUpTo, slot);
        due |= needed;
        isDamaged |= needed;
        return needed;
    }
}
