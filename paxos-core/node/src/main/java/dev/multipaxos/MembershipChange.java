package dev.multipaxos;

import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** A handle for a membership change requested through {@link Members}. It is thread-safe and never blocks. */
public interface MembershipChange {

    /** The stage of a change. */
    enum Stage {
        /** The change is waiting for a node to respond, or is blocked for another reason; see {@link Progress#why}. */
        WAITING,
        /** A new node is fetching the data that it lacks. */
        CATCHING_UP,
        /** The change has been proposed for the log, or is already in the log, and can no longer be cancelled. */
        PROPOSED,
        /**
         * The new membership is in effect, but the removed members are still needed, because the new members may not
         * have all earlier slots yet.
         */
        GOVERNS,
        /** The change is complete. The removed members can be shut down and their directories deleted. */
        SETTLED
    }

    /**
     * The progress of a change.
     *
     * @param stage the current stage
     * @param node the node that the change is waiting for, or 0 if there is none
     * @param slots the number of slots that {@code node} still lacks while it catches up
     * @param why a human-readable reason why the change is blocked; may be empty
     */
    record Progress(Stage stage, int node, long slots, String why) {}

    /** {@return the id with which the change can be retried} */
    long id();

    /** {@return the latest progress known to this process} */
    Progress progress();

    /**
     * {@return a future that completes with the members' ids when the change is complete; see {@link Members#change}}
     */
    CompletableFuture<Set<Integer>> future();

    /**
     * Cancels the change, unless it has already been proposed. The future fails with {@link PaxosException.NotExecuted}
     * once the leader confirms the cancellation, or with {@link PaxosException.OutcomeUnknown} if no leader confirms
     * the cancellation within 5 s. The outcome is also unknown if the leader's term, or the connection to the leader,
     * has ended since the change was requested. Cancelling a proposed change has no effect.
     */
    void cancel();
}
