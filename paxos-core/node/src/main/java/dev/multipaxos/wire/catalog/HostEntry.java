package dev.multipaxos.wire.catalog;

import java.util.List;

/**
 * A host's entry in the catalog.
 *
 * @param id the host id
 * @param storageId the host's permanent storage id; 0 if the host was retired before it reported one
 * @param types the names of the group types that the host supports
 * @param groupsMax the maximum number of groups that the host accepts
 * @param retired whether the host is retired, which means that its groups are moved away and the host is then removed
 * @param zone the host's failure domain; empty if it has none
 * @param role whether the host runs state machines
 * @param successor the host that inherits the placed groups when this one is retired; 0 if there is none
 */
public record HostEntry(
        int id,
        long storageId,
        List<String> types,
        int groupsMax,
        boolean retired,
        String zone,
        Role role,
        int successor) {

    /** The maximum host id. */
    public static final int ID_MAX = 9_999;

    /** The kind of replicas that a host keeps. */
    public enum Role {
        /**
         * The role is unknown, because the host has not reported it since the catalog was upgraded to format 2. The
         * host counts as {@link #FULL}.
         */
        UNKNOWN,
        /** The host runs the state machines of its groups. */
        FULL,
        /** The host votes and keeps the logs of its groups, which can be of any type. */
        WITNESS
    }

    public HostEntry {
        types = List.copyOf(types);
    }

    /** Creates the entry that a running host announces. */
    public HostEntry(
            int id, long storageId, List<String> types, int groupsMax, boolean retired, String zone, Role role) {
        this(id, storageId, types, groupsMax, retired, zone, role, 0);
    }

    /** Creates an entry for format 1 of the catalog, which has no zones or roles. */
    public HostEntry(int id, long storageId, List<String> types, int groupsMax, boolean retired) {
        this(id, storageId, types, groupsMax, retired, "", Role.UNKNOWN);
    }

    public boolean isWitness() {
        return role == Role.WITNESS;
    }

    public HostEntry asRetired() {
        return new HostEntry(id, storageId, types, groupsMax, true, zone, role);
    }

    public HostEntry succeededBy(int host) {
        return new HostEntry(id, storageId, types, groupsMax, retired, zone, role, host);
    }

    /** {@return a copy without the information that format 1 cannot store} */
    public HostEntry inFirstFormat() {
        return new HostEntry(id, storageId, types, groupsMax, retired);
    }
}
