package dev.multipaxos.live;

import dev.multipaxos.NodeHealth;
import java.util.Map;

/** Reports the state of the node or host in this process. Thread-safe. */
interface ProcessView extends AutoCloseable {

    /** {@return the state as maps and lists} */
    Map<String, Object> report(GroupQuery query);

    /** {@return the status in the format of {@link dev.multipaxos.runtime.base.monitoring.StatusText}} */
    String statusText();

    NodeHealth health();

    @Override
    default void close() {}
}
