package dev.multipaxos.operator;

import dev.multipaxos.NodeStatus;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The members of a cluster and their state, as {@link Operator#survey} found them. If the responding nodes report
 * different memberships, the newest membership is used.
 *
 * @param members the members, ascending by id
 * @param leader the id of the leader; 0 if no responding member knows a leader
 * @param settled whether the last membership change is complete
 */
public record ClusterSurvey(List<Entry> members, int leader, boolean settled) {

    /** Copies the list. */
    public ClusterSurvey {
        members = List.copyOf(members);
    }

    /**
     * The result for one member.
     *
     * @param id the node id
     * @param address the address that the other members use for this member; empty if they know no address
     * @param reachedAt the address at which the member responded. It equals {@code address} unless the member was
     *     reached by another route, such as a tunnel
     * @param isWitness whether the member is known to have no state machine
     * @param status the member's status; null if it sent none
     * @param failure the reason why there is no status; empty if there is a status
     */
    public record Entry(
            int id,
            String address,
            String reachedAt,
            boolean isWitness,
            @Nullable NodeStatus status,
            String failure) {

        /**
         * Returns the member's rank as a source of data; a lower rank is better. A ready follower comes first, to keep
         * load off the leader.
         */
        private int rank() {
            if (status == null) {
                return 4;
            } else if (status.health().isReady()) {
                return status.isLeader() ? 1 : 0;
            }
            return status.leader() == 0 ? 3 : 2;
        }

        private long executedSlot() {
            return status == null ? 0 : status.log().executedSlot();
        }
    }

    /**
     * {@return the members that sent a status, healthiest first} The order is: ready followers, a ready leader, members
     * that are not ready, and members that know no leader.
     */
    public List<Entry> responding() {
        return members.stream()
                .filter(member -> member.status() != null)
                .sorted(Comparator.comparingInt(Entry::rank).thenComparingLong(member -> -member.executedSlot()))
                .toList();
    }
}
