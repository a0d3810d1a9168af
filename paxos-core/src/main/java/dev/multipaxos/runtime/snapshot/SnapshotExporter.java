package dev.multipaxos.runtime.snapshot;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.client.ClientMessage.Operate;
import dev.multipaxos.wire.client.ClientMessage.Operated;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ClientMessage.Task;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Serves this node's snapshots to operators that copy them. A snapshot is sent in chunks, under the same rate limit as
 * transfers to members. A snapshot that is being copied is retained, and is released after a timeout without requests
 * for it. Owned by the thread of {@link TransferJob}.
 */
final class SnapshotExporter {

    /** A copy is abandoned if no request arrives for this long. */
    private static final long SILENT_NANOS_MAX = 30_000_000_000L;
    /**
     * The maximum number of snapshots retained for copies. Each retained snapshot occupies disk space that the node
     * would otherwise reclaim.
     */
    private static final int OPEN_MAX = 4;

    /** A snapshot that is being copied. */
    private static final class Copy {
        private final SnapshotStore.Reader reader;
        private long heardNanos;
        private boolean isActive; // Whether a chunk was requested and the last chunk has not been sent.

        Copy(SnapshotStore.Reader reader) {
            this.reader = reader;
        }
    }

    private final int group;
    private final SnapshotStore store;
    private final Throttle throttle;
    private final int partBytesMax;
    private final Map<SnapshotStore.Id, Copy> open = new HashMap<>();

    SnapshotExporter(int group, SnapshotStore store, Throttle throttle, int partBytesMax) {
        this.group = group;
        this.store = store;
        this.throttle = throttle;
        this.partBytesMax = partBytesMax;
    }

    /** {@return the response to an operator's request for the newest snapshot's id, or for a chunk of a snapshot} */
    Operated answer(Operate asked, long nowNanos) {
        try {
            return asked.task() == Task.SNAPSHOT ? newest(asked, nowNanos) : part(asked, nowNanos);
        } catch (StorageException e) {
            return new Operated(asked.id(), Status.QUERY_FAILED, String.valueOf(e.getMessage()));
        }
    }

    /** Finds the newest snapshot, whether verified or not, and retains it until the timeout. */
    private Operated newest(Operate asked, long nowNanos) throws StorageException {
        SnapshotStore.Id onTrial = store.onTrial(group);
        SnapshotStore.Id id = onTrial != null ? onTrial : store.latest(group);
        if (id == null || id.slot() < asked.slot()) {
            return new Operated(
                    asked.id(),
                    Status.QUERY_FAILED,
                    "this node has no snapshot that reaches slot " + asked.slot()
                            + ": either no command has been executed yet, or `restore` has left a part of the last"
                            + " snapshot unread. Ask another member");
        }
        copy(id, nowNanos); // Respond even if OPEN_MAX is reached: the operator may want only a snapshot, not a copy.
        return new Operated(asked.id(), Status.OK, id.slot(), id.bytes(), id.checksum(), Bytes.EMPTY);
    }

    private Operated part(Operate asked, long nowNanos) throws StorageException {
        SnapshotStore.Id id = new SnapshotStore.Id(group, asked.slot(), asked.bytes(), asked.checksum());
        Copy copy = copy(id, nowNanos); // This retains the snapshot even while the request is throttled.
        if (copy == null) {
            return busy(asked);
        }
        copy.isActive = true;
        if (!throttle.isOpen(nowNanos)) {
            return busy(asked);
        }
        Bytes part = copy.reader.read(asked.offset(), Math.max(1, Math.min(asked.maxBytes(), partBytesMax)));
        throttle.take(part.length());
        copy.isActive = asked.offset() + part.length() < id.bytes();
        return new Operated(asked.id(), Status.OK, id.slot(), id.bytes(), id.checksum(), part);
    }

    private static Operated busy(Operate asked) {
        return new Operated(asked.id(), Status.OVERLOADED, "other copies are in progress");
    }

    private @Nullable Copy copy(SnapshotStore.Id id, long nowNanos) throws StorageException {
        Copy copy = open.get(id);
        if (copy == null) {
            if (open.size() == OPEN_MAX && !releaseInactive()) {
                return null;
            }
            SnapshotStore.Reader reader = store.open(id);
            if (reader == null) {
                throw new StorageException(
                        StorageException.Code.MISSING_FILE,
                        "the snapshot of slot " + id.slot() + " is gone: begin the copy again",
                        null);
            }
            copy = new Copy(reader);
            open.put(id, copy);
        }
        copy.heardNanos = nowNanos;
        return copy;
    }

    /**
     * Releases the oldest snapshot whose copy has finished or never began, and returns whether there was such a
     * snapshot.
     */
    private boolean releaseInactive() {
        Optional<SnapshotStore.Id> oldest = open.entrySet().stream()
                .filter(entry -> !entry.getValue().isActive)
                .map(Map.Entry::getKey)
                .min(Comparator.comparingLong(SnapshotStore.Id::slot));
        oldest.map(open::remove).ifPresent(copy -> copy.reader.close());
        return oldest.isPresent();
    }

    /** Releases the snapshots whose copies have timed out. */
    void step(long nowNanos) {
        Iterator<Copy> copies = open.values().iterator();
        while (copies.hasNext()) {
            Copy copy = copies.next();
            if (nowNanos - copy.heardNanos >= SILENT_NANOS_MAX) {
                copy.reader.close();
                copies.remove();
            }
        }
    }

    /** {@return when {@link #step} is next due; {@link Long#MAX_VALUE} if never} */
    long dueNanos() {
        long due = Long.MAX_VALUE;
        for (Copy copy : open.values()) {
            due = Math.min(due, copy.heardNanos + SILENT_NANOS_MAX);
        }
        return due;
    }

    /** Releases all snapshots. */
    void close() {
        open.values().forEach(copy -> copy.reader.close());
    }
}
