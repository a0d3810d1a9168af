package dev.multipaxos;

import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The failure of a request or of a node's startup. Each subclass states what is known about the outcome, above all
 * whether the command can still take effect; see {@link #mayHaveBeenApplied}. Futures complete exceptionally with these
 * exceptions, and {@code join()} wraps them in a {@link java.util.concurrent.CompletionException}.
 */
public abstract sealed class PaxosException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private PaxosException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /**
     * {@return whether the command may have been applied, or may still be} If false, the failure is definite and the
     * command is safe to retry. If true, a retry may apply it twice.
     */
    public abstract boolean mayHaveBeenApplied();

    /** A queue is full, so the command was rejected immediately and never sent. Back off, then retry. */
    public static final class Overloaded extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Creates an exception for a full queue.
         *
         * @param message names the queue and its limits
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
     * This node's disk is nearly full, so the command was rejected immediately and never sent. Propose on another
     * member, and free space on this one, which then resumes automatically. A client gets this exception if no member
     * could accept the command before the deadline, or immediately if there is only one member. The message states
     * where space is needed.
     */
    public static final class DiskFull extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Creates an exception for a full disk.
         *
         * @param message names the node and its remaining space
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
     * The command was rejected because a member cannot decode it, because it is too large, or because it was voided in
     * the log when too many earlier commands of its session were pending. The message gives the reason. A retry only
     * helps in the last case.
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
     * later, or may never be. A read that shows its effect proves that it was applied, but any other read is
     * inconclusive. Make commands idempotent and retry them.
     *
     * <p>This exception is also used when the command was applied but its result cannot be returned. The message then
     * states this and gives the reason.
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
         * @param message names the session
         * @param mayHaveBeenApplied false only if the command was submitted exactly once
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
     * The deadline passed before the command was sent or the read ran, because no leader was known or none responded.
     * Retry the request. {@link PaxosNode#status} shows which members this node can reach.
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
     * The node was closed or has stopped permanently. Unless it was closed, {@link #getCause} gives the reason. Use
     * another member.
     */
    public static final class NodeStopped extends PaxosException {
        private static final long serialVersionUID = 1;
        private final boolean mayHaveBeenApplied;

        /**
         * Creates an exception for a node that is no longer running.
         *
         * @param message describes what happened and what to do
         * @param cause the error that stopped the node, or null if it was closed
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
         * @param message names the snapshot and the reason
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
     * The node must not participate in the cluster with its current storage; see {@link #reason}. On a node that
     * stopped for this reason, the exception is the {@link NodeStatus#failure} and the cause of {@link NodeStopped}.
     * See {@code docs/guide/replacing-a-node.md} for what to do.
     */
    public static final class StorageRefused extends PaxosException {
        private static final long serialVersionUID = 1;

        /** The reason why the storage was refused. */
        public enum Reason {
            /**
             * The storage is empty or is not the one that the cluster knows for this member. The original disk was
             * wiped, replaced or is elsewhere, or the member was started a second time with a different directory. The
             * name refers to durable storage, not to RAM.
             */
            LOST_MEMORY,
            /**
             * The storage is stale: the cluster knows it, but has seen more data on it than it holds. It was restored
             * from an older copy, or was copied and started twice.
             */
            OLD_COPY,
            /** The storage is intact, but the node was permanently removed from the cluster and is no longer needed. */
            REMOVED,
            /**
             * The state or the results of the node's state machine diverged from those of a majority. Either the
             * machine has faulty memory or the state machine is not deterministic. The stored data may also be wrong.
             */
            DIFFERENT_STATE
        }

        private final Reason reason;

        /**
         * Creates an exception for a permanently refused storage.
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
         * @param message names the group and its location
         * @param hosts the hosts that run the group
         */
        public NotHere(String message, List<Integer> hosts) {
            super(message, null);
            this.hosts = hosts.stream().mapToInt(Integer::intValue).toArray();
        }

        /** {@return the hosts that run the group in ascending order, or an empty list if the group does not exist} */
        public List<Integer> hosts() {
            return IntStream.of(hosts).boxed().toList();
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }
}
