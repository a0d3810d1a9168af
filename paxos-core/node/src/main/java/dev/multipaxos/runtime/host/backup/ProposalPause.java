package dev.multipaxos.runtime.host.backup;

/**
 * Keeps a host from proposing values in the groups that it leads, including the catalog. The pause lets a backup
 * capture all groups as they were at a single moment. Commands wait in their queues meanwhile. A pause ends by itself.
 * Owned by the loop.
 */
public final class ProposalPause {
    private static final long MILLIS_MAX = 5_000;

    private boolean isRequested;
    private long untilNanos;

    /** Replaces the current pause. A length of 0 ends it. */
    public void request(long millis, long nowNanos) {
        isRequested = millis > 0;
        untilNanos = nowNanos + Math.min(millis, MILLIS_MAX) * 1_000_000;
    }

    public boolean isOn(long nowNanos) {
        return isRequested && nowNanos - untilNanos < 0;
    }
}
