package dev.multipaxos.runtime.calls;

/**
 * Limits the bytes in a pipeline to what the pipeline delivers in a target time, which is somewhat longer than its
 * latency. While the pipeline keeps up, the limit at least grows by half with each latency. It falls only when a
 * delivery is overdue. The user must then let the pipeline run empty, because only so can a higher latency be told from
 * a queue. Owned by the event loop.
 */
final class ByteWindow {
    /** The limit never falls below this size. */
    static final int BYTES_MIN = 16 << 10;

    /** The target is this time plus one and a half latencies. */
    private static final long SLACK_NANOS = 150_000_000;

    /**
     * The latency is not believed to have risen above this time. Otherwise the queues that the other groups of a host
     * cause would raise the target, and the target would raise those queues.
     */
    private static final long RISEN_LATENCY_NANOS_MAX = 500_000_000;

    /**
     * The latency rises only after this many deliveries in a row were slower although they entered an empty pipeline.
     * Fewer may have waited for other traffic on the same link, such as votes for forwarded commands.
     */
    private static final int SLOWER_DELIVERIES = 4;

    private final int initialBytes;
    private long bytesMax;
    private long fastestNanos = Long.MAX_VALUE;
    private long latencyNanos;
    private int slowerCount; // the number of those deliveries so far
    private long slowerNanos; // the time of the fastest delivery since the first of them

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
        measure(nanos, wasAlone);
        long fitting = (long) ((double) bytes * targetNanos() / nanos);
        if (nanos <= targetNanos()) {
            bytesMax = Math.max(bytesMax, fitting);
        } else if (nanos > overdueNanos() && bytes > BYTES_MIN) {
            bytesMax = Math.max(BYTES_MIN, fitting);
        }
    }

    private void measure(long nanos, boolean wasAlone) {
        fastestNanos = Math.min(fastestNanos, nanos);
        slowerNanos = slowerCount == 0 ? nanos : Math.min(slowerNanos, nanos);
        if (latencyNanos == 0 || nanos <= latencyNanos) {
            latencyNanos = nanos;
            slowerCount = 0;
        } else if (wasAlone && ++slowerCount == SLOWER_DELIVERIES) {
            latencyNanos = Math.min(slowerNanos, Math.max(fastestNanos, RISEN_LATENCY_NANOS_MAX));
            slowerCount = 0;
        }
    }

    long bytesMax() {
        return bytesMax;
    }

    /** {@return the current latency without queues; 0 while unknown} */
    long latencyNanos() {
        return latencyNanos;
    }

    /** {@return the shortest latency so far; 0 while unknown} */
    long fastestNanos() {
        return Math.min(fastestNanos, latencyNanos);
    }

    long targetNanos() {
        return SLACK_NANOS + latencyNanos * 3 / 2;
    }

    long overdueNanos() {
        return 2 * targetNanos();
    }

    /** Forgets the measurements, because the pipeline now takes another path. */
    void reset() {
        bytesMax = initialBytes;
        fastestNanos = Long.MAX_VALUE;
        latencyNanos = 0;
        slowerCount = 0;
    }
}
