package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.util.Backoff;

/**
 * Spaces out leadership transfers, or the measurements that precede them. The pause doubles while they keep following
 * each other. Not thread-safe.
 */
final class TransferRateLimit {
    /** Earlier transfers are forgotten after this multiple of the current pause. */
    private static final int REMEMBERED = 4;

    private static final int COUNT_MAX = 64;

    /** With the default timing, a hung leader thus always leaves before the deadline of a call. */
    private static final int HANG_WINDOWS_MAX = 8;

    private final long firstNanos;
    private final long maxNanos;
    private int count;
    private long lastNanos;

    TransferRateLimit(long firstNanos, long maxNanos) {
        this.firstNanos = firstNanos;
        this.maxNanos = maxNanos;
    }

    boolean allows(long nowNanos) {
        return count == 0 || nowNanos - lastNanos >= pauseNanos();
    }

    /**
     * {@return whether a hang justifies a transfer} During a pause, the hang must have lasted for a time that doubles
     * with each recent transfer. The time before the last transfer does not count, which spaces out failed attempts.
     */
    boolean allowsForHang(long hangNanos, long windowNanos, long nowNanos) {
        return allows(nowNanos)
                || Math.min(hangNanos, nowNanos - lastNanos)
                        >= Backoff.delay(windowNanos, HANG_WINDOWS_MAX * windowNanos, count);
    }

    /**
     * {@return whether a new leader's backlog justifies a transfer} A backlog does not follow the role, because the
     * successor has applied it. During a pause, the wait therefore only doubles once.
     */
    boolean allowsForBacklog(long behindNanos, long windowNanos, long nowNanos) {
        return allows(nowNanos)
                ? behindNanos >= windowNanos
                : Math.min(behindNanos, nowNanos - lastNanos) >= 2 * windowNanos;
    }

    /** Records a transfer, and returns the number of recent transfers. */
    int count(long nowNanos) {
        adopt(nowNanos - lastNanos >= REMEMBERED * pauseNanos() ? 1 : count + 1, nowNanos);
        return count;
    }

    /** Records a transfer that another member has counted. */
    void adopt(int recent, long nowNanos) {
        count = Math.min(recent, COUNT_MAX);
        lastNanos = nowNanos;
    }

    private long pauseNanos() {
        return Backoff.delay(firstNanos, maxNanos, count - 1);
    }
}
