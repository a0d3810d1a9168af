package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.state.checkpoint.CheckpointStore;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.ControlMessage.SnapshotId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Serves this node's snapshots to members that cannot catch up from any journal. The receiver requests each chunk, so
 * the sender keeps only an open file and a few requests. All receivers share one rate limit and are served round-robin.
 * <p>As long as the receiver of a snapshot stays in contact, the log after that snapshot is retained, up to a generous
 * size limit ({@link JournalHold}). Without that part of the log, the receiver might need a newer snapshot each time it
 * finished a transfer, and would never catch up.
 * <p>Owned by the thread of {@link TransferJob}, except where a method says otherwise.
 */
final class SnapshotSender {
    private static final OneLineLog LOG = NodeLog.of(SnapshotSender.class);

    /**
     * A receiver that is silent for this long is abandoned. The log that was retained for that receiver may then be
     * truncated.
     */
    static final long SILENT_NANOS_MAX = 30_000_000_000L;
    /** The delay before retrying a chunk that the transport rejected. */
    private static final long FULL_PAUSE_NANOS = 20_000_000;

    private static final int REQUESTS_MAX = 16;
    private static final int PART_BYTES_MIN = 1_024;
    /** Limits the chunk size so that the rate allows at least this many chunks per second. */
    private static final int PARTS_PER_SECOND_MIN = 8;

    /** The transfer to one member. */
    private static final class Sending {
        private final int to;
        private final SnapshotStore.Id id;
        private final ArrayDeque<ControlMessage.SnapshotRequest> requests = new ArrayDeque<>();
        private SnapshotStore.@Nullable Reader reader; // Null once the snapshot is no longer being read.
        private long heardNanos;
        private long pausedUntilNanos;
        private long holdsUpTo; // The receiver needs the log above this slot.
        private long sent;
        private boolean done; // Whether all chunks were sent, or the receiver no longer needs the rest.

        Sending(int to, SnapshotStore.Id id, SnapshotStore.Reader reader, long nowNanos) {
            this.to = to;
            this.id = id;
            this.reader = reader;
            this.heardNanos = nowNanos;
            this.pausedUntilNanos = nowNanos;
            this.holdsUpTo = id.slot();
        }

        SnapshotTransfer view(int self) {
            return new SnapshotTransfer(self, to, id.slot(), sent, id.bytes());
        }

        void close() {
            if (reader != null) {
                reader.close();
                reader = null;
            }
        }
    }

    private final int self;
    private final int group;
    private final SnapshotStore store;
    private final TransferContext host;
    private final Throttle throttle;
    private final int partBytesMax;
    private final Map<Integer, Sending> sendings = new TreeMap<>(); // Keyed by receiver.
    // The members for which a snapshot is being taken, each with the slot that the snapshot must cover.
    private final Map<Integer, Long> awaiting = new ConcurrentSkipListMap<>();
    private int lastServed;
    private volatile long[] needed = {}; // The lowest slot of the log that each receiver will need.

    /**
     * Creates a sender.
     *
     * @param throttle the rate limiter shared by all receivers
     * @param bytesPerSecond the rate of that limiter
     * @param frameBytesMax the capacity of a frame, excluding its header
     */
    SnapshotSender(
            int self,
            int group,
            SnapshotStore store,
            Throttle throttle,
            long bytesPerSecond,
            int frameBytesMax,
            TransferContext host) {
        this.self = self;
        this.group = group;
        this.store = store;
        this.host = host;
        this.throttle = throttle;
        long share = Math.max(PART_BYTES_MIN, bytesPerSecond / PARTS_PER_SECOND_MIN);
        this.partBytesMax = (int) Math.min(frameBytesMax, share);
    }

    // ---- requests

    /** Offers a snapshot to a member, because the journal does not contain the slots that the member requested. */
    void onMissing(int to, long fromSlot) {
        Sending current = sendings.get(to);
        if (current != null && current.reader != null && current.id.slot() >= fromSlot) {
            offer(to, current.id); // A newer snapshot would make the receiver start over.
            return;
        }
        try {
            SnapshotStore.Id latest = store.latest(group);
            if (latest != null && latest.slot() >= fromSlot) {
                offer(to, latest);
            } else {
                host.takeSnapshot(false);
            }
        } catch (StorageException e) {
            LOG.debug("node {} has no snapshot that it could send: {}", self, e.getMessage());
            host.takeSnapshot(true);
        }
    }

