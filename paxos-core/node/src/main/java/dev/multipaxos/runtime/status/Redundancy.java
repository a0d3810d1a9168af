package dev.multipaxos.runtime.status;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.runtime.cluster.membership.FaultTolerance;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Applies the quorums of one replicated log to the connections that its members report. A member that has sent no
 * status is assumed to have a state machine, and to be connected unless the other side denies it. Both the
 * verdict and the check whether a member may stop use this class.
 *
 * @param zones the zone of each member; empty if quorums count members
 * @param quorum the larger of the two quorum sizes; 0 for a majority
 * @param statuses the statuses of the members that have sent one, by id
 */
public record Redundancy(
        List<Integer> members, Map<Integer, String> zones, int quorum, Map<Integer, NodeStatus> statuses) {

    /** If some links are broken, every combination of failures is tried, which is feasible for this many members. */
    private static final int SEARCHED_MEMBERS_MAX = 10;

    /**
     * {@return the redundancy under a reported membership} It needs the quorums of both phases, because an election
     * follows if the leader stops or fails.
     */
    public static Redundancy of(NodeStatus.Members membership, Map<Integer, NodeStatus> statuses) {
        int quorum = Math.max(membership.phase1(), membership.phase2());
        return new Redundancy(membership.members(), membership.zones(), quorum, statuses);
    }

    /** {@return the redundancy of a group that has majority quorums} */
    public static Redundancy ofMajority(List<Integer> members, Map<Integer, NodeStatus> statuses) {
        return new Redundancy(members, Map.of(), 0, statuses);
    }

    /**
     * {@return the most recent report of a membership with the given members} Reports without quorums come last.
     */
    public static Optional<NodeStatus.Members> membership(Collection<NodeStatus> statuses, List<Integer> members) {
        return statuses.stream()
                .filter(status -> status.membership().members().equals(members))
                .max(Comparator.comparing(
                                (NodeStatus status) -> status.membership().phase1() > 0)
                        .thenComparingLong(status -> status.log().executedSlot()))
                .map(NodeStatus::membership);
    }

    /**
     * {@return why the other working members could not elect a leader and choose values if one member stopped; null if
     * they could}
     */
    public @Nullable String whyNeeded(int member, List<Integer> working) {
        List<Integer> remaining = without(member, working);
        if (margin(remaining, quorum).machines() < 0) {
            return "the remaining members would not form a quorum";
        } else if (remaining.stream().noneMatch(this::canLead)) {
            return "only witnesses would remain";
        }
        return serves(remaining) ? null : "no remaining member that can lead is connected to a quorum";
    }

    private boolean serves(List<Integer> working) {
        return working.stream().anyMatch(member -> canLead(member) && reaches(member, working, quorum));
    }

    private static List<Integer> without(int member, List<Integer> working) {
        return working.stream().filter(other -> other != member).toList();
    }

    /**
     * Computes the tolerance.
     *
     * @param certain the members that are known to work
     * @param possible the members that are not known to have failed
     */
    Tolerance tolerance(List<Integer> certain, List<Integer> possible) {
        if (possible.size() > SEARCHED_MEMBERS_MAX) {
            return new Tolerance(spareMembers(fullyLinked(certain)), spareMembers(possible));
        }
        Map<List<Integer>, Integer> known = new HashMap<>();
        return new Tolerance(search(certain, known), search(possible, known));
    }

    private int search(List<Integer> working, Map<List<Integer>, Integer> known) {
        if (isMesh(working)) {
            return spareMembers(working);
        } else if (!serves(working)) {
            return -1;
        }
        Integer spare = known.get(working);
        if (spare == null) {
            spare = working.size();
            for (int failed : working) {
                spare = Math.min(spare, 1 + search(without(failed, working), known));
            }
            known.put(working, spare);
        }
        return spare;
    }

    /** {@return how many of the working members may fail, if they are all connected} One must be able to lead. */
    private int spareMembers(List<Integer> working) {
        int candidates = (int) working.stream().filter(this::canLead).count();
        return Math.min(margin(working, quorum).machines(), candidates - 1);
    }

    /** {@return how many whole zones may fail, if the working members are all connected} */
    int spareZones(List<Integer> working) {
        int withCandidates = (int) working.stream()
                .filter(this::canLead)
                .map(zones::get)
                .distinct()
                .count();
        return Math.min(margin(working, quorum).zones(), withCandidates - 1);
    }

    private FaultTolerance margin(List<Integer> working, int size) {
        return FaultTolerance.of(
                members, member -> zones.getOrDefault(member, ""), size, member -> !working.contains(member));
    }

    /** {@return whether a member is connected to a quorum of the given size among the voters} */
    boolean reaches(int member, List<Integer> voters, int size) {
        List<Integer> reached =
                voters.stream().filter(voter -> areLinked(member, voter)).toList();
        return margin(reached, size).machines() >= 0;
    }

    boolean canLead(int member) {
        NodeStatus status = statuses.get(member);
        return status == null || !status.membership().isWitness();
    }

    boolean isMesh(List<Integer> some) {
        return fullyLinked(some).size() == some.size();
    }

    /** {@return those of the given members that are connected to all the others} */
    List<Integer> fullyLinked(List<Integer> some) {
        return some.stream()
                .filter(one -> some.stream().allMatch(other -> areLinked(one, other)))
                .toList();
    }

    boolean areLinked(int one, int other) {
        return one == other || (mayReach(one, other) && mayReach(other, one));
    }

    private boolean mayReach(int from, int to) {
        NodeStatus status = statuses.get(from);
        return status == null || status.peers().connected().contains(to);
    }
}
