package dev.multipaxos.runtime.loop;

import java.time.Duration;

/**
 * Measures how long the state machine has been stalled. The state machine is stalled if commands are waiting and it
 * completes none of them. Owned by the event loop, which polls this detector periodically.
 */
public final class ApplyStallDetector {

    private long executed;
    private volatile long sinceNanos; // 0 if the state machine is idle or making progress

    /**
     * Takes a sample.
     *
     * @param progress a count that grows with the finished commands and slots
     * @param isWaiting whether a chosen slot is not finished
     */
    public void update(long progress, boolean isWaiting, long nowNanos) {
        if (progress != executed || !isWaiting) {
            executed = progress;
            sinceNanos = 0;
        } else if (sinceNanos == 0) {
            sinceNanos = nowNanos | 1;
        }
    }

    /** {@return the duration of the stall, or zero if there is none} Any thread may call this. */
    public Duration stallDuration(long nowNanos) {
        long since = sinceNanos;
        return since == 0 ? Duration.ZERO : Duration.ofNanos(Math.max(0, nowNanos - since));
    }
}
