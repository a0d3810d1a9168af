package dev.multipaxos.runtime.host;

import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.service.HostUpkeep;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.wire.BootstrapConfig;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The validated configuration of a host.
 *
 * @param options the options, whose membership and join settings are those of the catalog and have no zones
 * @param types the supported group types
 * @param listener receives the host's events
 * @param loader the class loader for application code; null to use the class loader of the thread that starts the host
 * @param zone the host's failure domain; empty if it has none
 * @param isWitness whether the host stores its groups' logs without running their state machines
 */
public record HostSettings(
        MemberOptions options,
        List<GroupType<?, ?, ?>> types,
        HostListener listener,
        @Nullable ClassLoader loader,
        String zone,
        boolean isWitness) {

    public HostSettings {
        options = options.with(copy -> {
            copy.group = BootstrapConfig.CATALOG;
            if (isWitness) {
                // A witness runs no application code, so it supports every application version.
                copy.version = Integer.MAX_VALUE;
            }
        });
    }

    DurableStorage storage() {
        return options.storage();
    }

    Timing timing() {
        return options.timing;
    }

    /**
     * {@return the retention settings of each node} The host runs one node for each group. The nodes neither schedule
     * nor verify their own snapshots, because the host schedules the snapshots and verifies that they can be restored.
     */
    Retention nodeRetention() {
        return options.retention.withSnapshotEveryBytes(0).withUnverifiedSnapshotLogBytes(0);
    }

    /** {@return a copy with other options} */
    HostSettings with(MemberOptions other) {
        return new HostSettings(other, types, listener, loader, zone, isWitness);
    }

    /** {@return the upkeep that the factories of the group types declare} */
    Stream<HostUpkeep> upkeep() {
        return types().stream()
                .flatMap(type -> type.factory() instanceof HostUpkeep upkeep ? Stream.of(upkeep) : Stream.empty());
    }
}
