package dev.multipaxos.runtime.state.metadata;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.StoredCursor;
import dev.multipaxos.wire.stored.StoredMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes {@link MetadataUpdate}s, and holds their result: the last assigned node id and the cursors of the change
 * feed. A cursor keeps the journal from being trimmed beyond its position. The safety of the protocol must not depend
 * on this state, because earlier library versions do not keep it. The apply thread changes the state, and any thread
 * may read it.
 */
public final class GroupMetadata {
    /** The maximum number of cursors of a group. */
    public static final int CURSORS_MAX = 64;

    /** The default limit on the amount of log that a cursor keeps in the journal. */
    public static final long RETAINED_BYTES = 1L << 30;

    /** The approximate size of a slot's records in the journal, without the commands. */
    private static final int SLOT_OVERHEAD_BYTES = 64;

    private final Map<String, OpenCursor> cursors = new TreeMap<>();
    private final Map<Long, IntConsumer> waiters = new TreeMap<>();
    private final SkippedCommands skipped = new SkippedCommands();
    private final List<ObjLongConsumer<String>> deletionListeners = new ArrayList<>();
    private int lastNodeId;
    private long lastSlot; // The last executed slot with commands; 0 while there is no cursor.
    private volatile long exactFrom; // The first slot whose commands were decoded exactly; 0 while there is none.
    private boolean isChanged; // Only the apply thread uses this field.

    /**
     * Registers a listener for the update whose id is {@code token}. When that update is executed, the listener
     * receives the last assigned node id, on the apply thread.
     */
    public synchronized void await(long token, IntConsumer executed) {
        waiters.put(token, executed);
    }

    /** Unregisters the listener for a token, and returns it. */
    public synchronized @Nullable IntConsumer takeWaiter(long token) {
        return waiters.remove(token);
    }

    /** Passes the name and the slot of each deletion of a cursor to a listener, until the returned action is run. */
    public synchronized Runnable whenDeleted(ObjLongConsumer<String> listener) {
        deletionListeners.add(listener);
        return () -> {
            synchronized (this) {
                deletionListeners.remove(listener);
            }
        };
    }

    /** Executes an update. An update that cannot be decoded has no effect, just as in earlier versions. */
    public void execute(long slot, long token, Bytes payload) {
        try {
            execute(slot, MetadataUpdate.decode(payload));
        } catch (WireException e) {
            return;
        }
        IntConsumer waiter = takeWaiter(token);
        if (waiter != null) {
            waiter.accept(lastNodeId);
        }
    }

    private synchronized void execute(long slot, MetadataUpdate update) {
        OpenCursor named = cursors.get(update.name());
        OpenCursor same = named != null && named.stored().id() == update.cursorId() ? named : null;
        switch (update.kind()) {
            case ASSIGN_ID ->
                lastNodeId = (int) Math.min(Math.max(lastNodeId, update.number()), Integer.MAX_VALUE - 1) + 1;
            case OPEN_CURSOR -> {
                if (named != null) {
                    named.limit(update.number() == 0 ? named.stored().retainedBytesMax() : update.number());
                } else if (cursors.size() < CURSORS_MAX) {
                    long limit = update.number() == 0 ? RETAINED_BYTES : update.number();
                    cursors.put(
                            update.name(),
                            new OpenCursor(new StoredCursor(
                                    update.name(), update.cursorId(), slot, 0, limit, List.of(), 0, update.cluster())));
                }
            }
            case COMMIT_CURSOR -> {
                if (same != null) {
                    same.advance(update.slot(), update.index(), slot);
                }
            }
            case DELETE_CURSOR -> {
                if (cursors.remove(update.name(), same)) {
                    deletionListeners.forEach(listener -> listener.accept(update.name(), slot));
                }
            }
        }
        lastSlot = cursors.isEmpty() ? 0 : slot;
        skipped.forget(retainedFrom());
        releaseUnreadable();
        isChanged = true;
    }

