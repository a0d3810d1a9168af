package dev.multipaxos.runtime.state.store;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.OneLineLog;

/** Closes objects of the application. */
public final class Resources {
    private static final OneLineLog LOG = NodeLog.of(Resources.class);

    private Resources() {}

    /** Closes a resource. A failure is only logged, because the resource is no longer needed. */
    public static void close(AutoCloseable resource, String description) {
        InterruptFlag.isolate(() -> {
            try {
                resource.close();
            } catch (Throwable thrown) {
                LOG.warn("{} could not be closed", description, thrown);
            }
        });
    }

    /** Closes a snapshot, if it is closeable. A state machine that is its own snapshot must stay open. */
    public static void closeSnapshot(Snapshot snapshot) {
        if (snapshot instanceof AutoCloseable resource && !(snapshot instanceof StateMachine)) {
            close(resource, "a snapshot");
        }
    }
}
