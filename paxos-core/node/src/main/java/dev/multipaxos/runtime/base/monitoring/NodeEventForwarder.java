package dev.multipaxos.runtime.base.monitoring;

import dev.multipaxos.NodeListener;
import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.spi.DiskSpace;
import java.util.Set;
import java.util.function.Consumer;

/** Passes every event of a node to one method, except {@link #stopped}, which must work while the heap is full. */
abstract class NodeEventForwarder implements NodeListener {

    abstract void dispatch(Consumer<NodeListener> event);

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

    @Override
    public abstract void stopped(Throwable cause);
}
