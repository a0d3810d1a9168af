package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.replication.peer.BootstrapCheck;
import dev.multipaxos.runtime.replication.peer.ReplacementAdvice;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import java.util.List;

/**
 * The information that a member needs only when it starts.
 *
 * @param bootstrap the group's bootstrap configuration
 * @param hasJoined whether the configuration came from a running cluster and not from the member's own settings
 * @param contacts the addresses of the other members that the running cluster reported; for a group of a host, the
 *     replicas that the catalog lists, without addresses
 * @param address the member's advertised address; empty if the member is reached through its host
 * @param zone the member's zone; empty if it has none
 * @param cluster the name of the cluster if the member joins automatically; otherwise empty
 * @param listed the address list of a member that joins automatically; otherwise empty
 */
public record StartupInfo(
        BootstrapCheck bootstrap,
        boolean hasJoined,
        List<Contact> contacts,
        String address,
        String zone,
        String cluster,
        List<String> listed) {

    /**
     * Describes the start of a member that has its own address and storage.
     *
     * @throws StorageException if the stored bootstrap configuration cannot be read
     */
    public static StartupInfo of(NodeSettings<?, ?> settings) throws StorageException {
        JoinConfig join = settings.joinConfig();
        return new StartupInfo(
                BootstrapCheck.of(settings),
                join != null,
                join == null ? List.of() : join.contacts(),
                settings.options().address(),
                settings.options().memberZone(),
                join == null ? "" : join.cluster(),
                join != null && join.isAutomatic() ? join.seeds() : List.of());
    }

    /**
     * Describes the start of a member whose bootstrap configuration is derived from the catalog.
     *
     * @param replicas the group's current replicas
     */
    public static StartupInfo of(BootstrapConfig bootstrap, List<Placement> replicas) {
        List<Contact> members = replicas.stream()
                .map(replica -> new Contact(replica.member(), "", 0))
                .toList();
        return new StartupInfo(BootstrapCheck.of(bootstrap), true, members, "", "", "", List.of());
    }

    ReplacementAdvice advice() {
        return ReplacementAdvice.of(bootstrap.record().group(), address);
    }
}
