package dev.multipaxos;

import dev.multipaxos.runtime.status.HostStopSafetyRule;
import dev.multipaxos.runtime.status.StopSafetyRule;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The result of checking whether a member can be stopped and restarted while the cluster keeps serving. The check takes
 * into account members that are already down.
 *
 * <p>Stopping a member is safe if four conditions hold. First, the remaining available members can both elect a leader
 * and choose values, given the current membership, zones and quorum sizes. Second, at least one of those members has a
 * state machine and is connected to such a quorum. Third, no membership change is in progress. Fourth, no known problem
 * would prevent the stopped member from restarting: it has its files, its keys and certificate files are usable, and no
 * member has an invalid certificate. A member is available if it responds, is {@linkplain NodeHealth#isReady ready}, is
 * less than 2 s and at most 10,000 slots behind the others, and is not {@linkplain NodeStatus.Log#isOutvoted outvoted}.
 *
 * <p>The result describes one moment and is not a lock. If two operators run the check at the same time, both can see
 * "safe" and each can then stop a different member.
 *
 * @param members the ids of the current members, in ascending order; empty if no member responded
 * @param unavailable the members that do not count towards a quorum, each with the reason
 * @param unsafe the members that must not be stopped, each with the reason
 */
public record StopSafety(List<Integer> members, Map<Integer, String> unavailable, Map<Integer, String> unsafe) {

    /** Copies the collections, and sorts the maps by member id. */
    public StopSafety {
        members = List.copyOf(members);
        unavailable = Collections.unmodifiableMap(new TreeMap<>(unavailable));
        unsafe = Collections.unmodifiableMap(new TreeMap<>(unsafe));
    }

    /**
     * Evaluates statuses that were just collected. The membership and its quorum system are taken from the status of
     * the member that has applied the most slots.
     *
     * @param statuses the status of each member that responded; the other members count as unavailable
     * @return the result
     */
    public static StopSafety of(Collection<NodeStatus> statuses) {
        return StopSafetyRule.evaluate(statuses, NodeStatus::health);
    }

    /**
     * Evaluates statuses that were just collected from hosts. Stopping a host is safe if three conditions hold. First,
     * the catalog (the group that lists all other groups) meets the four conditions in the class description. Second,
     * none of the host's groups is moving. Third, each of the host's groups keeps a majority of healthy replicas. A
     * replica is healthy if it is running, can commit, is not outvoted and is less than 2 s behind. The check is
     * conservative: groups that run on the same set of hosts are evaluated together, and a host counts toward their
     * majority only if its replicas of all these groups are healthy.
     *
     * @param statuses the status of each host that responded; the other hosts count as unavailable
     * @return the result, in which the members are the hosts
     */
    public static StopSafety ofHosts(Collection<HostStatus> statuses) {
        return HostStopSafetyRule.evaluate(statuses);
    }

    /** {@return whether it is safe to stop one member, no matter which} */
    public boolean isSafe() {
        return !members.isEmpty() && unsafe.isEmpty();
    }

    /**
     * Checks whether it is safe to stop a particular member.
     *
     * @param member the member's id
     * @return whether stopping the member is safe; false if no member has this id
     */
    public boolean isSafeToStop(int member) {
        return members.contains(member) && !unsafe.containsKey(member);
    }

    /** {@return the result and its reasons as one human-readable line, whose wording may change} */
    @Override
    public String toString() {
        if (members.isEmpty()) {
            return "not safe to stop a member: no member has reported the membership";
        }
        Map<String, List<Integer>> byReason =
                unsafe.keySet().stream().collect(Collectors.groupingBy(unsafe::get, TreeMap::new, Collectors.toList()));
        String verdict = isSafe()
                ? "safe to stop any one of the members " + members
                : byReason.entrySet().stream()
                        .map(each -> "not safe to stop any of " + each.getValue() + ": " + each.getKey())
                        .collect(Collectors.joining("; "));
        return verdict
                + unavailable.entrySet().stream()
                        .map(each -> "; member " + each.getKey() + " is unavailable: " + each.getValue())
                        .collect(Collectors.joining());
    }
}
