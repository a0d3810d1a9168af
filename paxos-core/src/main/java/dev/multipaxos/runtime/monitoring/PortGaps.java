package dev.multipaxos.runtime.monitoring;

/** The advice that follows {@link dev.multipaxos.NodeStatus#portGaps}, in the health and in the log. */
public final class PortGaps {
    public static final String ADVICE = "Implement these methods (docs/guide/contracts.md). A wrapper gets them by"
            + " extending ForwardingStorage or ForwardingTransport";

    private PortGaps() {}
}
