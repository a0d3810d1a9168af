package dev.multipaxos.spring;

import dev.multipaxos.PaxosHost;

/** A bean that sets what properties cannot set on the host, such as a listener. */
@FunctionalInterface
public interface HostCustomizer {
    /** Adjusts the builder after the properties have been applied. */
    void customize(PaxosHost.Builder builder);
}
