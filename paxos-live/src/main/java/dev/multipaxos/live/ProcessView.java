package dev.multipaxos.live;

import dev.multipaxos.NodeHealth;
import java.util.Map;

/** Reports the state of the node or host in this process. Thread-safe. */
interface ProcessView extends AutoCloseable {

    /** {@return the state as maps and lists} */
    Map<String, Object> report(GroupQuery query);

    NodeHealth health();

    @Override
    default void close() {}
}
