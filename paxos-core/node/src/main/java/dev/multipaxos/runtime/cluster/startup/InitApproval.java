package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.wire.client.ClientMessage.Init;
import dev.multipaxos.wire.client.ClientMessage.InitState;
import java.util.List;

/**
 * Passes an operator's approval of a bootstrap to the next round of the discovery, and to no later one. An approval
 * names the current runs of the empty nodes, none of which has ever had data. It is therefore void once one of them
 * has restarted, however long the request was delayed (decision 116). Thread-safe.
 */
final class InitApproval {
    private List<Long> offered = List.of(); // guarded by this
    private List<Long> approved = List.of(); // guarded by this
    private boolean clusterExists; // guarded by this
    private volatile boolean mayFollow;

    /**
     * Publishes the result of a round.
     *
     * @param runs the runs of the empty nodes, if a bootstrap needs nothing but an approval; otherwise empty
     */
    synchronized void offer(List<Long> runs, boolean hasFoundVoter) {
        offered = runs;
        clusterExists = hasFoundVoter;
    }

    /** Handles the request of a caller that may operate this node. */
    synchronized InitState respond(Init request, String reason) {
        if (!offered.isEmpty() && offered.equals(request.runs())) {
            approved = offered;
        }
        return new InitState(offered, clusterExists, reason);
    }

    /** Approves the offer, for a node that needs no operator. */
    synchronized void approveOffer() {
        approved = offered;
    }

    /** Records that another node has got an approval that names this node's run. */
    void allowFollowing() {
        mayFollow = true;
    }

    /** {@return whether this node may take part in a bootstrap that another node has begun} */
    boolean mayFollow() {
        return mayFollow;
    }

    synchronized boolean isPending() {
        return !approved.isEmpty();
    }

    /** {@return the runs that were approved since the last call; empty if there are none} */
    synchronized List<Long> take() {
        List<Long> runs = approved;
        approved = List.of();
        return runs;
    }
}
