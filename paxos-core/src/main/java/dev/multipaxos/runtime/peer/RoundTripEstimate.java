package dev.multipaxos.runtime.peer;

/**
 * Estimates the round-trip time of one link, as TCP does (RFC 6298). The event loop adds the samples, and any thread
 * may read the estimate.
 */
final class RoundTripEstimate {

    private volatile long smoothedNanos; // 0 before the first sample.
    private volatile long variationNanos;

    void add(long sampleNanos) {
        long sample = Math.max(1, sampleNanos);
        long smoothed = smoothedNanos;
        if (smoothed == 0) {
            variationNanos = sample / 2;
            smoothedNanos = sample;
        } else {
            variationNanos = (3 * variationNanos + Math.abs(smoothed - sample)) / 4;
            smoothedNanos = (7 * smoothed + sample) / 8;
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
