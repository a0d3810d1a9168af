package dev.multipaxos.util;

/**
 * Estimates the latency of a pipeline for a window: the shortest delivery since the pipeline last had no queue of the
 * window's making ({@code docs/decisions/0079}). Not thread-safe.
 */
public final class LatencyEstimate {
    /** Without this limit on a rise, the windows on one link would enlarge each other's queues without end. */
    private static final long RISEN_NANOS_MAX = 500_000_000;

    private static final long SLACK_NANOS = 150_000_000;

    private long fastestNanos;
    private long minimumNanos;

    /** Records a delivery. If it had no queue ahead of it, it replaces the earlier ones. */
    public void add(long tookNanos, boolean hadNoQueue) {
        fastestNanos = minimumNanos == 0 ? tookNanos : Math.min(fastestNanos, tookNanos);
        boolean mayRise = hadNoQueue || minimumNanos == 0;
        minimumNanos = Math.min(tookNanos, mayRise ? Math.max(fastestNanos, RISEN_NANOS_MAX) : minimumNanos);
    }

    /** {@return the latency; 0 while unknown} */
    public long nanos() {
        return minimumNanos;
    }

    /** {@return the shortest delivery so far; 0 while unknown} */
    public long fastestNanos() {
        return fastestNanos;
    }

    /** {@return the time whose work keeps the pipeline full} */
    public long targetNanos() {
        return SLACK_NANOS + minimumNanos * 3 / 2;
    }
}
