package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.state.checkpoint.DirectoryStore;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.Backoff;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Fetches a snapshot from another member when this node needs slots that are no longer in any journal. Members offer
 * their snapshots in response to the protocol's catch-up requests, and these requests continue during the transfer. One
 * snapshot is fetched at a time, from one member (the provider). If the provider stalls, the transfer resumes from
 * another member that has the same snapshot. Received bytes are kept while this process runs, so a broken connection or
 * a restarted provider loses no progress. If the receiver itself restarts, it starts over, unless the snapshot is a
 * checkpoint, whose files it keeps.
 *
 * <p>A failure, including a full disk, fails only the current attempt, and the node retries later. The exception is a
 * checkpoint that cannot be written. A checkpoint is on the same disk as the state machine's store, so such a failure
 * stops the member.
 *
 * <p>Owned by the thread of {@link TransferJob}.
 */
final class SnapshotReceiver {
    private static final OneLineLog LOG = NodeLog.of(SnapshotReceiver.class);

    /**
     * An offer is accepted only after execution has stalled for this long. If execution is still advancing, another
     * member still has the log, and no snapshot is needed.
     */
    static final long STALLED_NANOS = 1_000_000_000;
    /**
     * A provider that is silent for this long is abandoned, if another member has made an offer. The time doubles with
     * each change of provider, because one chunk may take longer on a slow link.
     */
    static final long PROVIDER_NANOS_MAX = 10_000_000_000L;
    /** The time after which an offer expires. */
    private static final long OFFER_NANOS_MAX = 30_000_000_000L;
    /** The interval between keep-alive messages to the provider while a snapshot is being restored. */
    private static final long KEEP_ALIVE_NANOS = 5_000_000_000L;

    private static final long BACK_OFF_NANOS_MIN = 5_000_000_000L;
    private static final long BACK_OFF_NANOS_MAX = 64 * BACK_OFF_NANOS_MIN;
    private static final int AVOIDED_MAX = 64;

    /**
     * The delay before an unusable snapshot is tried again. A retry is worthwhile because there may be no other
     * snapshot, and the data may have been corrupted only in transit.
     */
    static final long AVOIDED_NANOS = 60_000_000_000L;

    /** A snapshot that a member has offered. */
    private record Offered(SnapshotStore.Id id, long heardNanos) {}

    /** A member's snapshot that turned out to be unusable. */
    private record Avoided(int from, SnapshotStore.Id id) {}

    private final int self;
    private final int group;
    private final SnapshotStore store;
    private final int partBytesMax;
    private final LongSupplier executedUpTo;
    private final TransferContext host;
    private final Map<Integer, Offered> offers = new TreeMap<>(); // Keyed by member.
    private final Map<Avoided, Long> avoided = new HashMap<>(); // Values are the times of the failures.

    private @Nullable IncomingSnapshot incoming;
    // Whether the incoming snapshot is durable and the state machine is being restored from it.
    private boolean installing;
    private long begunNanos; // When the fetch began. A change of provider does not reset it.
    private long keptAliveNanos;
    private long executed;
    private long executedNanos; // The time at which the executed slot last advanced.
    private long notBeforeNanos;
    private int failures;
    private long providerNanos = PROVIDER_NANOS_MAX;

    /**
     * Creates a receiver.
     *
     * @param self this node's id
     * @param store stores the received snapshots
     * @param partBytesMax the largest chunk that fits into a frame
     * @param executedUpTo supplies the last slot that the state machine has executed
     */
    SnapshotReceiver(
            int self,
            int group,
            SnapshotStore store,
            int partBytesMax,
            LongSupplier executedUpTo,
            TransferContext host,
            long nowNanos) {
        this.self = self;
        this.group = group;
        this.store = store;
        this.partBytesMax = partBytesMax;
        this.executedUpTo = executedUpTo;
        this.host = host;
        this.executed = executedUpTo.getAsLong();
        this.executedNanos = nowNanos;
        this.notBeforeNanos = nowNanos;
    }