    /** Adds the size of a slot to the amount of log that each cursor keeps. */
    public void logged(long slot, int bytes) {
        if (cursors.isEmpty()) { // No lock is needed, because only this thread changes the map.
            return;
        }
        synchronized (this) {
            lastSlot = slot;
            for (OpenCursor cursor : cursors.values()) {
                isChanged |= cursor.logged(slot, (long) bytes + SLOT_OVERHEAD_BYTES);
            }
        }
    }

    /** Records that the commands of a slot, and so of all later slots, are decoded exactly. */
    public void decodedExactly(long slot) {
        if (exactFrom == 0) {
            exactFrom = slot;
            isChanged = true;
        }
    }

    /** {@return whether the commands of an executed slot were decoded exactly} The change feed then does so too. */
    public boolean isExact(long slot) {
        long from = exactFrom;
        return from != 0 && slot >= from;
    }

    /** Records that a command of the application was not executed. */
    public synchronized void skipped(long slot, int index) {
        skipped.add(slot, index, retainedFrom());
        releaseUnreadable();
        isChanged |= !cursors.isEmpty();
    }

    /** Records that a slot follows the gap of a restore. The change feed serves nothing from before that gap. */
    public synchronized void resumesAt(long slot) {
        skipped.restore(slot + 1, List.of());
        releaseUnreadable();
        isChanged |= !cursors.isEmpty();
    }

    /** A cursor that the list of skipped commands no longer covers cannot be read, so it must not look healthy. */
    private void releaseUnreadable() {
        for (OpenCursor cursor : cursors.values()) {
            isChanged |= cursor.releaseIfBefore(skipped.completeFrom());
        }
    }

    /** {@return the commands in these executed slots that were skipped; null if they are no longer known} */
    public synchronized @Nullable List<StoredMetadata.Skipped> skippedBetween(long fromSlot, long toSlot) {
        return fromSlot < skipped.completeFrom() ? null : skipped.between(fromSlot, toSlot);
    }

    /** {@return the first slot that the journal must keep for the cursors; {@link Long#MAX_VALUE} if there is none} */
    public synchronized long retainedFrom() {
        long lowest = Long.MAX_VALUE;
        for (OpenCursor cursor : cursors.values()) {
            lowest =
                    cursor.stored().retains() ? Math.min(lowest, cursor.stored().slot()) : lowest;
        }
        return lowest;
    }

    /** {@return the cursors, sorted by name} */
    public synchronized List<StoredCursor> cursors() {
        return cursors.values().stream().map(OpenCursor::stored).toList();
    }

    /** {@return how far each cursor is behind, sorted by name} */
    public synchronized List<CursorLag> lags() {
        return cursors.isEmpty()
                ? List.of()
                : cursors.values().stream().map(cursor -> cursor.lag(lastSlot)).toList();
    }

    /** {@return whether the result of {@link #encode} has changed since the last call} */
    public boolean takeChanged() {
        boolean was = isChanged;
        isChanged = false;
        return was;
    }

    /** {@return the state to store} Skipped commands are stored only while there are cursors. */
    public synchronized Bytes encode() {
        if (cursors.isEmpty()) {
            return new StoredMetadata(lastNodeId, List.of(), 0, List.of(), exactFrom).encode();
        }
        return new StoredMetadata(
                        lastNodeId, cursors(), skipped.completeFrom(), skipped.between(0, Long.MAX_VALUE), exactFrom)
                .encode();
    }

    /** Replaces the state with the state that was stored after a slot. */
    public synchronized void restore(long slot, Bytes encoded) throws WireException {
        StoredMetadata stored = encoded.length() == 0 ? null : StoredMetadata.decode(encoded);
        cursors.clear();
        lastNodeId = stored == null ? 0 : stored.lastNodeId();
        exactFrom = stored == null ? 0 : stored.exactFrom();
        if (stored == null || stored.cursors().isEmpty()) {
            skipped.restore(slot + 1, List.of());
        } else {
            stored.cursors().forEach(cursor -> cursors.put(cursor.name(), new OpenCursor(cursor)));
            skipped.restore(stored.skippedFrom(), stored.skipped());
        }
        lastSlot = cursors.isEmpty() ? 0 : slot;
    }
}
