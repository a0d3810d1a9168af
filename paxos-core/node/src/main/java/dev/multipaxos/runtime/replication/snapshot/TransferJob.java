package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.NodeListener;
import dev.multipaxos.Retention;
import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.runtime.replication.journal.LogReader;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.state.checkpoint.DirectoryStore;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.PeerCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Transfers snapshots between this node's disk and other members, in both directions and in the background. Messages
 * are dropped when the queue is full, and the requester retries.
 */
public final class TransferJob implements Job, LogReader.Transfers {

    /** A unit of work for this job's thread. */
    private interface Task {
        void run(long nowNanos);
    }

    /** A message to send on the regular connection, rather than as bulk data. */
    record OutgoingTransferMessage(int to, ControlMessage controlMessage) implements LoopEvent<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.onOutgoingMessage(to, controlMessage);
        }
    }

    /** An event for the listener. */
    record TransferListenerEvent(Consumer<NodeListener> event) implements LoopEvent<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.onListenerEvent(event);
        }
    }

    /** A snapshot has become durable, or readable again, and must be restored. */
    record Received(SnapshotStore.Id id) implements LoopEvent<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.onSnapshotReceived(id);
        }
    }

    /** A member needs a snapshot, and there is none. */
    record Wanted(boolean again) implements LoopEvent<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.snapshots().want(again);
        }
    }

    /** A member has asked for a snapshot, which may be unverified, and none is recent enough. */
    record WantedUnverified() implements LoopEvent<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.snapshots().wantUnverified();
        }
    }

    private record FetchBegun() implements LoopEvent<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.snapshots().onFetchBegun();
        }
    }

    /** A backup no longer needs the log. */
    private record LogReleased() implements LoopEvent<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.snapshots().onLogReleased();
        }
    }

    /** Backups have finished with the snapshot of a slot. {@code delete} deletes it, and reports {@link Deleted}. */
    record Copied(long slot, Runnable delete) implements LoopEvent<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.snapshots().onCopied(this);
        }
    }

    private record Deleted() implements LoopEvent<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.snapshots().onDeleted();
        }
    }

    private static final OneLineLog LOG = NodeLog.of(TransferJob.class);

    private static final int QUEUE_MAX = 64;
    /** The largest chunk that an operator gets, whatever it requests. */
    private static final int COPY_BYTES_MAX = 2 << 20;

    private final NodeIdentity identity;
    private final Transport transport;
    private final IntPredicate isReachable;
    private final JournalWriter storage;
    private final Mailbox<? extends SnapshotEvents> mailbox;
    private final TimeSource time;
    private final SnapshotStore store;
    private final @Nullable DirectoryStore checkpoints;
    private final LongSupplier covered;
    private final Throttle throttle;
    private final SnapshotSender sender;
    private final SnapshotReceiver receiver;
    private final SnapshotRetry retry;
    private final SnapshotExporter copies;
    private final BackupLeases leases;
    private final Retention retention;
    private final ArrayDeque<Task> queue = new ArrayDeque<>(); // guarded by itself
    private boolean finished; // guarded by queue
    private volatile List<SnapshotTransfer> view = List.of();

    /**
     * Creates the job.
     *
     * @param storage provides the durable journal position
     * @param partBytesMax the maximum chunk size
     * @param covered supplies a slot; a snapshot is useful to this node only if it ends after that slot
     * @param isReachable whether a member still exists, and its process responds to link probes
     */
    public TransferJob(
            NodeIdentity identity,
            GroupConfig<?, ?> settings,
            SnapshotStore store,
            JournalWriter storage,
            int partBytesMax,
            LongSupplier covered,
            IntPredicate isReachable,
            Mailbox<? extends SnapshotEvents> mailbox,
            TimeSource time) {
        this.identity = identity;
        this.transport = settings.transport();
        this.isReachable = isReachable;
        this.storage = storage;
        this.mailbox = mailbox;
        this.time = time;
        int node = identity.node();
        int group = identity.group();
        long rate = settings.retention().transferBytesPerSecond();
        long now = time.nanoTime();
        this.store = store;
        this.checkpoints = store instanceof DirectoryStore own ? own : null;
        this.covered = covered;
        TransferContext host = new Host();
        HostedSnapshots hosted = settings.storage().snapshots() instanceof HostedSnapshots shared ? shared : null;
        throttle = hosted != null ? hosted.throttle() : new Throttle(rate, now);
        leases = hosted != null ? hosted.leases() : new BackupLeases();
        retention = hosted != null ? hosted.retention() : settings.retention();
        sender = new SnapshotSender(node, group, store, throttle, rate, partBytesMax, host);
        copies = new SnapshotExporter(
                group,
                store,
                throttle,
                Math.min(COPY_BYTES_MAX, settings.limits().frameBytes() / 2),
                leases,
                this::onLeaseEnd,
                this::onCopied);
        receiver = new SnapshotReceiver(node, group, store, partBytesMax, covered, host, now);
        retry = new SnapshotRetry(node, group, store, covered, host, now);
        if (checkpoints != null) {
            checkpoints.wakeBy(() -> add(ignored -> {}));
        }
    }

    /** {@return whether the transfer rate allows fetching more of the retained log now} Any thread may call this. */
    public boolean mayFetch() {
        return throttle.isOpen(time.nanoTime());
    }

    /** Counts fetched bytes of the retained log against the transfer rate. Any thread may call this. */
    public void onFetched(int bytes) {
        throttle.take(bytes);
    }

    private void onLeaseEnd() {
        add(ignored -> {});
        mailbox.add(new LogReleased());
    }

    private void onCopied(SnapshotStore.Id id) {
        if (id.bytes() > HostedSnapshots.SMALL_BYTES_MAX) {
            mailbox.add(new Copied(id.slot(), () -> {
                discardBefore(id.slot() + 1);
                add(now -> mailbox.add(new Deleted()));
            }));
        }
    }

    private final class Host implements TransferContext {
        @Override
        public void sendMessage(int to, ControlMessage controlMessage) {
            mailbox.add(new OutgoingTransferMessage(to, controlMessage));
        }

        @Override
        public boolean sendBulk(int to, ControlMessage.SnapshotChunk chunk) {
            return transport.sendBulk(
                    to, PeerCodec.head(identity.envelope(to, storage.position()), chunk), PeerCodec.body(chunk));
        }

        @Override
        public boolean isReachable(int member) {
            return isReachable.test(member);
        }

        @Override
        public void takeUnverifiedSnapshot() {
            mailbox.add(new WantedUnverified());
        }

        @Override
        public void takeSnapshot(boolean again) {
            if (again) {
                retry.begin(time.nanoTime());
            }
            mailbox.add(new Wanted(again));
        }

        @Override
        public void onFetchBegun() {
            mailbox.add(new FetchBegun());
        }

        @Override
        public void install(SnapshotStore.Id id) {
            mailbox.add(new Received(id));
        }

        @Override
        public void notifyListener(Consumer<NodeListener> event) {
            mailbox.add(new TransferListenerEvent(event));
        }
    }

    // ---- incoming messages; any thread

    public void onOffer(int from, ControlMessage.SnapshotOffer offer, long lowestUseful, boolean atOnce) {
        offer(now -> receiver.onOffer(from, offer, lowestUseful, atOnce, now));
    }

    public void onChunk(int from, ControlMessage.SnapshotChunk chunk) {
        offer(now -> receiver.onChunk(from, chunk, now));
    }

    public void onGone(int from, ControlMessage.SnapshotGone gone) {
        offer(now -> receiver.onGone(from, gone, now));
    }

    public void onRequest(int from, ControlMessage.SnapshotRequest request) {
        offer(now -> sender.onRequest(from, request, now));
    }

    /**
     * Queues an operator's request to copy a snapshot.
     *
     * @param response receives the response, on this job's thread
     * @return false if the request was dropped
     */
    public boolean copy(ClientMessage.AdminRequest request, Consumer<ClientMessage.AdminResponse> response) {
        return offer(now -> response.accept(copies.handle(request, now)));
    }

    /** {@return the response to a request that renews or ends a backup's lease} */
    public ClientMessage.AdminResponse lease(ClientMessage.AdminRequest request) {
        return leases.handle(request, time.nanoTime());
    }

    /** Records that a backup was sent the log below a slot. */
    public void onLogCopied(ClientMessage.Lease lease, long nextSlot) {
        copies.onLogCopied(lease, nextSlot);
    }

    @Override
    public void onMissing(int to, long fromSlot) {
        // A node that lacks slots also sends a catch-up request to itself, in order to check its own disk first. It
        // needs no offer from itself.
        if (to != identity.node()) {
            offer(now -> sender.onMissing(to, fromSlot));
        }
    }

    /** Handles the request of a witness or a lagging member for a snapshot that covers a slot. */
    public void onWanted(int from, long fromSlot, boolean isWitness) {
        offer(now -> sender.onWanted(from, fromSlot, isWitness));
    }

    /** Reports that this node has written a snapshot. */
    public void onTaken(SnapshotStore.Id id) {
        if (sender.isAwaited()) {
            add(now -> sender.onTaken(id));
        }
    }

    @Override
    public void onServed(int to, long fromSlot) {
        if (to != identity.node() && Math.min(lowestNeeded(0), lowestExported(0)) != Long.MAX_VALUE) {
            offer(now -> sender.onServed(to, fromSlot, now));
        }
    }

    /** Reports that the state machine was restored from a snapshot. */
    public void installed(long slot) {
        add(now -> {
            receiver.installed(slot);
            onInstallEnd(slot);
        });
    }

    private void onInstallEnd(long slot) {
        if (checkpoints != null) {
            checkpoints.onInstallEnd(slot);
        }
    }

    /** Deletes the snapshots that end before a slot, because they are obsolete. */
    public void discardBefore(long slot) {
        add(now -> {
            try {
                store.discardBefore(identity.group(), slot);
            } catch (StorageException e) {
                LOG.warn("node {} could not delete its obsolete snapshots: {}", identity.node(), e.getMessage());
            }
        });
    }

    /** Reports that the state machine was not restored from a snapshot. */
    public void notInstalled(SnapshotStore.Id id) {
        add(now -> {
            receiver.notInstalled(id, now);
            onInstallEnd(id.slot());
            retry.begin(now);
        });
    }

    private boolean offer(Task task) {
        synchronized (queue) {
            boolean hasRoom = queue.size() < QUEUE_MAX;
            if (hasRoom) {
                add(task);
            }
            return hasRoom;
        }
    }

    private void add(Task task) {
        synchronized (queue) {
            if (!finished) {
                queue.add(task);
                queue.notifyAll();
            }
        }
    }

    /** {@return whether tasks are queued} Any thread may call this. */
    public boolean hasTasks() {
        synchronized (queue) {
            return !queue.isEmpty();
        }
    }

    /** Stops the thread after its current work. Any thread may call this. */
    public void finish() {
        synchronized (queue) {
            finished = true;
            queue.clear();
            queue.notifyAll();
        }
    }

    /**
     * {@return the lowest log slot that a receiver will need; {@link Long#MAX_VALUE} if there is none} Any thread may
     * call this.
     *
     * @param from receivers that need a lower slot are ignored
     */
    public long lowestNeeded(long from) {
        return sender.lowestNeeded(from);
    }

    /** Like {@link #lowestNeeded}, for backups and for the log after the newest checkpoint. */
    public long lowestExported(long from) {
        // Hashing a checkpoint's files is slow, so a trim may be due before anyone has requested the checkpoint.
        long afterCheckpoint = checkpoints == null ? Long.MAX_VALUE : checkpoints.neededSlot();
        return Math.min(copies.lowestNeeded(from), afterCheckpoint >= from ? afterCheckpoint : Long.MAX_VALUE);
    }

    /** {@return the retention settings of the process} Those of a hosted group leave the journal's size to the host. */
    public Retention retention() {
        return retention;
    }

    /** {@return the transfers in progress} Any thread may call this. */
    public List<SnapshotTransfer> view() {
        return view;
    }

    // ---- this thread

    @Override
    public boolean step() throws InterruptedException {
        synchronized (queue) {
            long due = dueNanos();
            while (queue.isEmpty() && !finished) {
                long left = due == Long.MAX_VALUE ? Long.MAX_VALUE : due - time.nanoTime();
                if (left <= 0) {
                    break;
                }
                queue.wait(left == Long.MAX_VALUE ? 0 : left / 1_000_000 + 1);
            }
            if (finished) {
                return false;
            }
        }
        work();
        return true;
    }

    @Override
    public void ended() {
        sender.close();
        receiver.close();
        copies.close();
        if (checkpoints != null) {
            checkpoints.close();
        }
    }

    /** {@return whether a transfer can continue without a message or a timer} */
    public boolean hasLocalWork() {
        return receiver.hasLocalWork();
    }

    /** {@return when the next timer is due; {@link Long#MAX_VALUE} if there is none} */
    public long dueNanos() {
        long transfers = Math.min(sender.dueNanos(time.nanoTime()), receiver.dueNanos());
        long cleanup = Math.min(copies.dueNanos(), checkpoints == null ? Long.MAX_VALUE : checkpoints.dueNanos());
        return Math.min(transfers, Math.min(retry.dueNanos(), cleanup));
    }

    /** {@return whether a task is queued or a timer is due} */
    public boolean hasWork() {
        synchronized (queue) {
            return !queue.isEmpty() || dueNanos() <= time.nanoTime();
        }
    }

    /** Runs the queued tasks and the due timers. */
    public void work() {
        List<Task> taken;
        synchronized (queue) {
            taken = List.copyOf(queue);
            queue.clear();
        }
        long now = time.nanoTime();
        for (Task task : taken) {
            task.run(now);
        }
        sender.step(now);
        receiver.step(now);
        retry.step(now);
        copies.step(now);
        if (checkpoints != null) {
            checkpoints.step(covered.getAsLong());
        }
        List<SnapshotTransfer> all = new ArrayList<>(receiver.view());
        all.addAll(sender.view());
        view = List.copyOf(all);
    }

    // ---- snapshot ids

    /** {@return the wire form of a snapshot id} */
    static ControlMessage.SnapshotId named(SnapshotStore.Id id) {
        return new ControlMessage.SnapshotId(id.slot(), id.bytes(), id.checksum());
    }

    /** {@return the store's id for a wire id in a group} */
    static SnapshotStore.Id id(int group, ControlMessage.SnapshotId name) {
        return new SnapshotStore.Id(group, name.slot(), name.bytes(), name.checksum());
    }
}
