package dev.multipaxos.runtime.loop;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Contact;
import java.util.List;

/**
 * The settings of a node that is not an initial member. The node uses them to join a cluster, or to rejoin the cluster
 * to which it already belongs.
 *
 * @param address this node's advertised address, {@code host:port}
 * @param foundingRecord the cluster's encoded bootstrap configuration
 * @param contacts the member addresses, as reported by one of the members
 * @param seeds the addresses of the nodes that are asked about the cluster, {@code host:port}
 * @param zone this node's zone; empty if none is configured
 */
public record JoinConfig(
        String address, Bytes foundingRecord, List<Contact> contacts, List<String> seeds, String zone) {
    /** Copies the lists. */
    public JoinConfig {
        contacts = List.copyOf(contacts);
        seeds = List.copyOf(seeds);
    }

    /** Creates settings without a zone. */
    public JoinConfig(String address, Bytes foundingRecord, List<Contact> contacts, List<String> seeds) {
        this(address, foundingRecord, contacts, seeds, "");
    }
}
