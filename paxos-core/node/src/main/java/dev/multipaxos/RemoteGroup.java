package dev.multipaxos;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Calls a group from a process that has no replica of it. {@code PaxosClient} implements this interface for a
 * standalone cluster, and {@code HostClient.Group} implements it for a group of a {@link PaxosHost}. A member evaluates
 * each query with {@link StateMachine#query}.
 *
 * @param <C> the type of commands and queries
 * @param <R> the type of results
 */
public interface RemoteGroup<C, R extends @Nullable Object> extends GroupHandle<C, R> {

    /**
     * Runs a query with the {@linkplain #defaultDeadline default timeout}.
     *
     * @param consistency the required consistency
     * @return the query's result; see {@link #read(Freshness, Object, Duration)}
     */
    default CompletableFuture<R> read(Consistency consistency, C query) {
        return read(consistency, query, defaultDeadline());
    }

    /**
     * Runs a query with the given consistency.
     *
     * @param consistency the required consistency
     * @param deadline the timeout of the call
     * @return the query's result; see {@link #read(Freshness, Object, Duration)}
     */
    default CompletableFuture<R> read(Consistency consistency, C query, Duration deadline) {
        return read(Freshness.of(consistency), query, deadline);
    }

    /**
     * Runs a query with the {@linkplain #defaultDeadline default timeout}.
     *
     * @param freshness the required freshness
     * @return the query's result; see {@link #read(Freshness, Object, Duration)}
     */
    default CompletableFuture<R> read(Freshness freshness, C query) {
        return read(freshness, query, defaultDeadline());
    }

    /**
     * Runs a query, which does not go through the log. A read that needs no leader goes to the nearest replica, which
     * is the one that responds first. If that replica lags, the client tries another one. A {@link Consistency#LOCAL}
     * read without a {@link Bookmark} or a maximum age is the exception: it goes to the leader, or to any replica if
     * there is no leader.
     *
     * <p>{@link Consistency#LINEARIZABLE} and {@link Consistency#LEASE} reads go to the leader. {@link
     * Consistency#QUORUM} reads, and reads with only a bookmark or a maximum age, go to the nearest replica. If such a
     * read gets no response within the client's {@code retryInterval}, the client tries the next replica. A replica
     * that has failed is passed over for 10 s, unless all others have failed too.
     *
     * <p>The client resends a read after a leader change, a timeout, a lost connection or a crash, until the deadline.
     * There are two exceptions. A read stays with a member that still reports it as running, even if the client's other
     * calls move to a new leader. A read that stops a member by throwing a {@link StoreFailedException} fails with
     * {@link PaxosException.QueryFailed}.
     *
     * @param freshness the required freshness
     * @param query the query, which may run more than once
     * @param deadline the timeout of the call
     * @return the query's result. The future fails with {@link PaxosException.QueryFailed} if the state machine or the
     *     authorizer rejects the query. It may also fail with {@link PaxosException.Overloaded}, {@link
     *     PaxosException.Unavailable}, {@link PaxosException.NodeStopped} or {@link PaxosException.NotHere}
     * @throws IllegalArgumentException if the encoded query is larger than the client's {@code valueBytes}, or the
     *     deadline is not positive
     */
    CompletableFuture<R> read(Freshness freshness, C query, Duration deadline);

    /**
     * Delivers the result of a query to a listener, and delivers the new result whenever it changes. The latest result
     * is always delivered, even across lost connections, restarts and moves of the group. Intermediate results may be
     * skipped, and no result is older than the previous one. If a member cannot confirm that its state is up to date,
     * the client switches to another member within a few seconds.
     *
     * <p>The member runs the query again after commands that may affect the result ({@link StateMachine#topic}). A
     * watch does not count as a call. A client can have as many watches as pending calls ({@code inFlight}), and a
     * further one ends at once with {@link PaxosException.Overloaded}.
     *
     * <p>The nearest member evaluates the query. The client also switches if that member's state machine is 2 s behind
     * another member's. A watch gets no result while its query blocks the member's apply thread. A member accepts up to
     * {@link Limits#pendingCalls} watches, in addition to commands and reads.
     *
     * @param listener receives the results on the threads that complete this client's futures. If the listener throws,
     *     the exception is logged and the listener still receives the next result. A failed query is also logged, and
     *     is retried with increasing backoff
     * @return the watch. The watch {@linkplain Watch#ended ends} when it is closed, when the client is closed, or when
     *     its group does not exist. If the group is removed and another is created with the same name, the watch does
     *     not continue with the new group
     * @throws IllegalArgumentException if the encoded query is larger than the client's {@code valueBytes}
     */
    Watch watch(C query, Consumer<? super R> listener);
}
