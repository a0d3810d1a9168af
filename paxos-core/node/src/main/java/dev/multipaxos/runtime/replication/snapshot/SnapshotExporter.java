package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Lease;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.proto.ClientProto.AdminRequest.Task;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves this node's snapshots to operators that copy them, and keeps what they have yet to copy. A snapshot is sent in
 * chunks, under the same rate limit as transfers to members. A backup's {@linkplain BackupLeases lease} keeps the
 * snapshot until its last chunk was sent, and can keep the log after it. Without a lease, a snapshot is released after
 * a timeout without requests for it. Owned by the thread of {@link TransferJob}, except where noted.
 */
final class SnapshotExporter {

    /** A copy without a lease is abandoned if no request arrives for this long. */
    private static final long SILENT_NANOS_MAX = 30_000_000_000L;
    /**
     * The maximum number of snapshots retained for copies. Each retained snapshot occupies disk space that the node
     * would otherwise reclaim.
     */
    private static final int OPEN_MAX = 4;

    /** Limits the chunk size, so that the pause after a chunk stays below the operator's timeout at any rate. */
    private static final int PARTS_PER_SECOND_MIN = 2;

    /** A snapshot that is being copied. */
    private static final class Copy {
        private final SnapshotStore.Reader reader;
        private long heardNanos;
        private boolean isActive; // Whether a chunk was requested and the last chunk has not been sent.
        private boolean wasLeased;
        private boolean isUnleased; // Whether a chunk was requested without a lease.

        Copy(SnapshotStore.Reader reader) {
            this.reader = reader;
        }
    }

    /** What one lease keeps in this group. */
    private static final class Hold {
        private SnapshotStore.Id snapshot;
        private boolean isCopying; // Whether the last chunk has yet to be sent.
        private long expiresNanos; // When to check whether the lease was renewed.
        private volatile long logFrom = Long.MAX_VALUE; // The first slot that is kept.

        Hold(SnapshotStore.Id snapshot) {
            this.snapshot = snapshot;
        }
    }

    private final int group;
    private final SnapshotStore store;
    private final Throttle throttle;
    private final int partBytesMax;
    private final Map<SnapshotStore.Id, Copy> open = new HashMap<>();
    private final BackupLeases leases;
    private final Runnable onRelease;
    private final Consumer<SnapshotStore.Id> onCopied;
    private final Map<Long, Hold> holds = new ConcurrentHashMap<>(); // By the id of the lease.

    /**
     * Creates an instance.
     *
     * @param onRelease runs on any thread when a lease ends. It must cause a {@link #step} and a trim of the journal
     * @param onCopied receives each snapshot that only leases have used, once it is released
     */
    SnapshotExporter(
            int group,
            SnapshotStore store,
            Throttle throttle,
            int partBytesMax,
            BackupLeases leases,
            Runnable onRelease,
            Consumer<SnapshotStore.Id> onCopied) {
        this.onCopied = onCopied;
        this.leases = leases;
        this.onRelease = onRelease;
        this.group = group;
        this.store = store;
        this.throttle = throttle;
        this.partBytesMax = (int) Math.min(partBytesMax, throttle.bytesPerSecond() / PARTS_PER_SECOND_MIN);
    }

    /** {@return the response to an operator's request for the newest snapshot's id, or for a chunk of a snapshot} */
    AdminResponse handle(AdminRequest request, long nowNanos) {
        try {
            return request.task() == Task.SNAPSHOT ? newest(request, nowNanos) : part(request, nowNanos);
        } catch (StorageException e) {
            return new AdminResponse(request.id(), Status.QUERY_FAILED, String.valueOf(e.getMessage()));
        }
    }

    /** Finds the newest snapshot, whether verified or not, and retains it until the timeout. */
    private AdminResponse newest(AdminRequest request, long nowNanos) throws StorageException {
        SnapshotStore.Id unverified = store.onTrial(group);
        SnapshotStore.Id id = unverified != null ? unverified : store.latest(group);
        if (id == null || id.slot() < request.fields().getSlot()) {
            return new AdminResponse(
                    request.id(),
                    Status.QUERY_FAILED,
                    "this node has no snapshot that reaches slot "
                            + request.fields().getSlot()
                            + ": either no command has been executed yet, or `restore` has left a part of the last"
                            + " snapshot unread. Ask another member");
        }
        copy(id, nowNanos); // Respond even if OPEN_MAX is reached: the operator may want only a snapshot, not a copy.
        return new AdminResponse(request.id(), Status.OK, id.slot(), id.bytes(), id.checksum(), Bytes.EMPTY);
    }

