package dev.multipaxos;

import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The failure of a request or of a node's startup. Each subclass states what is known about the outcome. Most
 * importantly, {@link #mayHaveBeenApplied} reports whether the command may have taken effect or still can. Futures
 * complete exceptionally with these exceptions, and {@code join()} wraps them in a {@link
 * java.util.concurrent.CompletionException}.
 */
public abstract sealed class PaxosException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private PaxosException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /**
     * {@return whether the command may have been applied, or may be applied later} If false, the command was not
     * applied and never will be, so it is safe to retry. If true, a retry may apply it twice.
     */
    public abstract boolean mayHaveBeenApplied();

    /**
     * The call was refused because a queue is full, or because more commands arrive than the cluster can serve before
     * their deadlines. The command did not enter the log. Back off, then retry.
     */
    public static final class Overloaded extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Creates an exception for a full queue.
         *
         * @param message describes the queue and its limits
         */
        public Overloaded(String message) {
            super(message, null);
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }

    /**
     * This node's disk is nearly full, so the command was rejected immediately and never sent. Propose the command on
     * another member, and free up disk space on this node. This node automatically accepts commands again once it has
     * enough space. A remote client gets this exception if no member could accept the command before the deadline. If
     * the cluster has only one member, the client gets the exception immediately. The message states where space is
     * needed.
     */
    public static final class DiskFull extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Creates an exception for a full disk.
         *
         * @param message identifies the node and states its remaining disk space
         */
        public DiskFull(String message) {
            super(message, null);
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }

    /**
     * The command was rejected for one of three reasons: a member cannot decode it, it is too large, or too many
     * earlier commands of the same client session were still pending. In the last case, the command reached the log but
     * was skipped. The message gives the reason. A retry helps only in the last case.
     *
     * <p>This exception is also used when an {@link AdmittingStateMachine} refuses a command, and when a command is
     * proposed through a {@link LeaderTerm} that has ended.
     */
    public static final class NotExecuted extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Creates an exception for a rejected command.
         *
         * @param message the reason for the rejection
         */
        public NotExecuted(String message) {
            super(message, null);
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }

    /**
     * The deadline passed after the command was submitted to the log. The command may have been applied, may be applied
     * later, or may never be applied. If a read shows the command's effect, the command was applied. A read that does
     * not show the effect proves nothing, because the command may still be applied later. A retry by the application
     * could apply the command twice, so make such commands idempotent before you retry them.
     *
     * <p>This exception is also used when the command was applied but its result cannot be returned. In that case, the
     * message states that the command was applied and explains why the result is missing.
     */
    public static final class OutcomeUnknown extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Creates an exception for an unknown outcome.
         *
         * @param message describes what the caller waited for, and for how long
         */
        public OutcomeUnknown(String message) {
            super(message, null);
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return true;
        }
    }

    /** The command's session has expired. Later requests open a new session automatically. */
    public static final class SessionExpired extends PaxosException {
        private static final long serialVersionUID = 1;
        private final boolean mayHaveBeenApplied;

        /**
         * Creates an exception for an expired session.
         *
         * @param message identifies the session
         * @param mayHaveBeenApplied whether the command may have been applied. It is false only if the command was
         *     submitted exactly once, because otherwise an earlier attempt may have been applied
         */
        public SessionExpired(String message, boolean mayHaveBeenApplied) {
            super(message, null);
            this.mayHaveBeenApplied = mayHaveBeenApplied;
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return mayHaveBeenApplied;
        }
    }

    /**
     * The deadline passed before the command could be sent or the read could run. Either no leader was known, or the
     * leader did not respond. Retry the request. {@link PaxosNode#status} shows which members this node can reach.
     */
    public static final class Unavailable extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Creates an exception for a request that no member served.
         *
         * @param message describes what was unavailable
         */
        public Unavailable(String message) {
            super(message, null);
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }

    /** The state machine rejected a client's query or failed to execute it. The message comes from the member. */
    public static final class QueryFailed extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Creates an exception for a failed query.
         *
         * @param message the member's error message
         */
        public QueryFailed(String message) {
            super(message, null);
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }

    /**
     * The node was closed or has stopped permanently. If the node stopped because of an error, {@link #getCause}
     * returns that error. If the state machine or a codec threw, the message names only the class of that exception,
     * which is in the chain of causes. Use another member.
     */
    public static final class NodeStopped extends PaxosException {
        private static final long serialVersionUID = 1;
        private final boolean mayHaveBeenApplied;

        /**
         * Creates an exception for a node that is no longer running.
         *
         * @param message describes what happened and what to do
         * @param cause the error that stopped the node, or null if the node was closed
         * @param mayHaveBeenApplied whether the command had been submitted to the log
         */
        public NodeStopped(String message, @Nullable Throwable cause, boolean mayHaveBeenApplied) {
            super(message, cause);
            this.mayHaveBeenApplied = mayHaveBeenApplied;
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return mayHaveBeenApplied;
        }
    }

    /**
     * A snapshot could not be taken. The node keeps running and has lost no data. The cause shows whether the disk or
     * the state machine failed.
     */
    public static final class SnapshotFailed extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Creates an exception for a failed snapshot.
         *
         * @param message identifies the snapshot and gives the reason for the failure
         * @param cause the exception from the disk or the state machine
         */
        public SnapshotFailed(String message, Throwable cause) {
            super(message, cause);
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }

    /**
     * The node must not participate in the cluster with its current storage (its data directory); see {@link #reason}.
     * After the node has stopped for this reason, {@link NodeStatus#failure} returns this exception. Requests then fail
     * with {@link NodeStopped}, which has this exception as its cause. See {@code docs/guide/changing-members.md} for
     * what to do.
     */
    public static final class StorageRefused extends PaxosException {
        private static final long serialVersionUID = 1;

        /** The reason why the storage was refused. */
        public enum Reason {
            /**
             * The data directory is empty, or differs from the directory that the cluster has recorded for this member.
             * The original disk may have been wiped, replaced or moved, or the member may have been started a second
             * time with a different directory. "Memory" in the name of this constant means durable storage, not RAM.
             */
            LOST_MEMORY,
            /**
             * The data directory is out of date. The other members recognize the directory, but know that it once
             * contained more data than it does now. Either the directory was restored from an older copy, or it was
             * copied and the member was started on both copies.
             */
            OLD_COPY,
            /** The storage is intact, but the node was permanently removed from the cluster and is no longer needed. */
            REMOVED,
            /**
             * This node's state machine has reached a different state, or produced different results, than a majority
             * of the members. Either the computer has faulty memory or the state machine is not deterministic. The
             * stored data may also be wrong.
             */
            DIFFERENT_STATE
        }

        private final Reason reason;

        /**
         * Creates an exception for a data directory that was permanently refused.
         *
         * @param reason the reason for the refusal
         * @param message describes what was observed and what to do
         */
        public StorageRefused(Reason reason, String message) {
            super(message, null);
            this.reason = reason;
        }

        /** {@return the reason why the storage was refused} */
        public Reason reason() {
            return reason;
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }

    /**
     * A node could not start because its storage or its address is unavailable. Nothing is left running, and all
     * resources were released.
     */
    public static final class StartFailed extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Creates an exception for a failed startup.
         *
         * @param message describes the problem and what to do
         * @param cause the underlying exception
         */
        public StartFailed(String message, Throwable cause) {
            super(message, cause);
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }

    /** The node's configuration is invalid. The exception lists all problems together. */
    public static final class InvalidConfiguration extends PaxosException {
        private static final long serialVersionUID = 1;
        private final String[] problems;

        /**
         * Creates an exception for an invalid configuration.
         *
         * @param problems one sentence per problem; must not be empty
         */
        public InvalidConfiguration(List<String> problems) {
            super(problems.size() == 1 ? problems.get(0) : String.join("; ", problems), null);
            this.problems = problems.toArray(String[]::new);
        }

        /** {@return all problems, one sentence each} */
        public List<String> problems() {
            return List.of(problems);
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }

    /**
     * The group does not run on this {@link PaxosHost}, or no group of that name and type exists. The request was not
     * executed.
     */
    public static final class NotHere extends PaxosException {
        private static final long serialVersionUID = 1;

        private final int[] hosts;

        /**
         * Creates an exception for a group that was not found on this host.
         *
         * @param message identifies the group and states where it runs
         * @param hosts the hosts that run the group
         */
        public NotHere(String message, List<Integer> hosts) {
            super(message, null);
            this.hosts = hosts.stream().mapToInt(Integer::intValue).toArray();
        }

        /** {@return the ids of the group's hosts, in ascending order, or an empty list if the group does not exist} */
        public List<Integer> hosts() {
            return IntStream.of(hosts).boxed().toList();
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }
}