    /**
     * Offers a witness or a lagging member a snapshot that covers this slot. The snapshot may be unverified, and this
     * node keeps its fallback. If there is no such snapshot, this node takes one, except for a lagging standalone
     * node, which gets the log instead.
     */
    void onWanted(int to, long fromSlot, boolean isWitness) {
        try {
            SnapshotStore.Id id = store.onTrial(group);
            if (id == null) {
                id = store.latest(group);
            }
            awaiting.remove(to);
            if (id != null && id.slot() >= fromSlot) {
                offer(to, id);
            } else if (isWitness || HostedSnapshots.isHosted(store)) {
                awaiting.put(to, fromSlot);
                host.takeUnverifiedSnapshot();
            }
        } catch (StorageException e) {
            LOG.debug("node {} has no snapshot that it could send: {}", self, e.getMessage());
            if (isWitness) {
                awaiting.put(to, fromSlot);
                host.takeSnapshot(true);
            }
        }
    }

    /** {@return whether a member waits for the next snapshot} Any thread may call this. */
    boolean isAwaited() {
        return !awaiting.isEmpty();
    }

    /**
     * Offers a new snapshot to the members for which it was taken. By their next request, a node with a store may have
     * deleted the snapshot again.
     */
    void onTaken(SnapshotStore.Id id) {
        awaiting.forEach((to, fromSlot) -> {
            if (id.slot() >= fromSlot) {
                offer(to, id);
            }
        });
        awaiting.clear();
    }

    private void offer(int to, SnapshotStore.Id id) {
        if (store instanceof CheckpointStore checkpoints) {
            // Postpone the deletion of the checkpoint. Otherwise the member's next catch-up request would cause a new
            // checkpoint.
            checkpoints.renewNewest();
        }
        host.sendMessage(to, new ControlMessage.SnapshotOffer(TransferJob.named(id)));
    }

    /** Records that a member is reading the log from this slot on, and no longer needs earlier slots. */
    void onServed(int to, long fromSlot, long nowNanos) {
        Sending sending = sendings.get(to);
        if (sending != null && fromSlot > sending.id.slot()) {
            sending.heardNanos = nowNanos;
            sending.holdsUpTo = Math.max(sending.holdsUpTo, fromSlot - 1);
            giveUp(sending);
            publish();
        }
    }

    void onRequest(int from, ControlMessage.SnapshotRequest request, long nowNanos) {
        SnapshotId name = request.id();
        SnapshotStore.Id id = TransferJob.id(group, name);
        Sending sending = sendings.get(from);
        if (sending == null || !sending.id.equals(id) || sending.reader == null) {
            SnapshotStore.Reader reader = open(id);
            if (reader == null) {
                host.sendMessage(from, new ControlMessage.SnapshotGone(name));
                return;
            }
            if (sending != null) {
                giveUp(sending);
            }
            sending = new Sending(from, id, reader, nowNanos);
            sendings.put(from, sending);
            logStart(sending);
            publish();
        }
        sending.heardNanos = nowNanos;
        if (request.maxBytes() > 0 && sending.requests.size() < REQUESTS_MAX && !sending.requests.contains(request)) {
            sending.requests.add(request);
        }
    }

    private SnapshotStore.@Nullable Reader open(SnapshotStore.Id id) {
        try {
            return store.open(id);
        } catch (StorageException e) {
            damaged(id, e);
            return null;
        }
    }

    private void damaged(SnapshotStore.Id id, StorageException why) {
        LOG.warn(
                "node {} cannot read its snapshot of slot {} and takes another: {}", self, id.slot(), why.getMessage());
        host.takeSnapshot(true);
    }

    private void logStart(Sending sending) {
        LOG.info(
                "node {} sends its snapshot of slot {}, {} bytes, to node {}",
                self,
                sending.id.slot(),
                sending.id.bytes(),
                sending.to);
        SnapshotTransfer view = sending.view(self);
        host.notifyListener(listener -> listener.snapshotTransferStarted(view));
    }

    private void giveUp(Sending sending) {
        sending.close();
        if (!sending.done) {
            ended(sending, false);
        }
    }

    private void ended(Sending sending, boolean whole) {
        sending.done = true;
        LOG.info(
                "node {} has sent {} of {} bytes of its snapshot of slot {} to node {}{}",
                self,
                sending.sent,
                sending.id.bytes(),
                sending.id.slot(),
                sending.to,
                whole ? "" : ", which no longer requests it");
        SnapshotTransfer view = sending.view(self);
        host.notifyListener(listener -> listener.snapshotTransferEnded(view, whole));
    }

