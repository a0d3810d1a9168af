package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.core.Register;
import java.util.List;
import java.util.function.IntPredicate;

/** What the replacement of a host must know about the groups that the hosts run. Called on the event loop. */
public interface HostedReplicas {
    /** The instance for a cluster of nodes, which has no other groups. */
    HostedReplicas NONE = new HostedReplicas() {};

    /** {@return why some groups cannot do without an unreachable host; empty if all of them can} */
    default String whyNeeded(int host, IntPredicate isReachable) {
        return "";
    }

    /**
     * Records which host inherits the placed groups of a host that it is about to replace.
     *
     * @return false if the record is not complete yet, so that the replacement must wait
     */
    default boolean recordSuccessor(int host, int successor) {
        return true;
    }

    /** {@return whether the list of hosts has the entry of a host, which the host adds after it has become a member} */
    default boolean isAnnounced(int host) {
        return true;
    }

    /** {@return the hosts that are no longer members, but whose groups do not all have new replicas yet} */
    default List<Integer> beingReplaced(Register register) {
        return List.of();
    }
}
