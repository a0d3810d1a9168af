package dev.multipaxos.runtime.loop;

import dev.multipaxos.NodeListener;
import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.spi.DiskSpace;
import java.util.Set;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers events to the application's listener, in order, on a dedicated thread that exists only while there are
 * events. The protocol never waits for the listener: while the listener blocks, a limited number of events is queued
 * and further events are dropped.
 *
 * <p>The meters receive each event first, because they are fast and the listener may be slow.
 *
 * <p>Until {@link #begin} is called, the thread that reports an event calls the listener directly. A node without
 * threads never calls {@link #begin}, so it always calls the listener directly. Used by the event loop.
 */
public final class ListenerDispatcher implements NodeListener {
    private static final Logger LOG = LoggerFactory.getLogger(ListenerDispatcher.class);

    private static final int QUEUED_EVENTS_MAX = 1_000;
    private static final long IDLE_SECONDS = 1;

    private final int node;
    private final NodeListener listener;
    private final Meters meters;
    private volatile @Nullable ThreadPoolExecutor thread;
    private boolean dropping;

    public ListenerDispatcher(int node, NodeListener listener, Meters meters) {
        this.node = node;
        this.listener = listener;
        this.meters = meters;
    }

    /** Moves delivery to a dedicated thread. Must be called before the event loop's thread starts. */
    public void begin(ThreadFactory factory) {
        ThreadPoolExecutor one = new ThreadPoolExecutor(
                1,
                1,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                factory,
                new ThreadPoolExecutor.DiscardPolicy());
        one.allowCoreThreadTimeOut(true);
        thread = one;
    }

    /** Stops accepting events. The thread ends after it has delivered the queued events. */
    public void finish() {
        ThreadPoolExecutor by = thread;
        if (by != null) {
            by.shutdown();
        }
    }

    private void dispatch(Consumer<NodeListener> notification) {
        ThreadPoolExecutor by = thread;
        if (by == null) {
            callDirectly(notification);
        } else if (by.getQueue().size() < QUEUED_EVENTS_MAX) {
            dropping = false;
            try {
                by.execute(() -> call(notification));
            } catch (OutOfMemoryError e) { // failing to create a thread is no reason to stop the node
                LOG.warn(
                        "node {}: dropped a listener event because no thread could be started: {}",
                        node,
                        e.getMessage());
            }
        } else if (!dropping) {
            dropping = true;
            LOG.warn(
                    "node {}: the NodeListener has not returned and {} events are queued; further events"
                            + " are dropped until it returns. Move slow work to another thread",
                    node,
                    QUEUED_EVENTS_MAX);
        }
    }

    private void callDirectly(Consumer<NodeListener> notification) {
        meters.report(notification);
        try {
            InterruptFlag.isolate(() -> notification.accept(listener));
        } catch (RuntimeException e) { // an application bug; an Error comes from the simulator and must propagate
            LOG.warn("node {}: the listener threw", node, e);
        }
    }

    private void call(Consumer<NodeListener> notification) {
        meters.report(notification);
        try {
            InterruptFlag.isolate(() -> notification.accept(listener));
        } catch (Throwable thrown) { // an application bug, which must not stop the node
            LOG.warn("node {}: the listener threw; the node ignores the exception", node, thrown);
        }
    }

    @Override
    public void leaderChanged(int leader) {
        dispatch(to -> to.leaderChanged(leader));
    }

    @Override
    public void peerConnected(int peer) {
        dispatch(to -> to.peerConnected(peer));
    }

    @Override
    public void peerDisconnected(int peer) {
        dispatch(to -> to.peerDisconnected(peer));
    }

    @Override
    public void membersChanged(Set<Integer> members, boolean settled) {
        dispatch(to -> to.membersChanged(members, settled));
    }

    @Override
    public void versionChanged(int version) {
        dispatch(to -> to.versionChanged(version));
    }

    @Override
    public void diskSpaceChanged(DiskSpace space) {
        dispatch(to -> to.diskSpaceChanged(space));
    }

    @Override
    public void snapshotTaken(long slot, long bytes) {
        dispatch(to -> to.snapshotTaken(slot, bytes));
    }

    @Override
    public void snapshotInstalled(long slot) {
        dispatch(to -> to.snapshotInstalled(slot));
    }

    @Override
    public void snapshotKept(long slot) {
        dispatch(to -> to.snapshotKept(slot));
    }

    @Override
    public void snapshotTransferStarted(SnapshotTransfer transfer) {
        dispatch(to -> to.snapshotTransferStarted(transfer));
    }

    @Override
    public void snapshotTransferProgress(SnapshotTransfer transfer) {
        dispatch(to -> to.snapshotTransferProgress(transfer));
    }

    @Override
    public void snapshotTransferEnded(SnapshotTransfer transfer, boolean whole) {
        dispatch(to -> to.snapshotTransferEnded(transfer, whole));
    }

    @Override
    public void divergenceDetected(String what) {
        dispatch(to -> to.divergenceDetected(what));
    }

    /** Delivers this event after all other events, and never drops it. */
    @Override
    public void stopped(Throwable cause) {
        ThreadPoolExecutor by = thread;
        Consumer<NodeListener> notification = to -> to.stopped(cause);
        if (by == null) {
            callDirectly(notification);
        } else {
            try {
                by.execute(() -> call(notification));
            } catch (OutOfMemoryError e) {
                call(notification);
            }
        }
    }
}
