package dev.multipaxos.runtime.host;

import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.runtime.config.JoinConfig;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.Transport;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The validated configuration of a host.
 *
 * @param host the host's id; 0 if it joins with any free id
 * @param membership the initial hosts; empty if the host joins
 * @param joinConfig how the host joins a running cluster; null if it starts as an initial host
 * @param bind the listen address
 * @param timing the timeouts and intervals
 * @param limits the size limits, shared by all groups
 * @param retention the snapshot and log retention settings
 * @param version the application version
 * @param types the supported group types
 * @param groupsMax the maximum number of groups
 * @param listener receives the host's events
 * @param loader the class loader for application code; null to use the class loader of the thread that starts the host
 * @param zone the host's failure domain; empty if it has none
 * @param isWitness whether the host stores its groups' logs without running their state machines
 * @param forgetsRefusal whether to clear the refusals that the storage has recorded for the host and its groups
 */
public record HostSettings(
        int host,
        Membership membership,
        @Nullable JoinConfig joinConfig,
        String bind,
        DurableStorage storage,
        Transport transport,
        Timing timing,
        Limits limits,
        Retention retention,
        int version,
        List<GroupType<?, ?, ?>> types,
        int groupsMax,
        HostListener listener,
        @Nullable ClassLoader loader,
        String zone,
        boolean isWitness,
        boolean forgetsRefusal) {

    public HostSettings {
        // A witness runs no application code, so it supports every application version.
        version = isWitness ? Integer.MAX_VALUE : version;
    }

    /**
     * {@return the retention settings of each node} The host runs one node for each group. The nodes neither schedule
     * nor verify their own snapshots, because the host schedules the snapshots and verifies that they can be restored.
     */
    Retention nodeRetention() {
        return retention.withSnapshotEveryBytes(0).withUnverifiedSnapshotLogBytes(0);
    }

    /** {@return a copy for a host that has found its cluster} */
    HostSettings identified(int id, JoinConfig join, Transport running) {
        return new HostSettings(
                id,
                membership,
                join,
                bind,
                storage,
                running,
                timing,
                limits,
                retention,
                version,
                types,
                groupsMax,
                listener,
                loader,
                zone,
                isWitness,
                forgetsRefusal);
    }
}
