package dev.multipaxos.operator.backup;

import dev.multipaxos.operator.FollowListener;
import dev.multipaxos.operator.FollowStatus;
import dev.multipaxos.operator.format.BackupProgress;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Measures how far a {@link ContinuousBackup} lags, and reports stalls. If a member sends no slots, either the cluster
 * is idle or the member is stuck. The copy is therefore considered up to date only when it reaches a slot that a quorum
 * has confirmed as the end of the log. An instance is owned by the thread of the copy.
 */
final class LagMonitor {
    private static final long STATUS_NANOS = 1_000_000_000L;
    private static final long REMINDER_NANOS = 60_000_000_000L;
    /**
     * The minimum stall timeout. In an idle cluster, the only progress is a quorum's confirmation once a second, so a
     * shorter timeout would cause false reports of stalls.
     */
    private static final long STALL_NANOS_MIN = 3_000_000_000L;

    private static final long NO_TARGET = -1;

    private final LongSupplier nanoTime;
    private final LongSupplier currentMillis;
    private final long stallNanos;
    private final FollowListener listener;
    // The last slot according to the backup directory's progress record at startup. The log files may have lost this
    // slot to corruption.
    private final long recordedSlot;
    private long copiedSlot;
    private long clusterSlot;
    private long completeMillis; // All commands acknowledged before this time have been copied.
    private long targetSlot = NO_TARGET; // A slot that is confirmed but not yet copied.
    private long targetMillis;
    private long progressNanos;
    private long completeNanos;
    private long statusNanos;
    private long reminderNanos;
    private boolean isStalled;
    private String failure = "";

    LagMonitor(
            LongSupplier nanoTime,
            LongSupplier currentMillis,
            Duration timeout,
            FollowListener listener,
            BackupProgress start,
            long copiedSlot) {
        this.nanoTime = nanoTime;
        this.currentMillis = currentMillis;
        this.stallNanos = Math.max(STALL_NANOS_MIN, timeout.toNanos());
        this.listener = listener;
        this.copiedSlot = copiedSlot;
        this.recordedSlot = start.slot();
        this.clusterSlot = start.slot();
        this.completeMillis = start.completeMillis();
        this.progressNanos = nanoTime.getAsLong();
        this.completeNanos = progressNanos;
        this.statusNanos = progressNanos;
    }

    BackupProgress progress() {
        return new BackupProgress(Math.max(recordedSlot, copiedSlot), completeMillis);
    }

    /** {@return when the copy last advanced or was confirmed to be up to date} */
    long progressNanos() {
        return progressNanos;
    }

    /** {@return when the copy last reached a confirmed slot} */
    long completeNanos() {
        return completeNanos;
    }

    boolean isStalled() {
        return isStalled;
    }

    /** {@return whether the copy has yet to reach the last confirmed slot} */
    boolean hasTarget() {
        return targetSlot != NO_TARGET;
    }

    long copiedSlot() {
        return copiedSlot;
    }

    /**
     * Records a quorum's confirmation that the log up to this slot includes every command acknowledged before the given
     * time.
     */
    void confirmed(long slot, long beforeMillis) {
        targetSlot = slot;
        targetMillis = beforeMillis;
        chosen(slot);
        checkTarget();
    }

    void chosen(long slot) {
        clusterSlot = Math.max(clusterSlot, slot);
    }

    /** Records that the slot is durable in the directory. */
    void copied(long slot) {
        copiedSlot = Math.max(copiedSlot, slot);
        chosen(slot);
        advanced();
        checkTarget();
    }

    void failed(String why) {
        failure = why;
    }

    /**
     * Records the combined progress of a copy that covers many groups. Such a copy tracks the quorums' confirmations
     * itself, for each group.
     *
     * @param obstacle why some groups cannot be copied; empty if all groups advance
     */
    void summarize(long copiedSlots, long chosenSlots, long allCompleteMillis, String obstacle) {
        if (obstacle.isEmpty() && (copiedSlots != copiedSlot || allCompleteMillis > completeMillis)) {
            advanced();
        }
        copiedSlot = copiedSlots;
        clusterSlot = chosenSlots;
        completeMillis = allCompleteMillis;
        failure = obstacle;
    }

    private void checkTarget() {
        if (hasTarget() && copiedSlot >= targetSlot) {
            targetSlot = NO_TARGET;
            completeMillis = targetMillis; // The earlier value may be higher, if a clock was ahead.
            advanced();
            completeNanos = progressNanos;
        }
    }

    private void advanced() {
        progressNanos = nanoTime.getAsLong();
        failure = "";
    }

    /** {@return why the copy does not advance} */
    String obstacle() {
        if (!failure.isEmpty()) {
            return failure;
        }
        return hasTarget()
                ? "slot " + targetSlot + " is chosen, but the member sends nothing after slot " + copiedSlot
                : "no quorum confirms that slot " + copiedSlot + " is the last one";
    }

    /** Sends the listener any events and status reports that are due. */
    void report() {
        long now = nanoTime.getAsLong();
        boolean wasStalled = isStalled;
        isStalled = now - progressNanos > stallNanos;
        if (isStalled && (!wasStalled || now - reminderNanos >= REMINDER_NANOS)) {
            reminderNanos = now;
            listener.event("WARNING: the copy has stalled at slot " + copiedSlot + " for "
                    + Duration.ofNanos(now - progressNanos).toSeconds() + " s, and keeps trying: " + obstacle());
        } else if (wasStalled && !isStalled) {
            listener.event("the copy has resumed, and is at slot " + copiedSlot);
        }
        if (isStalled != wasStalled || now - statusNanos >= STATUS_NANOS) {
            statusNanos = now;
            Duration lag = Duration.ofMillis(Math.max(0, currentMillis.getAsLong() - completeMillis));
            listener.status(new FollowStatus(copiedSlot, clusterSlot, lag, isStalled ? obstacle() : ""));
        }
    }
}
