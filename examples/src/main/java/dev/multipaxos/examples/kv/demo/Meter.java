package dev.multipaxos.examples.kv.demo;

import org.HdrHistogram.Histogram;

/** Measures write latency, and the longest period in which no client receives an acknowledgement. Thread-safe. */
public final class Meter {
    private static final long MICROS_MAX = 3_600_000_000L;

    private final Histogram latencyMicros = new Histogram(MICROS_MAX, 3);
    private long lastNanos = System.nanoTime();
    private boolean watching;
    private long gapNanos;

    /** Starts tracking the longest gap between acknowledgements. The first gap begins at the latest acknowledgement. */
    public synchronized void watchForGap() {
        watching = true;
        gapNanos = 0;
    }

    synchronized void acknowledged(long latencyNanos) {
        long now = System.nanoTime();
        if (watching) {
            gapNanos = Math.max(gapNanos, now - lastNanos);
        }
        lastNanos = now;
        latencyMicros.recordValue(Math.min(MICROS_MAX, latencyNanos / 1_000));
    }

    /** {@return the longest time without an acknowledgement since {@link #watchForGap}, in nanoseconds} */
    public synchronized long gapNanos() {
        return gapNanos;
    }

    /**
     * Returns a percentile of the write latency.
     *
     * @param percent the percentile, from 0 to 100
     * @return the latency in milliseconds
     */
    public synchronized double latencyMillis(double percent) {
        return latencyMicros.getValueAtPercentile(percent) / 1e3;
    }
}
