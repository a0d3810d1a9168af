package dev.multipaxos.runtime.host;

import dev.multipaxos.runtime.loop.NodeLog;

/** A node that runs on a host's shared threads: a group or the catalog. Thread-safe. */
interface PooledGroup extends NodeLog.GroupLogContext {

    /** Asks the loop to give the node a turn soon. */
    void requestTurn();

    /** Stops the node because one of its jobs threw an exception. */
    void failed(Throwable cause);

    /** {@return the thread pool that writes the node's next snapshot} */
    WorkerPool snapshotCrew();
}
