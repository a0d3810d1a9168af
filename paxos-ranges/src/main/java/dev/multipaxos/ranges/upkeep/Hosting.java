package dev.multipaxos.ranges.upkeep;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.ranges.wire.GroupNames;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The host operations that maintenance needs. Groups are identified by the numbers of {@link GroupNames}. No method
 * blocks.
 */
public interface Hosting {

    /**
     * A range that this host leads.
     *
     * @param range the range number
     * @param chosenUpTo the end of the chosen prefix of its log
     * @param isAwake whether the range was recently active
     */
    record Led(int range, long chosenUpTo, boolean isAwake) {}

    /** {@return the ranges that this host leads, without waking any} */
    List<Led> led();

    /** {@return the ranges among a host's groups that the host leads} */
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