    // ---- incoming messages

    /**
     * Handles a member's offer of a snapshot.
     *
     * @param lowestUseful the lowest slot that a snapshot must reach to be useful to this node
     * @param atOnce whether to fetch the snapshot even if execution has not stalled
     */
    void onOffer(int from, ControlMessage.SnapshotOffer offer, long lowestUseful, boolean atOnce, long nowNanos) {
        SnapshotStore.Id id = TransferJob.id(group, offer.id());
        pollExecuted(nowNanos);
        if (id.slot() < lowestUseful || id.slot() <= executed || isAvoided(from, id, nowNanos)) {
            return;
        }
        offers.values().removeIf(old -> nowNanos - old.heardNanos() >= OFFER_NANOS_MAX); // Its member may be gone.
        Offered last = offers.put(from, new Offered(id, nowNanos));
        if (incoming != null && !installing && incoming.from() == from) {
            incoming.onProviderHeard(last == null ? OFFER_NANOS_MAX : nowNanos - last.heardNanos(), nowNanos);
        }
        boolean isOfHost = HostedSnapshots.isHosted(store) || group == BootstrapConfig.CATALOG;
        boolean isCheap = atOnce || (isOfHost && id.bytes() <= HostedSnapshots.SMALL_BYTES_MAX);
        if (incoming == null && nowNanos >= notBeforeNanos && (isCheap || nowNanos - executedNanos >= STALLED_NANOS)) {
            begunNanos = nowNanos;
            beginBest(nowNanos);
        }
    }

    void onGone(int from, ControlMessage.SnapshotGone gone, long nowNanos) {
        IncomingSnapshot now = incoming;
        offers.remove(from);
        if (now != null && !installing && now.from() == from && now.id().equals(TransferJob.id(group, gone.id()))) {
            if (!change(now, nowNanos)) {
                abandon(now, "node " + from + " no longer has it");
            }
        }
    }

    void onChunk(int from, ControlMessage.SnapshotChunk chunk, long nowNanos) {
        IncomingSnapshot now = incoming;
        if (now == null || installing) {
            return;
        }
        try {
            int before = now.view(self).tenths();
            if (now.onPart(from, chunk, nowNanos)) {
                SnapshotTransfer view = now.view(self);
                if (now.isComplete()) {
                    complete(now, nowNanos);
                } else if (view.tenths() > before) {
                    host.notifyListener(listener -> listener.snapshotTransferProgress(view));
                }
            }
        } catch (StorageException e) {
            failed(now, e, nowNanos);
        }
    }

    // ---- transfer lifecycle

    /** Starts to fetch the offered snapshot with the highest slot, and returns whether there was a usable offer. */
    private boolean beginBest(long nowNanos) {
        int from = 0;
        SnapshotStore.Id best = null;
        for (Map.Entry<Integer, Offered> offer : offers.entrySet()) {
            SnapshotStore.Id id = offer.getValue().id();
            if (isWorth(offer.getKey(), offer.getValue(), nowNanos) && (best == null || id.slot() > best.slot())) {
                from = offer.getKey();
                best = id;
            }
        }
        if (best != null) {
            begin(from, best, nowNanos);
        }
        return best != null;
    }

    private boolean isWorth(int from, Offered offer, long nowNanos) {
        return nowNanos - offer.heardNanos() < OFFER_NANOS_MAX
                && offer.id().slot() > executed
                && !isAvoided(from, offer.id(), nowNanos);
    }

    private boolean isAvoided(int from, SnapshotStore.Id id, long nowNanos) {
        Long since = avoided.get(new Avoided(from, id));
        return since != null && nowNanos - since < AVOIDED_NANOS;
    }

