package dev.multipaxos.runtime.replication.peer;

/**
 * Estimates the round-trip time of one link, as TCP does (RFC 6298). Samples are rarer than in TCP, so the estimate is
 * also limited by the latest samples. Otherwise one stall would lengthen all timeouts for many seconds. The event loop
 * adds the samples, and any thread may read the estimate.
 */
final class RoundTripEstimate {

    private final long[] latestNanos = new long[3];
    private int next;

    private volatile long smoothedNanos; // 0 before the first sample.
    private volatile long variationNanos;

    void add(long sampleNanos) {
        long sample = Math.max(1, sampleNanos);
        long smoothed = smoothedNanos;
        latestNanos[next] = sample;
        next = (next + 1) % latestNanos.length;
        if (smoothed == 0) {
            variationNanos = sample / 2;
            smoothedNanos = sample;
        } else {
            long latestMax = Math.max(latestNanos[0], Math.max(latestNanos[1], latestNanos[2]));
            variationNanos = Math.min((3 * variationNanos + Math.abs(smoothed - sample)) / 4, latestMax / 2);
            smoothedNanos = Math.min((7 * smoothed + sample) / 8, latestMax);
        }
    }

    long smoothedNanos() {
        return smoothedNanos;
    }

    /** {@return the time within which nearly all responses arrive} */
    long timeoutNanos() {
        return smoothedNanos + 4 * variationNanos;
    }
}
