package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.NodeListener;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.function.Consumer;

/** Snapshot events, handled on the event loop's thread. */
public interface SnapshotEvents {

    /** {@return the component that manages this node's own snapshots} */
    Snapshots snapshots();

    /** Offers a new snapshot of this node to the members that wait for one. */
    void onSnapshotTaken(SnapshotStore.Id id);

    /** Restores a snapshot that was received from a member, or a local snapshot that has become readable again. */
    void onSnapshotReceived(SnapshotStore.Id id);

    /** Sends a message to a member on the regular connection. */
    void onOutgoingMessage(int to, ControlMessage controlMessage);

    /** Passes an event to the listener. */
    void onListenerEvent(Consumer<NodeListener> event);
}