    private AdminResponse part(AdminRequest request, long nowNanos) throws StorageException {
        SnapshotStore.Id id = new SnapshotStore.Id(
                group,
                request.fields().getSlot(),
                request.fields().getBytes(),
                request.fields().getChecksum());
        Copy copy = copy(id, nowNanos); // This retains the snapshot even while the request is throttled.
        if (copy == null) {
            return busy(request, "other copies are in progress");
        }
        Hold hold = hold(request.lease(), id, nowNanos);
        copy.wasLeased |= hold != null;
        copy.isUnleased |= hold == null;
        copy.isActive = true;
        if (!throttle.isOpen(nowNanos)) {
            return busy(request, "its transfers already use the whole rate of Retention.transferBytesPerSecond");
        }
        Bytes part = copy.reader.read(
                request.fields().getOffset(),
                Math.max(1, Math.min(request.fields().getMaxBytes(), partBytesMax)));
        throttle.take(part.length());
        copy.isActive = request.fields().getOffset() + part.length() < id.bytes();
        if (hold != null) {
            hold.isCopying = copy.isActive;
        }
        return new AdminResponse(request.id(), Status.OK, id.slot(), id.bytes(), id.checksum(), part);
    }

    /** Makes a lease keep a snapshot, instead of the snapshot that it kept before. Returns null without a lease. */
    private @Nullable Hold hold(Lease lease, SnapshotStore.Id id, long nowNanos) {
        if (lease.id() == 0) {
            return null;
        }
        leases.renew(lease.id(), nowNanos);
        Hold hold = holds.get(lease.id());
        if (hold == null) {
            hold = new Hold(id);
            holds.put(lease.id(), hold);
            leases.onEnd(lease.id(), onRelease);
        }
        hold.snapshot = id;
        hold.isCopying = true;
        hold.logFrom = lease.holdsLog() ? id.slot() + 1 : Long.MAX_VALUE;
        return hold;
    }

    /** Records that a backup needs no slot below this one any more. Any thread may call this. */
    void onLogCopied(Lease lease, long nextSlot) {
        Hold hold = holds.get(lease.id());
        if (hold != null && lease.holdsLog()) {
            hold.logFrom = nextSlot;
        }
    }

    /**
     * {@return the lowest slot that a backup has yet to copy; {@link Long#MAX_VALUE} if there is none} Any thread may
     * call this.
     *
     * @param from backups that need a lower slot are ignored
     */
    long lowestNeeded(long from) {
        long lowest = Long.MAX_VALUE;
        for (Hold hold : holds.values()) {
            long needed = hold.logFrom;
            lowest = needed >= from ? Math.min(lowest, needed) : lowest;
        }
        return lowest;
    }

    private boolean isLeased(SnapshotStore.Id id) {
        return holds.values().stream().anyMatch(hold -> hold.isCopying && hold.snapshot.equals(id));
    }

    private static AdminResponse busy(AdminRequest request, String why) {
        return new AdminResponse(request.id(), Status.OVERLOADED, why);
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
                .filter(entry -> !entry.getValue().isActive && !isLeased(entry.getKey()))
                .map(Map.Entry::getKey)
                .min(Comparator.comparingLong(SnapshotStore.Id::slot));
        oldest.ifPresent(this::release);
        return oldest.isPresent();
    }

    private void release(SnapshotStore.Id id) {
        Copy copy = Objects.requireNonNull(open.remove(id));
        copy.reader.close();
        if (copy.wasLeased && !copy.isUnleased) {
            onCopied.accept(id);
        }
    }

    /** Releases what the ended leases have kept, and the snapshots whose copies have timed out. */
    void step(long nowNanos) {
        holds.forEach((lease, hold) -> {
            hold.expiresNanos = leases.expiresNanos(lease, nowNanos);
            if (nowNanos - hold.expiresNanos >= 0) {
                end(lease, hold);
            }
        });
        for (SnapshotStore.Id id : List.copyOf(open.keySet())) {
            if (nowNanos - Objects.requireNonNull(open.get(id)).heardNanos >= SILENT_NANOS_MAX && !isLeased(id)) {
                release(id);
            }
        }
    }

    private void end(long lease, Hold hold) {
        holds.remove(lease);
        Copy copy = open.get(hold.snapshot);
        if (copy != null && !copy.isUnleased && !isLeased(hold.snapshot)) {
            release(hold.snapshot);
        }
        if (hold.logFrom != Long.MAX_VALUE) {
            onRelease.run();
        }
    }

    /** {@return when {@link #step} is next due; {@link Long#MAX_VALUE} if never} */
    long dueNanos() {
        long due = Long.MAX_VALUE;
        for (Hold hold : holds.values()) {
            due = Math.min(due, hold.expiresNanos);
        }
        for (Map.Entry<SnapshotStore.Id, Copy> copy : open.entrySet()) {
            due = isLeased(copy.getKey()) ? due : Math.min(due, copy.getValue().heardNanos + SILENT_NANOS_MAX);
        }
        return due;
    }

    /** Releases all snapshots. */
    void close() {
        open.values().forEach(copy -> copy.reader.close());
    }
}
