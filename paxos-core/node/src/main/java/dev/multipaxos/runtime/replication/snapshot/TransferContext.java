package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.NodeListener;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.function.Consumer;

/** The node services that {@link SnapshotSender} and {@link SnapshotReceiver} use. The methods do not block. */
interface TransferContext {

    /** Sends a message to a member. The message may be lost. */
    void sendMessage(int to, ControlMessage controlMessage);

    /** Sends a snapshot chunk. Returns false if the transport rejected it, in which case the caller retries shortly. */
    boolean sendBulk(int to, ControlMessage.SnapshotChunk chunk);

    /** {@return whether a member still exists, and its process responds to link probes} */
    boolean isReachable(int member);

    /**
     * Requests a snapshot because a member needs one.
     *
     * @param again whether to take a snapshot even if a snapshot of the current state exists; used when the existing
     *     snapshot is corrupt
     */
    void takeSnapshot(boolean again);

    /** Requests a snapshot for a member that also accepts an unverified one, so that this node keeps its fallback. */
    default void takeUnverifiedSnapshot() {
        takeSnapshot(false);
    }

    /** Reports that the store was asked for a writer, and may have deleted the unverified snapshot to make room. */
    default void onFetchBegun() {}

    /**
     * Restores the state machine from a snapshot. The result is reported to {@link TransferJob#installed} or {@link
     * TransferJob#notInstalled}.
     */
    void install(SnapshotStore.Id id);

    /** Notifies the listener. */
    void notifyListener(Consumer<NodeListener> event);
}
