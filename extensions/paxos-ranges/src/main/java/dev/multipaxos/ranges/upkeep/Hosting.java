package dev.multipaxos.ranges.upkeep;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.ranges.wire.GroupNames;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The operations on a host that range maintenance needs. Groups are identified by number, as defined in {@link
 * GroupNames}. No method blocks.
 */
public interface Hosting {

    /**
     * A range that this host leads.
     *
     * @param range the range number
     * @param chosenUpTo the slot up to which the range's log is chosen without gaps
     * @param isAwake whether the range was recently active
     */
    record Led(int range, long chosenUpTo, boolean isAwake) {}

    /** {@return the ranges that this host leads} The call does not wake a quiescent range. */
    List<Led> led();

    /** {@return the ranges that the given host leads, selected from the given groups} */
    static List<Led> led(int host, List<GroupStatus> groups) {
        return groups.stream()
                .filter(group -> group.type().equals(GroupNames.RANGE_TYPE)
                        && group.leader() == host
                        && group.state() != GroupStatus.State.STOPPED)
                .map(group -> new Led(
                        GroupNames.range(group.name()), group.chosenUpTo(), group.state() == GroupStatus.State.AWAKE))
                .toList();
    }

    /** Creates a group unless it exists. */
    CompletableFuture<?> create(int group);

    CompletableFuture<?> remove(int range);
}
