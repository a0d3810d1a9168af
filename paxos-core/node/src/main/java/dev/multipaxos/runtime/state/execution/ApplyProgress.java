package dev.multipaxos.runtime.state.execution;

/**
 * The last slot that the state machine has finished, and the time that it has needed so far.
 *
 * @param chosenNanos when the event loop queued the slot
 * @param finishedNanos when the slot was finished
 * @param commands the total number of commands that the state machine has applied
 * @param busyNanos the total time during which a slot was queued or running
 * @param workNanos the same total, without the time that an idle state machine has waited for a thread
 */
public record ApplyProgress(
        long slot, long chosenNanos, long finishedNanos, long commands, long busyNanos, long workNanos) {
    /** The progress before the first slot. */
    public static final ApplyProgress NONE = new ApplyProgress(0, 0, 0, 0, 0, 0);

    /** {@return the progress after one more slot} */
    ApplyProgress after(long next, long commandsNow, long queuedNanos, long startNanos, long nowNanos) {
        boolean hasFollowed = slot != 0 && finishedNanos - queuedNanos > 0;
        return new ApplyProgress(
                next,
                queuedNanos,
                nowNanos,
                commandsNow,
                busyNanos + nowNanos - (hasFollowed ? finishedNanos : queuedNanos),
                workNanos + nowNanos - (hasFollowed ? finishedNanos : startNanos));
    }

    /** {@return the progress after a snapshot was restored} */
    ApplyProgress skippedTo(long next, long nowNanos) {
        return new ApplyProgress(next, nowNanos, nowNanos, commands, busyNanos, workNanos);
    }
}
