package dev.multipaxos.runtime.host.workers;

import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.state.store.StoreLifecycle;
import org.jspecify.annotations.Nullable;

/**
 * A node that runs on a host's shared threads. The node belongs either to an application's group or to the catalog.
 * Thread-safe.
 */
public interface PooledGroup extends NodeLog.GroupLogContext {

    /** Asks the host's event loop to process the node's pending input soon. */
    void requestTurn();

    /** Stops the node because one of its jobs threw an exception. */
    void failed(Throwable cause);

    /** {@return the thread pool that writes the node's next snapshot} */
    WorkerPool snapshotPool();

    /** {@return the object that closes the group's state machine; null if the group has no store} */
    default @Nullable StoreLifecycle storeLifecycle() {
        return null;
    }
}
