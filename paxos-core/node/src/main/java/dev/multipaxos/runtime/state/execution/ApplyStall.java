package dev.multipaxos.runtime.state.execution;

/**
 * Measures for how long a state machine has not returned. Status, health and fitness all read this measurement.
 * It consists of timestamps, so nothing has to sample it, and a hung apply thread cannot hide its own state.
 *
 * <p>The event loop calls {@link #onQueued}, and the apply thread reports the other events. Any thread may read.
 */
public final class ApplyStall {
    /** Within a slot, progress is reported at most this often. */
    public static final long RESOLUTION_NANOS = 50_000_000;

    /** A state machine that makes no progress for this long hangs, because the apply thread must never block. */
    public static final long HANG_NANOS = 5_000_000_000L;

    // Each slot number is written after its timestamp and read before it, so a reader never overestimates a stall.
    private volatile long queuedSlot;
    private volatile long waitingSinceNanos; // when a slot was last queued while no other was unfinished
    private volatile long finishedSlot;
    private volatile long progressNanos; // 0 before the first slot
    private volatile long runningSinceNanos; // 0 while the state machine has no thread or no work
    private volatile boolean isSlotLong;
    private volatile boolean isCapturing;

    /** Reports that a chosen slot waits for its execution. */
    public void onQueued(long slot, long nowNanos) {
        if (!isWaiting()) {
            waitingSinceNanos = nowNanos;
        }
        queuedSlot = slot;
    }

    /** Reports that the state machine has got a thread. */
    public void onRunning(long nowNanos) {
        runningSinceNanos = nowNanos | 1;
    }

    /** Reports that the state machine has returned its thread. */
    public void onIdle() {
        runningSinceNanos = 0;
    }

    /** Reports that a slot begins, or that some commands, a query or another task have returned. */
    public void onProgress(long nowNanos) {
        progressNanos = nowNanos | 1;
    }

    /** Reports that a slot is executed, or that a snapshot has replaced it. */
    void onFinished(long slot, long nowNanos) {
        onProgress(nowNanos);
        finishedSlot = slot;
        if (isSlotLong) {
            isSlotLong = false;
        }
    }

    /** Reports whether the state machine is capturing its state for a snapshot. */
    void onCapturing(boolean captures) {
        isCapturing = captures;
    }

    /** {@return whether the state machine is capturing its state for a snapshot} */
    public boolean isCapturing() {
        return isCapturing;
    }

    /** Asks the current slot to report the progress of its commands, even if they are too cheap to be timed. */
    void onLongSlot() {
        isSlotLong = true;
    }

    /** {@return whether the commands of the current slot must report their progress} */
    public boolean isSlotLong() {
        return isSlotLong;
    }

    /** {@return whether a chosen slot is not finished} */
    public boolean isWaiting() {
        return queuedSlot > finishedSlot;
    }

    /**
     * {@return for how long a chosen slot has been waiting without progress; 0 if none waits} The cause may also be
     * other work on the apply thread, or the lack of a thread.
     */
    public long waitingNanos(long nowNanos) {
        return isWaiting() ? stallNanos(waitingSinceNanos, nowNanos) : 0;
    }

    /**
     * {@return for how long the state machine has occupied a thread without progress; 0 if it occupies none} This
     * includes a query, a capture or a restore for which no slot waits.
     */
    public long runningNanos(long nowNanos) {
        long since = runningSinceNanos;
        return since == 0 ? 0 : stallNanos(since, nowNanos);
    }

    private long stallNanos(long sinceNanos, long nowNanos) {
        long progress = progressNanos;
        long nanos = nowNanos - (progress != 0 && progress - sinceNanos > 0 ? progress : sinceNanos);
        if (nanos >= RESOLUTION_NANOS && isWaiting()) {
            onLongSlot();
        }
        return Math.max(0, nanos);
    }
}