    private void begin(int from, SnapshotStore.Id id, long nowNanos) {
        SnapshotStore.Writer writer;
        try {
            // The snapshot is unverified until it has been restored.
            writer = store instanceof DirectoryStore directories
                    ? directories.receive(id)
                    : store.createOnTrial(group, id.slot());
        } catch (StorageException e) {
            retreat(id.slot(), e, nowNanos);
            return;
        } finally {
            host.onFetchBegun();
        }
        IncomingSnapshot started = new IncomingSnapshot(id, writer, from, partBytesMax, host, nowNanos);
        incoming = started;
        LOG.info(
                "node {} is at slot {} and fetches a snapshot of slot {}, {} bytes, from node {}",
                self,
                executed,
                id.slot(),
                id.bytes(),
                from);
        SnapshotTransfer view = started.view(self);
        host.notifyListener(listener -> listener.snapshotTransferStarted(view));
        if (started.isComplete()) { // The snapshot is empty.
            complete(started, nowNanos);
        } else {
            started.requestChunks(nowNanos);
        }
    }

    /**
     * Switches to another provider, and returns false if there is none. If the new provider has the same snapshot, the
     * transfer resumes at the current position.
     */
    private boolean change(IncomingSnapshot now, long nowNanos) {
        for (Map.Entry<Integer, Offered> offer : offers.entrySet()) {
            int other = offer.getKey();
            if (other != now.from()
                    && offer.getValue().id().equals(now.id())
                    && isWorth(other, offer.getValue(), nowNanos)) {
                LOG.info(
                        "node {} resumes fetching the snapshot of slot {} from node {}",
                        self,
                        now.id().slot(),
                        other);
                now.resumeWith(other, nowNanos);
                return true;
            }
        }
        Offered silent = offers.remove(now.from());
        if (offers.entrySet().stream().anyMatch(offer -> isWorth(offer.getKey(), offer.getValue(), nowNanos))) {
            abandon(now, "node " + now.from() + " is not sending it");
            return beginBest(nowNanos);
        }
        if (silent != null) {
            offers.put(now.from(), silent);
        }
        return false;
    }

    private void complete(IncomingSnapshot now, long nowNanos) {
        if (!now.hasValidChecksum()) {
            LOG.warn(
                    "node {} drops the snapshot of slot {} from node {}: its checksum is wrong, so it was"
                            + " corrupted on that node or in transit. It looks for another snapshot",
                    self,
                    now.id().slot(),
                    now.from());
            avoid(now, nowNanos);
            abandon(now, "its checksum is wrong");
            beginBest(nowNanos);
            return;
        }
        try {
            SnapshotStore.Id durable = now.commit();
            if (!durable.equals(now.id())) {
                throw new StorageException(
                        StorageException.Code.DAMAGED,
                        now.id() + " was expected, but the stored snapshot is " + durable,
                        null);
            }
        } catch (StorageException e) {
            failed(now, e, nowNanos);
            return;
        }
        installing = true;
        keptAliveNanos = nowNanos;
        now.keepAlive();
        ended(now, true);
        HostedSnapshots.whenDurableIn(store, () -> host.install(now.id()));
    }

    /** Records that the state machine has reached at least this slot. */
    void installed(long slot) {
        IncomingSnapshot now = incoming;
        if (now != null && installing && slot >= now.id().slot()) {
            incoming = null;
            installing = false;
            failures = 0;
            providerNanos = PROVIDER_NANOS_MAX;
            avoided.clear();
        }
    }

    /** Records that a snapshot was not restored. */
    void notInstalled(SnapshotStore.Id id, long nowNanos) {
        IncomingSnapshot now = incoming;
        if (now != null && installing && now.id().equals(id)) {
            incoming = null;
            installing = false;
            pollExecuted(nowNanos);
            if (executed < id.slot()) { // Otherwise the snapshot merely arrived too late.
                avoid(now, nowNanos);
                backOff(nowNanos);
            }
        }
    }

    private void avoid(IncomingSnapshot now, long nowNanos) {
        if (avoided.size() >= AVOIDED_MAX) {
            avoided.clear();
        }
        avoided.put(new Avoided(now.from(), now.id()), nowNanos);
        offers.remove(now.from());
    }

