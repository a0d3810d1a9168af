package dev.multipaxos.spring;

import dev.multipaxos.PaxosHost;

/** A bean that configures the host in ways that properties cannot. */
@FunctionalInterface
public interface HostCustomizer {
    /** Adjusts the builder after the properties have been applied. */
    void customize(PaxosHost.Builder builder);
}
