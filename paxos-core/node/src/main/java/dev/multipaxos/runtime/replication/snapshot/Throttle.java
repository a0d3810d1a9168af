package dev.multipaxos.runtime.replication.snapshot;

/**
 * A token bucket that limits the average bytes per second. Unused capacity accumulates for a fraction of a second. A
 * send may exceed the available capacity, in which case later sends are delayed. Thread-safe.
 */
public final class Throttle {

    /** Unused capacity accumulates for at most {@code 1 / BURSTS_PER_SECOND} seconds. */
    private static final int BURSTS_PER_SECOND = 10;

    private static final double NANOS_PER_SECOND = 1_000_000_000;

    private final double bytesPerSecond;
    private double tokens; // In bytes; may be negative.
    private long filledNanos;

    /** Creates a throttle with a full bucket. */
    public Throttle(long bytesPerSecond, long nowNanos) {
        this.bytesPerSecond = bytesPerSecond;
        this.tokens = burst();
        this.filledNanos = nowNanos;
    }

    long bytesPerSecond() {
        return (long) bytesPerSecond;
    }

    private double burst() {
        return bytesPerSecond / BURSTS_PER_SECOND;
    }

    private void fill(long nowNanos) {
        tokens = Math.min(burst(), tokens + (nowNanos - filledNanos) / NANOS_PER_SECOND * bytesPerSecond);
        filledNanos = nowNanos;
    }

    /** {@return whether a chunk of any size may be sent now} */
    synchronized boolean isOpen(long nowNanos) {
        fill(nowNanos);
        return tokens > 0;
    }

    /** Records that bytes were sent. */
    synchronized void take(int bytes) {
        tokens -= bytes;
    }

    /** {@return when the next chunk may be sent} */
    synchronized long opensNanos(long nowNanos) {
        fill(nowNanos);
        return tokens > 0 ? nowNanos : nowNanos + 1 + (long) (-tokens / bytesPerSecond * NANOS_PER_SECOND);
    }
}
