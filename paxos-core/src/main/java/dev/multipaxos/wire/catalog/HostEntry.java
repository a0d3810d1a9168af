package dev.multipaxos.wire.catalog;

import java.util.List;

/**
 * The catalog's entry for a host.
 *
 * @param id the host id
 * @param storageId the host's permanent storage id; 0 if the host was retired before it reported one
 * @param types the names of the group types that the host supports
 * @param groupsMax the maximum number of groups that the host accepts
 * @param retired whether the host is retired, which means that its groups are moved away and the host is then removed
 */
public record HostEntry(int id, long storageId, List<String> types, int groupsMax, boolean retired) {

    /** The maximum host id. */
    public static final int ID_MAX = 9_999;

    public HostEntry {
        types = List.copyOf(types);
    }

    public HostEntry asRetired() {
        return new HostEntry(id, storageId, types, groupsMax, true);
    }
}
