package dev.multipaxos.runtime.replication.snapshot;

/**
 * Decides when to ask a state machine's own store again for its durable slot. The store is normally asked only when the
 * journal has grown. If it was behind then, for example in the middle of a large transaction, the journal would stay
 * large until further commands arrive. Such a store is polled until it has caught up. Owned by the event loop.
 */
final class StorePoller {
    /** A smaller part of the journal is not worth another trim. */
    private static final long BYTES_MIN = 16 << 20;

    private static final long INTERVAL_NANOS = 320_000_000;

    private long storedSlot;
    private long awaitedSlot; // Polling continues until the store reports this slot.
    private long caughtUpPosition; // The journal position when the store had last caught up.
    private long dueNanos;
    private boolean isPoll; // Whether the request in progress is a poll.

    /** {@return whether the store should be asked now} No request may be in progress. */
    boolean checkPollDue(long nowNanos) {
        isPoll = isPolling() && nowNanos - dueNanos >= 0;
        dueNanos = isPoll ? nowNanos + INTERVAL_NANOS : dueNanos;
        return isPoll;
    }

    /** {@return when the next poll is due, if the store is being polled} */
    long dueNanos() {
        return dueNanos;
    }

    /** {@return whether the store is being polled} */
    boolean isPolling() {
        return storedSlot < awaitedSlot;
    }

    /**
     * Records the store's response.
     *
     * @param executed the last executed slot
     * @param position the journal position when the store was asked
     * @param isUrgent whether even a small part of the journal is worth a trim
     * @return false if a poll has found no progress, so that a trim would be a wasted fsync
     */
    boolean onStored(long slot, long executed, long position, boolean isUrgent, long nowNanos) {
        boolean isNew = !isPoll || slot > storedSlot;
        if (slot >= (isPoll ? awaitedSlot : executed)) {
            caughtUpPosition = position;
        } else if (!isPoll && (isUrgent || position - caughtUpPosition >= BYTES_MIN)) {
            awaitedSlot = executed;
        }
        storedSlot = slot;
        dueNanos = nowNanos + INTERVAL_NANOS;
        isPoll = false;
        return isNew;
    }
}
