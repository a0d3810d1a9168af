package dev.multipaxos.session;

/**
 * Tells when the calls that wait for room in their session's window form a standing queue. The leader cannot see or
 * shorten that queue. It stands once calls have been refused continuously for some time, by the leader or by the
 * caller, while other calls were completing. Owned by the event loop.
 */
public final class CallerOverload {
    /** In a standing queue, a call is refused after it has waited for this long. */
    public static final long WAIT_NANOS_MAX = 200_000_000;

    private static final long SUSTAINED_NANOS = 1_000_000_000;

    /** Refusals or completions are continuous if they are at most this far apart. */
    private static final long GAP_NANOS = 500_000_000;

    private long firstRefusalNanos;
    private long lastRefusalNanos;
    private long progressNanos;
    private long floor;
    private long budgetRefusals;

    public CallerOverload(long nowNanos) {
        this.firstRefusalNanos = nowNanos - 2 * GAP_NANOS;
        this.lastRefusalNanos = firstRefusalNanos;
        this.progressNanos = firstRefusalNanos;
    }

    public void onRefused(long nowNanos) {
        if (nowNanos - lastRefusalNanos > GAP_NANOS) {
            firstRefusalNanos = nowNanos;
        }
        lastRefusalNanos = nowNanos;
    }

    /**
     * {@return whether the queue stands}
     *
     * @param floorNow the sequence number of the session's oldest pending call
     * @param budgetRefusalsNow how many calls the caller's budget has refused so far
     */
    public boolean isStanding(long floorNow, long budgetRefusalsNow, long nowNanos) {
        if (floorNow != floor) {
            floor = floorNow;
            progressNanos = nowNanos;
        }
        if (budgetRefusalsNow != budgetRefusals) {
            budgetRefusals = budgetRefusalsNow;
            onRefused(nowNanos);
        }
        return nowNanos - progressNanos <= 2 * GAP_NANOS
                && nowNanos - lastRefusalNanos <= GAP_NANOS
                && lastRefusalNanos - firstRefusalNanos >= SUSTAINED_NANOS;
    }
}
