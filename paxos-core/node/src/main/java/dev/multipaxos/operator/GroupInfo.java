package dev.multipaxos.operator;

import dev.multipaxos.GroupStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One group of a host cluster, as one host lists it. Later versions of the library may add components to this record.
 *
 * @param id the group id, which is never reused, not even for a later group with the same name
 * @param name the group's name
 * @param type the name of the group's type
 * @param hosts the group's hosts, ascending. If the group is moving, these are the hosts that it will have afterwards
 * @param moving whether the group's hosts are being changed
 * @param preferred the preferred leader's host; 0 if there is no preference
 * @param replica the status of the replica on the responding host; null if that host has no replica
 * @param placed whether the group's hosts were named, so that it moves only when it is told to
 */
public record GroupInfo(
        int id,
        String name,
        String type,
        List<Integer> hosts,
        boolean moving,
        int preferred,
        @Nullable GroupStatus replica,
        boolean placed) {

    /** Copies the list. */
    public GroupInfo {
        hosts = List.copyOf(hosts);
    }
}
