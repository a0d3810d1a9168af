package dev.multipaxos.testkit.sim;

import dev.multipaxos.NodeListener;
import dev.multipaxos.SnapshotTransfer;
import dev.multipaxos.core.Role;
import dev.multipaxos.spi.DiskSpace;
import java.util.Map;
import java.util.TreeMap;

/**
 * Receives a node's listener events and records them in the trace and the coverage counts. An instance serves one
 * incarnation of the node.
 */
final class SimulatedListener implements NodeListener {

    private final SimulatedNode node;
    private final Observer observer;
    private boolean full;
    private int provider; // the sender of the incoming snapshot
    private int left; // the sender of the last aborted transfer; 0 if the last transfer completed
    private final Map<Integer, Long> sent = new TreeMap<>(); // slots of outgoing snapshots, by receiver

    SimulatedListener(SimulatedNode node, Observer observer) {
        this.node = node;
        this.observer = observer;
    }

    @Override
    public void diskSpaceChanged(DiskSpace space) {
        node.note(Step.Kind.NOTE, () -> "reports disk space level " + space.level());
        if (space.isFull()) {
            observer.hit(Situation.NO_VALUES_ON_FULL_DISK);
        } else if (full) {
            observer.hit(Situation.VALUES_AGAIN_WITH_ROOM);
        }
        full = space.isFull();
    }

    /** {@return whether the node's latest report is that its disk is full} */
    boolean isFull() {
        return full;
    }

    /**
     * Makes the simulation run fail. All nodes execute the same log with a correct state machine, so they must not
     * diverge.
     */
    @Override
    public void divergenceDetected(String what) {
        throw new AssertionError("copies: " + what);
    }

    @Override
    public void versionChanged(int version) {
        node.note(Step.Kind.NOTE, () -> "learns that every member runs version " + version);
    }

    @Override
    public void snapshotTaken(long slot, long bytes) {
        observer.hit(Situation.SNAPSHOT_TAKEN);
        if (sent.values().stream().anyMatch(older -> older < slot)) {
            observer.hit(Situation.TRIM_HELD_BY_TRANSFER);
        }
        node.note(Step.Kind.NOTE, () -> "has a snapshot of slot " + slot + ", " + bytes + " bytes");
    }

    @Override
    public void snapshotInstalled(long slot) {
        Role role = node.replica().role();
        node.isInstalled();
        observer.installed(node.id(), role);
        node.note(Step.Kind.NOTE, () -> "installs a member's snapshot of slot " + slot + ", as " + role);
    }

    @Override
    public void snapshotKept(long slot) {
        observer.struck(Fault.WITNESS);
        node.note(Step.Kind.NOTE, () -> "keeps a member's snapshot of slot " + slot);
    }

    @Override
    public void snapshotTransferStarted(SnapshotTransfer transfer) {
        node.note(Step.Kind.NOTE, () -> "starts " + transfer);
        if (transfer.to() == node.id()) {
            if (left != 0 && left != transfer.from()) {
                observer.hit(Situation.PROVIDER_CHANGED);
            }
            provider = transfer.from();
        } else {
            sent.put(transfer.to(), transfer.slot());
        }
    }

    @Override
    public void snapshotTransferEnded(SnapshotTransfer transfer, boolean whole) {
        node.note(Step.Kind.NOTE, () -> (whole ? "completes " : "abandons ") + transfer);
        if (transfer.to() != node.id()) {
            sent.remove(transfer.to());
            return;
        }
        left = whole ? 0 : transfer.from();
        if (!whole) {
            observer.hit(Situation.TRANSFER_GIVEN_UP);
        }
        if (transfer.from() != provider) {
            observer.hit(Situation.PROVIDER_CHANGED);
        }
    }
}
