package dev.multipaxos.runtime.loop;

import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.runtime.memory.OutOfMemoryGuard;
import dev.multipaxos.spi.DiskSpace;
import java.util.Set;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;

/**
 * Passes each event of a node to its {@link ListenerQueue}. The meters (the application's metrics collectors) receive
 * an event first, because they are fast and the listener may be slow. A dispatcher can itself be registered as a meter,
 * and then passes on only the events of a {@link NodeListener}. Thread-safe.
 */
public final class ListenerDispatcher implements NodeMeter {

    private static final int QUEUED_EVENTS_MAX = 1_000;

    private final ListenerQueue<NodeListener> queue;
    private final Meters meters;

    public ListenerDispatcher(int node, NodeListener listener, Meters meters) {
        this.queue = new ListenerQueue<>("node", node, listener, QUEUED_EVENTS_MAX, null);
        this.meters = meters;
    }

    /** {@return a dispatcher that notifies only the meters, on the thread that reports an event} */
    public static ListenerDispatcher toMeters(int node, Meters meters) {
        return new ListenerDispatcher(node, new NodeListener() {}, meters);
    }

    /** See {@link ListenerQueue#begin}. */
    public void begin(ThreadFactory factory) {
        queue.begin(factory);
    }

    /** See {@link ListenerQueue#finish}. */
    public void finish() {
        queue.finish();
    }

    private void dispatch(Consumer<NodeListener> event) {
        queue.dispatch(withMeters(event));
    }

    private Consumer<NodeListener> withMeters(Consumer<NodeListener> event) {
        return listener -> {
            meters.report(event);
            event.accept(listener);
        };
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
        queue.dispatchLast(withMeters(to -> to.stopped(cause)));
    }

    /**
     * Like {@link #stopped(Throwable)}, but skips the listener if the {@link OutOfMemoryGuard} has already notified it.
     */
    public void stopped(Throwable cause, OutOfMemoryGuard guard) {
        queue.dispatchLast(listener -> {
            meters.report(to -> to.stopped(cause));
            guard.notifyListener(cause);
        });
    }
}
