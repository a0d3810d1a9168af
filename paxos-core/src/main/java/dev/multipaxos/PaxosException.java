package dev.multipaxos;

import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * How a call, or the start of a node, can fail. Each kind tells what is <i>true</i>, above all whether the command can still
 * take effect: {@link #mayHaveBeenApplied}. Futures are completed with these; {@code join()} wraps them into a {@link
 * java.util.concurrent.CompletionException}.
 */
public abstract sealed class PaxosException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private PaxosException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /**
     * {@return whether the command may have been executed, or may still be: false is definite, and the command may be proposed
     * again without risk; true means that to propose it again may execute it twice}
     */
    public abstract boolean mayHaveBeenApplied();

    /** A queue is full: the command was refused at once and never left. Slow down, then propose again. */
    public static final class Overloaded extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Reports a full queue.
         *
         * @param message which one, and its limits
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
     * The disk of this node is nearly full: the command was refused at once and never left. Propose at another member, and free
     * space on this one; it goes on by itself then. A client gets it when its deadline has passed and no member could take the
     * command, or at once if there is but one: the message says where space is needed.
     */
    public static final class DiskFull extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Reports a full disk.
         *
         * @param message whose, and what is left of it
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
     * The command was refused: a member cannot decode it, it is too large, or the log made it void, as too many earlier ones of its session
     * were open. The message says which. Only in the last case does it help to propose it again.
     */
    public static final class NotExecuted extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Reports a void command.
         *
         * @param message why it is void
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
     * The deadline passed after the command had left for the log: it was executed, or will be, or never will. A read that shows its effect
     * settles that; one that does not settles nothing. So make commands harmless when executed twice, and propose them again. Or the
     * command was executed, and its answer cannot be told: then the message says so, and why.
     */
    public static final class OutcomeUnknown extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Reports a lost outcome.
         *
         * @param message what was waited for, and how long
         */
        public OutcomeUnknown(String message) {
            super(message, null);
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return true;
        }
    }

    /** The session in which the command was numbered has expired; later calls get a new one by themselves. */
    public static final class SessionExpired extends PaxosException {
        private static final long serialVersionUID = 1;
        private final boolean mayHaveBeenApplied;

        /**
         * Reports an expired session.
         *
         * @param message which one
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
     * The deadline passed, and a command never left, or a read did not run: no leader was known, or none answered. Try again;
     * {@link PaxosNode#status} tells whom this node can reach.
     */
    public static final class Unavailable extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Reports that nobody served the call.
         *
         * @param message what was missing
         */
        public Unavailable(String message) {
            super(message, null);
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }

    /** The query of a client was refused by the state machine, or it failed there; the message is the member's. */
    public static final class QueryFailed extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Reports a failed query.
         *
         * @param message what the member says
         */
        public QueryFailed(String message) {
            super(message, null);
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }

    /** The node was closed or has stopped for good: {@link #getCause} says why, if it was not closed. Use another member. */
    public static final class NodeStopped extends PaxosException {
        private static final long serialVersionUID = 1;
        private final boolean mayHaveBeenApplied;

        /**
         * Reports a node that is not running any more.
         *
         * @param message what happened and what to do
         * @param cause what stopped it; null if it was closed
         * @param mayHaveBeenApplied whether the command had left for the log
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

    /** A snapshot could not be taken. The node goes on, with all that it had; the cause says whether its disk or the state machine failed. */
    public static final class SnapshotFailed extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Reports a failed snapshot.
         *
         * @param message which one, and why
         * @param cause what the disk or the state machine threw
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
     * The node must not take part with the storage that it has, as {@link #reason} says: {@link NodeStatus#failure} of a node that
     * stopped over it, and the cause of {@link NodeStopped}. {@code docs/guide/replacing-a-node.md} says what to do.
     */
    public static final class StorageRefused extends PaxosException {
        private static final long serialVersionUID = 1;

        /** What is wrong with the storage. */
        public enum Reason {
            /**
             * It is empty, or another's: the member is known by another storage, whose disk is lost or lies elsewhere, or it was
             * started a second time with another directory.
             */
            LOST_MEMORY,
            /** It is known, but more of it was seen than is there: restored from an older copy, or copied and started twice. */
            OLD_COPY,
            /** Nothing is wrong with it: the node was removed from the cluster, for good, and is not needed any more. */
            REMOVED,
            /**
             * The node's state machine has come to another state, or to other answers, than those of a majority: its memory is faulty,
             * or the state machine is not deterministic. What the storage holds may be wrong, too.
             */
            DIFFERENT_STATE
        }

        private final Reason reason;

        /**
         * Reports a storage that is never let in.
         *
         * @param reason what is wrong with it
         * @param message what was seen, and what to do
         */
        public StorageRefused(Reason reason, String message) {
            super(message, null);
            this.reason = reason;
        }

        /** {@return what is wrong with the storage} */
        public Reason reason() {
            return reason;
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }

    /** A node could not start: its storage or its address cannot be had. Nothing runs, everything was released. */
    public static final class StartFailed extends PaxosException {
        private static final long serialVersionUID = 1;

        /**
         * Reports a failed start.
         *
         * @param message what is wrong and what to do
         * @param cause what said so
         */
        public StartFailed(String message, Throwable cause) {
            super(message, cause);
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }

    /** What a node was told makes no sense; everything that is wrong is said at once. */
    public static final class InvalidConfiguration extends PaxosException {
        private static final long serialVersionUID = 1;
        private final String[] problems;

        /**
         * Reports everything that is wrong.
         *
         * @param problems one sentence each, at least one
         */
        public InvalidConfiguration(List<String> problems) {
            super(problems.size() == 1 ? problems.get(0) : String.join("; ", problems), null);
            this.problems = problems.toArray(String[]::new);
        }

        /** {@return everything that is wrong, one sentence each} */
        public List<String> problems() {
            return List.of(problems);
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }

    /** A group does not run on this {@link PaxosHost}, or there is none of that name and type. Nothing was executed. */
    public static final class NotHere extends PaxosException {
        private static final long serialVersionUID = 1;

        private final int[] hosts;

        /**
         * Reports a group that is elsewhere.
         *
         * @param message which one, and where it is
         * @param hosts where it runs
         */
        public NotHere(String message, List<Integer> hosts) {
            super(message, null);
            this.hosts = hosts.stream().mapToInt(Integer::intValue).toArray();
        }

        /** {@return the hosts where it runs, ascending; none if there is no such group} */
        public List<Integer> hosts() {
            return IntStream.of(hosts).boxed().toList();
        }

        @Override
        public boolean mayHaveBeenApplied() {
            return false;
        }
    }
}
