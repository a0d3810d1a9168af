package dev.multipaxos.spring;

import dev.multipaxos.PaxosNode;

/** A bean that configures the node in ways that properties cannot. */
@FunctionalInterface
public interface NodeCustomizer {
    /** Adjusts the builder after the properties have been applied. */
    void customize(PaxosNode.Builder<?, ?> builder);
}
