package dev.multipaxos.runtime.state.metadata;

import dev.multipaxos.wire.stored.StoredCursor;

/** A cursor, and an estimate of the log after it. Guarded by the {@link GroupMetadata} that owns it. */
final class OpenCursor {
    private StoredCursor stored;
    private long lagBytes;

    OpenCursor(StoredCursor stored) {
        this.stored = stored;
        this.lagBytes = stored.marks().size() * stored.stepBytes() + stored.unmarkedBytes();
    }

    StoredCursor stored() {
        return stored;
    }

    /** Adds a slot to the log after the cursor, and returns whether the stored form has changed. */
    boolean logged(long slot, long bytes) {
        lagBytes += bytes;
        return replace(stored.logged(slot, bytes));
    }

    /** Moves the cursor forward. The estimate assumes that the slots up to {@code lastSlot} have equal sizes. */
    void advance(long slot, int index, long lastSlot) {
        long before = lagSlots(lastSlot);
        stored = stored.advancedTo(slot, index);
        lagBytes = before == 0 ? 0 : (long) ((double) lagBytes * lagSlots(lastSlot) / before);
    }

    void limit(long bytes) {
        stored = stored.limitedTo(bytes);
    }

    /** Puts the cursor over its limit if it is before a slot, and returns whether that has changed it. */
    boolean releaseIfBefore(long slot) {
        return stored.slot() < slot && replace(stored.overLimitBefore(slot));
    }

    CursorLag lag(long lastSlot) {
        return new CursorLag(stored.name(), lagSlots(lastSlot), lagBytes, stored.retainedBytesMax(), !stored.retains());
    }

    private long lagSlots(long lastSlot) {
        return Math.max(0, lastSlot - stored.slot() + 1);
    }

    private boolean replace(StoredCursor next) {
        boolean differs = !next.equals(stored);
        stored = next;
        return differs;
    }
}
