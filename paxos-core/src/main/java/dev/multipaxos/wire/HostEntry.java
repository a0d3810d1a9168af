package dev.multipaxos.wire;

import java.util.List;

/**
 * What the catalog says of a host.
 *
 * @param id its id
 * @param storageId the storage that it has for ever; 0 if it was retired before it had said so
 * @param types the names of the types of groups that it knows
 * @param groupsMax how many groups it takes
 * @param retired whether it is to have no groups, and then to go
 */
public record HostEntry(int id, long storageId, List<String> types, int groupsMax, boolean retired) {

    /** The highest id of a host. */
    public static final int ID_MAX = 9_999;

    public HostEntry {
        types = List.copyOf(types);
    }

    public HostEntry asRetired() {
        return new HostEntry(id, storageId, types, groupsMax, true);
    }
}
