package dev.multipaxos.runtime.host;

import dev.multipaxos.runtime.loop.NodeLog;

/** A node that runs on the threads of a host: one of its groups, or the catalog. Any thread. */
interface Tenant extends NodeLog.Speaker {

    /** Has the loop give it a turn soon. */
    void ring();

    /** One of its jobs has thrown: it must stop. */
    void failed(Throwable cause);

    /** {@return who writes its next snapshot} */
    Crew snapshotCrew();
}
