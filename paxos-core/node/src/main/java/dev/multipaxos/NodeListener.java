package dev.multipaxos;

import dev.multipaxos.spi.DiskSpace;
import java.util.Set;

/**
 * Receives the events of a node. The methods are called in order, one at a time, on a dedicated thread ({@code
 * paxos-ID-listener}). The methods may block, propose a command and wait for its result, or close the node.
 *
 * <p>Events are delivered asynchronously: a future may complete, and {@link PaxosNode#status} may show a change, before
 * the listener is notified. While a method is running, up to 1,000 events are queued. Further events are dropped, and
 * the node logs the loss. The {@link #stopped} event is never dropped. Exceptions that the listener throws are logged
 * and otherwise ignored.
 */
public interface NodeListener {

    /**
     * Called when the leader known to this node changes. The new leader may be this node.
     *
     * @param leader the leader's id, or 0 if no leader is known
     */
    default void leaderChanged(int leader) {}

    /**
     * Called when a member becomes reachable.
     *
     * @param node the member's id
     */
    default void peerConnected(int node) {}

    /**
     * Called when a member becomes unreachable: its connection has failed, or it has not responded for about 2 s.
     *
     * @param node the member's id
     */
    default void peerDisconnected(int node) {}

    /**
     * Called when every member runs the given application version or a later version, and no member can be downgraded
     * below the given version any more. Commands that require the version may be proposed from now on. This method is
     * also called after startup, unless the version is 0.
     *
     * @param version the version, as passed to {@link PaxosNode.Builder#version}
     */
    default void versionChanged(int version) {}

    /**
     * Called when the membership has changed ({@link Members}).
     *
     * @param members the ids of the members that vote on proposals from now on
     * @param settled whether the removed members are no longer needed; if false, this method is called again when they
     *     are no longer needed
     */
    default void membersChanged(Set<Integer> members, boolean settled) {}

    /**
     * Called when the free space on the node's disk moves to another {@link DiskSpace.Level}. While the level is {@link
     * DiskSpace.Level#FULL}, the node rejects commands with {@link PaxosException.DiskFull}, accepts no values and does
     * not lead.
     *
     * @param space the remaining space
     */
    default void diskSpaceChanged(DiskSpace space) {}

    /**
     * Called when this node has taken a snapshot of its state machine and the snapshot is durable.
     *
     * @param slot the last slot that the snapshot includes
     * @param bytes the size of the snapshot
     */
    default void snapshotTaken(long slot, long bytes) {}

    /**
     * Called when this node has restored its state machine from another member's snapshot. A node fetches such a
     * snapshot when it lags far behind.
     *
     * @param slot the last slot that the snapshot includes
     */
    default void snapshotInstalled(long slot) {}

    /**
     * Called when this node is a witness and has stored another member's snapshot. The witness stores the snapshot so
     * that it can truncate its log up to the snapshot's last slot.
     *
     * @param slot the last slot that the snapshot includes
     */
    default void snapshotKept(long slot) {}

    /**
     * Called when a snapshot transfer from or to this node starts.
     *
     * @param transfer the snapshot, its sender and its receiver
     */
    default void snapshotTransferStarted(SnapshotTransfer transfer) {}

    /**
     * Called when another tenth of a snapshot has been sent or received.
     *
     * @param transfer the progress of the transfer
     */
    default void snapshotTransferProgress(SnapshotTransfer transfer) {}

    /**
     * Called when a snapshot transfer ends.
     *
     * @param transfer the final progress of the transfer
     * @param whole whether the entire snapshot was sent, or was received and verified. If false, either the snapshot is
     *     no longer needed or the transfer will be attempted again
     */
    default void snapshotTransferEnded(SnapshotTransfer transfer, boolean whole) {}

    /**
     * Called when the members detect replica divergence: their state machines differ although they have applied the
     * same log. Either a machine has faulty memory or the state machine is not deterministic; see {@code
     * docs/guide/differing-copies.md}. This method is called only if this node keeps running. A node that stops because
     * of the divergence calls {@link #stopped} instead. The event is repeated once an hour while the same members
     * differ.
     *
     * @param what a human-readable description of the affected members and slots, with advice
     */
    default void divergenceDetected(String what) {}

    /**
     * Called when the node has stopped permanently because its storage failed, an invariant was violated, or the state
     * machine threw. This is the last event, and all pending requests have failed. Close the node, and start a new node
     * only after fixing the cause. Calling {@link System#exit} from this method terminates the process even if a
     * shutdown hook closes the node.
     *
     * @param cause the reason
     */
    default void stopped(Throwable cause) {}
}