    // ---- timers

    /** Sends the chunks that the rate limit allows, and abandons receivers that have timed out. */
    void step(long nowNanos) {
        Sending next = next(nowNanos);
        for (int i = 0; i < REQUESTS_MAX && next != null && throttle.isOpen(nowNanos); i++) {
            lastServed = next.to;
            serve(next, nowNanos);
            next = next(nowNanos);
        }
        Iterator<Sending> all = sendings.values().iterator();
        while (all.hasNext()) {
            Sending sending = all.next();
            if (nowNanos - sending.heardNanos >= SILENT_NANOS_MAX) {
                all.remove();
                giveUp(sending);
                publish();
            }
        }
    }

    private static boolean isReady(Sending sending, long nowNanos) {
        return !sending.requests.isEmpty() && nowNanos - sending.pausedUntilNanos >= 0;
    }

    /** Selects the next ready receiver, round-robin. */
    private @Nullable Sending next(long nowNanos) {
        Sending first = null;
        for (Sending sending : sendings.values()) {
            if (isReady(sending, nowNanos)) {
                if (sending.to > lastServed) {
                    return sending;
                }
                first = first == null ? sending : first;
            }
        }
        return first;
    }

    private void serve(Sending sending, long nowNanos) {
        SnapshotStore.Reader reader = sending.reader;
        ControlMessage.SnapshotRequest request = sending.requests.element();
        if (reader == null) {
            sending.requests.clear(); // The receiver is already reading the log.
            return;
        }
        ControlMessage.SnapshotChunk part;
        try {
            int most = Math.min(request.maxBytes(), partBytesMax);
            part = new ControlMessage.SnapshotChunk(
                    request.id(), request.offset(), reader.read(request.offset(), most));
        } catch (StorageException e) {
            damaged(sending.id, e);
            host.sendMessage(sending.to, new ControlMessage.SnapshotGone(request.id()));
            sending.requests.clear();
            sending.close();
            return;
        }
        if (part.bytes().length() == 0) {
            sending.requests.remove();
        } else if (host.sendBulk(sending.to, part)) {
            sending.requests.remove();
            throttle.take(part.bytes().length());
            progress(sending, part.offset() + part.bytes().length());
        } else {
            sending.pausedUntilNanos = nowNanos + FULL_PAUSE_NANOS;
        }
    }

    private void progress(Sending sending, long upTo) {
        int before = sending.view(self).tenths();
        sending.sent = Math.max(sending.sent, upTo);
        SnapshotTransfer view = sending.view(self);
        if (sending.sent == sending.id.bytes() && !sending.done) {
            ended(sending, true);
        } else if (view.tenths() > before) {
            host.notifyListener(listener -> listener.snapshotTransferProgress(view));
        }
    }

    /** {@return when {@link #step} is next due; {@link Long#MAX_VALUE} if never} */
    long dueNanos(long nowNanos) {
        long due = Long.MAX_VALUE;
        for (Sending sending : sendings.values()) {
            due = Math.min(due, sending.heardNanos + SILENT_NANOS_MAX);
            if (!sending.requests.isEmpty()) {
                due = Math.min(due, Math.max(sending.pausedUntilNanos, throttle.opensNanos(nowNanos)));
            }
        }
        return due;
    }

    // ---- status

    private void publish() {
        needed = sendings.values().stream()
                .mapToLong(sending -> sending.holdsUpTo + 1)
                .toArray();
    }

    /**
     * {@return the lowest log slot that a receiver will need; {@link Long#MAX_VALUE} if there is none} Any thread may
     * call this.
     *
     * @param from receivers that need a lower slot are ignored
     */
    public long lowestNeeded(long from) {
        long lowest = Long.MAX_VALUE;
        for (long slot : needed) {
            lowest = slot >= from ? Math.min(lowest, slot) : lowest;
        }
        return lowest;
    }

    /** {@return the transfers in progress} */
    List<SnapshotTransfer> view() {
        List<SnapshotTransfer> views = new ArrayList<>();
        for (Sending sending : sendings.values()) {
            if (!sending.done) {
                views.add(sending.view(self));
            }
        }
        return views;
    }

    /** Closes all open snapshots. */
    void close() {
        sendings.values().forEach(Sending::close);
    }
}