    private void abandon(IncomingSnapshot now, String why) {
        incoming = null;
        now.close();
        LOG.info(
                "node {} stops fetching the snapshot of slot {} from node {} after {} of {} bytes: {}",
                self,
                now.id().slot(),
                now.from(),
                now.view(self).bytes(),
                now.id().bytes(),
                why);
        ended(now, false);
    }

    private void ended(IncomingSnapshot now, boolean whole) {
        SnapshotTransfer view = now.view(self);
        if (whole) {
            LOG.info("node {} has received the snapshot of slot {} from node {}", self, view.slot(), view.from());
        }
        host.notifyListener(listener -> listener.snapshotTransferEnded(view, whole));
    }

    private void failed(IncomingSnapshot now, StorageException why, long nowNanos) {
        abandon(now, "it cannot be written");
        retreat(now.id().slot(), why, nowNanos);
    }

    private void retreat(long slot, StorageException why, long nowNanos) {
        backOff(nowNanos);
        LOG.warn(
                "node {} could not store a snapshot of slot {}; it continues, and retries in {} s: {}",
                self,
                slot,
                (notBeforeNanos - nowNanos) / 1_000_000_000,
                why.getMessage());
    }

    private void backOff(long nowNanos) {
        notBeforeNanos = nowNanos + Backoff.delay(BACK_OFF_NANOS_MIN, BACK_OFF_NANOS_MAX, failures);
        failures++;
    }

    // ---- timers

    /** Repeats requests, switches to another provider or abandons the transfer, whichever is due. */
    void step(long nowNanos) {
        pollExecuted(nowNanos);
        IncomingSnapshot now = incoming;
        if (now == null) {
            return;
        }
        if (installing) {
            if (nowNanos - keptAliveNanos >= KEEP_ALIVE_NANOS) {
                keptAliveNanos = nowNanos;
                now.keepAlive();
            }
        } else if (executed >= now.id().slot()) {
            abandon(now, "it is no longer needed");
        } else if (nowNanos - now.progressNanos() >= providerNanos && change(now, nowNanos)) {
            providerNanos = Math.min(2 * providerNanos, BACK_OFF_NANOS_MAX);
        } else if (!leaveIfUnreachable(now, nowNanos)) {
            now.onTime(nowNanos);
        }
    }

    /**
     * Changes from an unreachable provider to a reachable one, and returns whether it did so. The transfer must have
     * stood still for as long as the fetch ran before, so the wait doubles with each change.
     */
    private boolean leaveIfUnreachable(IncomingSnapshot now, long nowNanos) {
        if (host.isReachable(now.from()) || nowNanos - now.progressNanos() < now.progressNanos() - begunNanos) {
            return false;
        }
        offers.keySet().removeIf(member -> member != now.from() && !host.isReachable(member));
        return change(now, nowNanos);
    }

    private void pollExecuted(long nowNanos) {
        long slot = executedUpTo.getAsLong();
        if (slot != executed) {
            executed = slot;
            executedNanos = nowNanos;
        }
    }

    /** {@return when {@link #step} is next due; {@link Long#MAX_VALUE} if never} */
    long dueNanos() {
        IncomingSnapshot now = incoming;
        if (now == null) {
            return Long.MAX_VALUE;
        }
        return installing ? keptAliveNanos + KEEP_ALIVE_NANOS : now.retryDueNanos();
    }

    /** {@return whether the transfer can continue without a message} */
    boolean hasLocalWork() {
        return incoming != null && incoming.hasLocalWork();
    }

    /** {@return the transfer in progress, if any} */
    List<SnapshotTransfer> view() {
        List<SnapshotTransfer> views = new ArrayList<>();
        if (incoming != null) {
            views.add(incoming.view(self));
        }
        return views;
    }

    /** Discards a snapshot that is not durable yet. */
    void close() {
        if (incoming != null && !installing) {
            incoming.close();
        }
    }
}
