package dev.multipaxos.operator;

import java.util.List;

/**
 * The groups of a host cluster. A long listing is read in several pages. A group that is created or removed in the
 * meantime may or may not be included.
 *
 * @param groups the groups that the client may operate, ascending by id
 * @param complete false if the {@link dev.multipaxos.spi.Authorizer} has hidden any group
 */
public record GroupListing(List<GroupInfo> groups, boolean complete) {

    /** Copies the list. */
    public GroupListing {
        groups = List.copyOf(groups);
    }
}
