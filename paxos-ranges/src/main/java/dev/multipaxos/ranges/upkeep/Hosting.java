package dev.multipaxos.ranges.upkeep;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.ranges.wire.GroupNames;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** What upkeep needs of the host that it runs on. Groups go by the numbers of {@link GroupNames}. Nothing waits. */
public interface Hosting {

    /**
     * A range that this host leads.
     *
     * @param range its number
     * @param chosenUpTo how far its log has come
     * @param isAwake whether it has had something to do a moment ago
     */
    record Led(int range, long chosenUpTo, boolean isAwake) {}

    /** {@return the ranges that this host leads; wakes none} */
    List<Led> led();

    /** {@return those of a host's groups that are ranges, and led by it} */
    static List<Led> led(int host, List<GroupStatus> groups) {
        return groups.stream()
                .filter(group -> group.type().equals(GroupNames.RANGE_TYPE)
                        && group.leader() == host
                        && group.state() != GroupStatus.State.STOPPED)
                .map(group -> new Led(
                        GroupNames.range(group.name()), group.chosenUpTo(), group.state() == GroupStatus.State.AWAKE))
                .toList();
    }

    /** Creates a group, unless it is there. */
    CompletableFuture<?> create(int group);

    CompletableFuture<?> remove(int range);
}
