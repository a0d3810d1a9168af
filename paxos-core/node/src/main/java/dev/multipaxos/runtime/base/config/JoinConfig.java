package dev.multipaxos.runtime.base.config;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Contact;
import java.util.List;

/**
 * The settings of a node that is not an initial member. The node uses them to join a cluster, or to rejoin the cluster
 * to which it already belongs.
 *
 * @param address this node's advertised address, {@code host:port}
 * @param bootstrapRecord the cluster's encoded bootstrap configuration
 * @param contacts the member addresses, as reported by one of the members
 * @param seeds the addresses of the nodes from which this node learns about the cluster, {@code host:port}
 * @param zone this node's zone; empty if none is configured
 * @param cluster the name of the cluster if the node bootstraps or joins automatically; otherwise empty
 */
public record JoinConfig(
        String address,
        Bytes bootstrapRecord,
        List<Contact> contacts,
        List<String> seeds,
        String zone,
        String cluster) {
    /** Copies the lists. */
    public JoinConfig {
        contacts = List.copyOf(contacts);
        seeds = List.copyOf(seeds);
    }

    /** Creates the settings of a node that is added by an explicit membership change. */
    public JoinConfig(String address, Bytes bootstrapRecord, List<Contact> contacts, List<String> seeds, String zone) {
        this(address, bootstrapRecord, contacts, seeds, zone, "");
    }

    /** Creates settings without a zone. */
    public JoinConfig(String address, Bytes bootstrapRecord, List<Contact> contacts, List<String> seeds) {
        this(address, bootstrapRecord, contacts, seeds, "");
    }

    /** {@return whether the node bootstraps or joins automatically} */
    public boolean isAutomatic() {
        return !cluster.isEmpty();
    }

    /** {@return a copy for a node that has found its cluster} */
    public JoinConfig found(Bytes record, List<Contact> reported) {
        return new JoinConfig(address, record, reported, seeds, zone, cluster);
    }

    /** {@return a copy with another zone} */
    public JoinConfig inZone(String other) {
        return new JoinConfig(address, bootstrapRecord, contacts, seeds, other, cluster);
    }
}
