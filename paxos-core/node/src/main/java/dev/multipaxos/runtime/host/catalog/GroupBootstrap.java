package dev.multipaxos.runtime.host.catalog;

import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.catalog.GroupEntry;

/** Derives a group's bootstrap configuration from the catalog alone, so that it is the same on every host. */
public final class GroupBootstrap {

    /**
     * The maximum number of slots in flight for each group. It is part of every group's bootstrap configuration, so it
     * must never change. It is small because this many slots are filled with no-ops whenever a replica moves, and
     * because even an idle group keeps an in-memory buffer for four times as many slots.
     */
    public static final int ALPHA = 32;

    private GroupBootstrap() {}

    /**
     * {@return the bootstrap configuration of a group} It does not change when the group moves or is resized.
     *
     * @param hosts the bootstrap configuration of the catalog
     * @param cluster the catalog's cluster id, which takes the place of each initial member's address
     */
    public static BootstrapConfig of(GroupEntry entry, BootstrapConfig hosts, long cluster) {
        Quorums quorums = Quorums.majority(entry.initialMembers().size());
        String address = Long.toHexString(cluster).intern(); // All groups share one instance.
        return new BootstrapConfig(
                entry.id(),
                ALPHA,
                hosts.valueBytesMax(),
                hosts.frameBytesMax(),
                "majority",
                quorums.phase1(),
                quorums.phase2(),
                entry.initialMembers().stream()
                        .map(member -> new BootstrapConfig.InitialMember(member, address))
                        .toList());
    }

    /**
     * Returns the hosts without their zones, so that the catalog's quorums count hosts instead of zones. With zone
     * quorums, a zone of two hosts could vote only while both hosts are running.
     */
    public static Membership catalogMembers(Membership hosts) {
        return Membership.of(hosts.members().stream()
                .map(host -> new Member(host.id(), host.address()))
                .toList());
    }
}
