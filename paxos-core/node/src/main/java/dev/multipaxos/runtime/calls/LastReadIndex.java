package dev.multipaxos.runtime.calls;

import java.util.function.LongSupplier;

/**
 * Holds the last confirmed read index and the time at which that index was requested. Together, the two values limit
 * how stale this node's state can be. Owned by the event loop.
 */
final class LastReadIndex {

    private final LongSupplier nanoTime;
    private boolean ever;
    private long slot;
    private long requestedNanos;

    LastReadIndex(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Records a confirmed read index. If responses arrive out of order, the index from the most recent request is kept.
     */
    void note(long confirmedSlot, long requestNanos) {
        if (!ever || requestNanos - requestedNanos > 0) {
            ever = true;
            slot = confirmedSlot;
            requestedNanos = requestNanos;
        }
    }

    /**
     * {@return the read index} A node that has executed this slot has seen every command that was acknowledged before
     * the read index was requested.
     */
    long slot() {
        return slot;
    }

    boolean isYounger(long ageNanos) {
        return ever && nanoTime.getAsLong() - requestedNanos <= ageNanos;
    }

    /**
     * Describes how stale this node's state is, for use in the error message of a failed read. The text is empty unless
     * the read specifies a maximum age.
     */
    String tooOld(long ageNanos) {
        if (ageNanos == 0) {
            return "";
        }
        return ever
                ? "; the state of this node may be " + (nanoTime.getAsLong() - requestedNanos) / 1_000_000
                        + " ms old, and the read allows " + ageNanos / 1_000_000 + " ms"
                : ", and the state of this node has not been confirmed since it started";
    }
}
