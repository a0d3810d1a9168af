package dev.multipaxos.operator;

import dev.multipaxos.NodeStatus;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The members of a cluster and their state, as {@link Operator#survey} found them. The membership is the newest one
 * that any responding node knows.
 *
 * @param members the members, ascending by id
 * @param leader the id of the leader; 0 if no responding member knows one
 * @param settled whether the last membership change is complete
 */
public record ClusterSurvey(List<Entry> members, int leader, boolean settled) {

    /** Copies the list. */
    public ClusterSurvey {
        members = List.copyOf(members);
    }

    /**
     * One member.
     *
     * @param id its node id
     * @param address the address that the other members use for it; empty if they know none
     * @param reachedAt the address at which it responded, which differs behind a tunnel; else the same as {@code
     *     address}
     * @param isWitness whether it is known to have no state machine
     * @param status its status; null if it sent none
     * @param failure why there is no status; else empty
     */
    public record Entry(
            int id,
            String address,
            String reachedAt,
            boolean isWitness,
            @Nullable NodeStatus status,
            String failure) {

        /** Lower is better. A ready follower comes first, so that the leader is spared the work. */
        private int rank() {
            if (status == null) {
                return 4;
            } else if (status.health().isReady()) {
                return status.isLeader() ? 1 : 0;
            }
            return status.leader() == 0 ? 3 : 2;
        }

        long executedSlot() {
            return status == null ? 0 : status.log().executedSlot();
        }
    }

    /**
     * {@return the members that sent a status, the healthiest first: ready followers, a ready leader, members that are
     * not ready, and last those that know no leader}
     */
    public List<Entry> responding() {
        return members.stream()
                .filter(member -> member.status() != null)
                .sorted(Comparator.comparingInt(Entry::rank).thenComparingLong(member -> -member.executedSlot()))
                .toList();
    }
}
