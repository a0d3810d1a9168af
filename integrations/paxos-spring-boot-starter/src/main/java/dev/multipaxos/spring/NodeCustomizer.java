package dev.multipaxos.spring;

import dev.multipaxos.PaxosNode;

/** A bean that sets what properties cannot set on the node, such as a listener. */
@FunctionalInterface
public interface NodeCustomizer {
    /** Adjusts the builder after the properties have been applied. */
    void customize(PaxosNode.Builder<?, ?> builder);
}
