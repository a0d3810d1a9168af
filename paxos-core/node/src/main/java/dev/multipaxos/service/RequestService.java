package dev.multipaxos.service;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that responds to queries asynchronously, and that can send requests from any member to the state
 * machine on the leader. This needs feature level 8 (see {@code docs/internals/wire.md}). A node with such a state
 * machine raises the cluster to that level once every member supports it.
 *
 * @param <C> the type of commands and requests
 * @param <R> the type of results and responses
 */
public interface RequestService<C, R extends @Nullable Object> {

    /**
     * Delivers the response to one request. Any thread may call its methods; only the first response counts.
     *
     * @param <R> the type of the response
     */
    interface Responder<R extends @Nullable Object> {
        /** Sends the response, which must fit into one frame. */
        void respond(R response);

        /** Tells the caller to send the request to the leader. */
        void redirect();

        /**
         * {@return why the caller may not propose commands; null if it may} The node's {@code Authorizer} decides this.
         */
        @Nullable
        String writeRefusal();

        /**
         * {@return a future that completes when the connection to the caller has closed} All requests of a connection
         * have the same future. Stages that are chained to it must not block.
         */
        CompletableFuture<Void> disconnected();

        /**
         * {@return whether the caller is another member that has stopped responding, although it is still connected}
         * That takes 2 s, limited to between two and eight election timeouts, plus the link's response time. The member
         * may return. This is always false for a client.
         */
        default boolean isCallerSilent() {
            return false;
        }
    }

    /**
     * Receives the link to the node. Called once, before the state machine's database is opened. The link works once
     * the node runs.
     */
    void attach(ServiceLink<C, R> link);

    /**
     * Handles a client's query, or a request that another member has sent with {@link ServiceLink#callLeader}. Runs on
     * the apply thread between two slots, after the wait that the query's consistency requires, and must not block. A
     * request may arrive more than once, and at any member. The response is not checked against the leader's lease.
     *
     * @return false to pass a client's query to {@code StateMachine.query} instead; the responder is then not used
     */
    boolean serve(C request, Responder<R> responder);
}
