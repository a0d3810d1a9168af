package dev.multipaxos.runtime.calls;

import dev.multipaxos.util.LatencyEstimate;

/**
 * Limits the bytes in a pipeline to what the pipeline delivers in a target time, which is somewhat longer than its
 * latency. While the pipeline keeps up, the limit at least grows by half with each latency. It falls only when a
 * delivery is overdue. Owned by the event loop.
 */
final class ByteWindow {
    /** The limit never falls below this size. */
    static final int BYTES_MIN = 16 << 10;

    /** The latency expires after this many targets. Measuring it again leaves the pipeline idle for one latency. */
    private static final int LIFETIME_TARGETS = 32;

    private final int initialBytes;
    private long bytesMax;
    private LatencyEstimate latency = new LatencyEstimate();
    private long emptyNanos; // when the pipeline was last seen empty
    private boolean isDraining;

    ByteWindow(int initialBytes) {
        this.initialBytes = initialBytes;
        this.bytesMax = initialBytes;
    }

    /**
     * Adjusts the limit after a delivery.
     *
     * @param tookNanos how long the delivery took
     * @param bytes its size plus the bytes that were ahead of it in the pipeline
     * @param wasAlone whether it had entered an empty pipeline
     */
    void onDelivered(long tookNanos, long bytes, boolean wasAlone) {
        long nanos = Math.max(1, tookNanos);
        latency.add(nanos, wasAlone);
        long fitting = (long) ((double) bytes * latency.targetNanos() / nanos);
        if (nanos <= latency.targetNanos()) {
            bytesMax = Math.max(bytesMax, fitting);
        } else if (nanos > overdueNanos() && bytes > BYTES_MIN) {
            bytesMax = Math.max(BYTES_MIN, fitting);
        }
    }

    /**
     * Returns whether more may enter the pipeline. A full pipeline whose latency has expired must first run empty,
     * because only then can the latency be told from the pipeline's own queue.
     */
    boolean admits(boolean isEmpty, boolean hasRoom, long nowNanos) {
        if (isEmpty) {
            emptyNanos = nowNanos;
            isDraining = false;
            return true;
        }
        isDraining |= !hasRoom && nowNanos - emptyNanos > LIFETIME_TARGETS * latency.targetNanos();
        return hasRoom && !isDraining;
    }

    long bytesMax() {
        return bytesMax;
    }

    LatencyEstimate latency() {
        return latency;
    }

    long overdueNanos() {
        return 2 * latency.targetNanos();
    }

    /** Forgets the measurements, because the pipeline now takes another path. */
    void reset() {
        bytesMax = initialBytes;
        latency = new LatencyEstimate();
    }
}
