package dev.multipaxos.service;

import dev.multipaxos.Consistency;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The operations of a node that a {@link RequestService} uses. Any thread may call them, and none of them blocks.
 *
 * @param <C> the type of requests
 * @param <R> the type of responses
 */
public interface ServiceLink<C, R extends @Nullable Object> {

    /**
     * Sends a request to the service on the leader, which may be this node. The request waits while no leader is known.
     * It is sent again after a leader change, a lost connection, a redirect, or a second without a response.
     *
     * @return the response. The future fails with a {@link dev.multipaxos.PaxosException} at the deadline, or if the
     *     node stops or is overloaded. Stages that are chained to it must not block
     */
    CompletableFuture<R> callLeader(C request, Duration deadline);

    /** {@return whether this node is the leader, as far as it knows} This is one volatile read. */
    boolean isLeader();

    /**
     * {@return a number that identifies the ballot with which this node leads; 0 if it does not lead} State that
     * belongs to one term must be compared with this number, because the leadership can leave and return between two
     * calls of {@link #isLeader}. This is one volatile read. The default serves a test double that leads only once.
     */
    default long term() {
        return isLeader() ? 1 : 0;
    }

    /**
     * Returns whether a read may begin on the calling thread, and if so counts it in the metrics. That needs a running
     * node, and either a local read or a cluster of one member.
     *
     * @param isCommitted tells whether other threads can see the effects of all commands that have been applied
     */
    default boolean tryReadAtOnce(Consistency consistency, BooleanSupplier isCommitted) {
        return false;
    }

    /** {@return whether the applied log records that every member supports feature level 8} */
    boolean isEnabled();

    /** {@return the size of the largest command that the cluster accepts now, in bytes} */
    int commandBytesMax();

    /** {@return the default deadline of this node's calls, {@link dev.multipaxos.Timing#callDeadline}} */
    Duration callDeadline();

    /** {@return what this node knows about the free space on the members' disks} This is one volatile read. */
    default ClusterDisks disks() {
        return ClusterDisks.UNKNOWN;
    }

    /** {@return whether this node has stopped following the log, because its disk is full} */
    default boolean isOutOfSpace() {
        return false;
    }
}
