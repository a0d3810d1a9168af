package dev.multipaxos.runtime.snapshot;

import dev.multipaxos.NodeListener;
import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.runtime.journal.JournalWriter;
import dev.multipaxos.runtime.journal.LogReader;
import dev.multipaxos.runtime.loop.Job;
import dev.multipaxos.runtime.loop.Mail;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.ClientMessage;
import dev.multipaxos.wire.Edge;
import dev.multipaxos.wire.PeerCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Carries snapshots between this node's disk and other members, in both directions, beside everything else. What finds
 * its queue full is dropped: whoever waits for it asks again.
 */
public final class TransferJob implements Job, LogReader.Transfers {

    /** What is to be done on this thread. */
    private interface Task {
        void run(long nowNanos);
    }

    /** What is to be said on the ordinary connection. */
    record Said(int to, Edge edge) implements Mail<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.onSaid(to, edge);
        }
    }

    /** What the listener is to hear. */
    record News(Consumer<NodeListener> event) implements Mail<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.onNews(event);
        }
    }

    /** A snapshot is durable, or can be read again, and is to be restored. */
    record Received(SnapshotStore.Id id) implements Mail<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.onSnapshotReceived(id);
        }
    }

    /** A member needs a snapshot, and there is none. */
    record Wanted(boolean again) implements Mail<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.snapshots().want(again);
        }
    }

    private static final int QUEUE_MAX = 64;
    /** An operator gets larger parts than a member: each is a connection of its own. */
    private static final int COPY_BYTES_MAX = 2 << 20;

    private final NodeIdentity identity;
    private final Transport transport;
    private final JournalWriter storage;
    private final Mailbox<? extends SnapshotEvents> mailbox;
    private final TimeSource time;
    private final SnapshotSender sender;
    private final SnapshotReceiver receiver;
    private final SnapshotRetry retry;
    private final SnapshotCopies copies;
    private final ArrayDeque<Task> queue = new ArrayDeque<>(); // guarded by itself
    private boolean finished; // guarded by queue
    private volatile List<SnapshotTransfer> view = List.of();

    /**
     * Begins.
     *
     * @param identity who this node is
     * @param settings what it was told
     * @param storage knows how far its journal is durable
     * @param partBytesMax the largest part of a snapshot
     * @param covered what ends at this slot or before is of no use here
     * @param mailbox the loop's
     * @param time the clocks
     */
    public TransferJob(
            NodeIdentity identity,
            NodeSettings<?, ?> settings,
            JournalWriter storage,
            int partBytesMax,
            LongSupplier covered,
            Mailbox<? extends SnapshotEvents> mailbox,
            TimeSource time) {
        this.identity = identity;
        this.transport = settings.transport();
        this.storage = storage;
        this.mailbox = mailbox;
        this.time = time;
        int node = identity.node();
        int group = identity.group();
        long rate = settings.retention().transferBytesPerSecond();
        long now = time.nanoTime();
        SnapshotStore store = settings.storage().snapshots();
        TransferHost host = new Host();
        Throttle throttle = store instanceof HostedSnapshots hosted ? hosted.throttle() : new Throttle(rate, now);
        sender = new SnapshotSender(node, group, store, throttle, rate, partBytesMax, host);
        copies = new SnapshotCopies(
                group,
                store,
                throttle,
                Math.min(COPY_BYTES_MAX, settings.limits().frameBytes() / 2));
        receiver = new SnapshotReceiver(node, group, store, partBytesMax, covered, host, now);
        retry = new SnapshotRetry(node, group, store, covered, host, now);
    }

    private final class Host implements TransferHost {
        @Override
        public void say(int to, Edge edge) {
            mailbox.add(new Said(to, edge));
        }

        @Override
        public boolean sendBulk(int to, Edge.SnapshotChunk chunk) {
            return transport.sendBulk(
                    to, PeerCodec.head(identity.envelope(to, storage.position()), chunk), PeerCodec.body(chunk));
        }

        @Override
        public void takeSnapshot(boolean again) {
            if (again) {
                retry.begin(time.nanoTime());
            }
            mailbox.add(new Wanted(again));
        }

        @Override
        public void install(SnapshotStore.Id id) {
            mailbox.add(new Received(id));
        }

        @Override
        public void tell(Consumer<NodeListener> event) {
            mailbox.add(new News(event));
        }
    }

    // ---- what others say; any thread

    public void onOffer(int from, Edge.SnapshotOffer offer, long lowestUseful) {
        offer(now -> receiver.onOffer(from, offer, lowestUseful, now));
    }

    public void onChunk(int from, Edge.SnapshotChunk chunk) {
        offer(now -> receiver.onChunk(from, chunk, now));
    }

    public void onGone(int from, Edge.SnapshotGone gone) {
        offer(now -> receiver.onGone(from, gone, now));
    }

    public void onRequest(int from, Edge.SnapshotRequest request) {
        offer(now -> sender.onRequest(from, request, now));
    }

    /**
     * An operator copies a snapshot.
     *
     * @param answer is called on this job's thread
     * @return false if the question was dropped
     */
    public boolean copy(ClientMessage.Operate asked, Consumer<ClientMessage.Operated> answer) {
        return offer(now -> answer.accept(copies.answer(asked, now)));
    }

    @Override
    public void onMissing(int to, long fromSlot) {
        if (to != identity.node()) { // which looked on its own disk first
            offer(now -> sender.onMissing(to, fromSlot));
        }
    }

    /** A witness needs one that reaches a slot. */
    public void onWanted(int from, long fromSlot) {
        offer(now -> sender.onWanted(from, fromSlot));
    }

    @Override
    public void onServed(int to, long fromSlot) {
        if (to != identity.node() && lowestNeeded(0) != Long.MAX_VALUE) {
            offer(now -> sender.onServed(to, fromSlot, now));
        }
    }

    /** The state machine was set to a snapshot. */
    public void installed(long slot) {
        add(now -> receiver.installed(slot));
    }

    /** The state machine was not set to a snapshot. */
    public void notInstalled(SnapshotStore.Id id) {
        add(now -> {
            receiver.notInstalled(id, now);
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

    /** {@return whether something was said that waits for this job; any thread} */
    public boolean hasTasks() {
        synchronized (queue) {
            return !queue.isEmpty();
        }
    }

    /** Ends the thread after what it is at. Any thread. */
    public void finish() {
        synchronized (queue) {
            finished = true;
            queue.clear();
            queue.notifyAll();
        }
    }

    /**
     * {@return the lowest slot of the log that a receiver will need; {@link Long#MAX_VALUE} if there is none; any
     * thread}
     *
     * @param from those who need a lower one do not matter
     */
    public long lowestNeeded(long from) {
        return sender.lowestNeeded(from);
    }

    /** {@return what is on its way; any thread} */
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
    }

    /** {@return when something is to be done though nobody says anything; {@link Long#MAX_VALUE} if never} */
    public long dueNanos() {
        long transfers = Math.min(sender.dueNanos(time.nanoTime()), receiver.dueNanos());
        return Math.min(transfers, Math.min(retry.dueNanos(), copies.dueNanos()));
    }

    /** {@return whether something is to be done now} */
    public boolean hasWork() {
        synchronized (queue) {
            return !queue.isEmpty() || dueNanos() <= time.nanoTime();
        }
    }

    /** Does it. */
    public void work() {
        List<Task> taken;
        synchronized (queue) {
            taken = List.copyOf(queue);
            queue.clear();
        }
        long now = time.nanoTime();
        taken.forEach(task -> task.run(now));
        sender.step(now);
        receiver.step(now);
        retry.step(now);
        copies.step(now);
        List<SnapshotTransfer> all = new ArrayList<>(receiver.view());
        all.addAll(sender.view());
        view = List.copyOf(all);
    }

    // ---- what a snapshot is called

    /** {@return its name on the wire} */
    static Edge.SnapshotId named(SnapshotStore.Id id) {
        return new Edge.SnapshotId(id.slot(), id.bytes(), id.checksum());
    }

    /** {@return what has this name in a group} */
    static SnapshotStore.Id id(int group, Edge.SnapshotId name) {
        return new SnapshotStore.Id(group, name.slot(), name.bytes(), name.checksum());
    }
}
