package dev.multipaxos.runtime.monitoring;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.NodeStatusBuilder;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Gives the runtime access to a value of {@link NodeStatus} that has no public accessor: the descriptions of what the
 * storage and the transport cannot do. Thread-safe.
 */
public abstract class PortGaps {
    /** The advice that follows the descriptions, in the health and in the log. */
    public static final String ADVICE = "Implement these methods (docs/guide/contracts.md). A wrapper gets them by"
            + " extending ForwardingStorage or ForwardingTransport";

    private static volatile @Nullable PortGaps access;

    /** Called once, when {@link NodeStatus} is initialized. */
    public static void register(PortGaps implementation) {
        access = implementation;
    }

    /** {@return the accessor} The caller must already have created a status or a builder. */
    public static PortGaps access() {
        return Objects.requireNonNull(access, "NodeStatus is not initialized");
    }

    public abstract List<String> of(NodeStatus status);

    /** {@return the same builder} */
    public abstract NodeStatusBuilder set(NodeStatusBuilder builder, List<String> gaps);
}
