package dev.multipaxos;

import java.util.List;
import java.util.stream.Collectors;

/**
 * Whether a node does its work, and if not, why, and what to do: {@link NodeStatus#health}. For probes, pages and
 * alerts; its text is one line for people, whose words may change.
 *
 * <p>A readiness probe asks {@link #isReady}. A liveness probe asks {@link #isLive}, which never depends on other
 * members: restarting one because others are away would only make it worse.
 */
public final class NodeHealth {

    /** What is wrong. Later versions may know more. */
    public enum Reason {
        /** The node was closed, or has stopped by itself: {@link NodeStatus#failure}. */
        STOPPED(true),
        /** The first start of a cluster waits for other members: {@link NodeStatus.Members#awaitedFounders}. */
        AWAITS_FOUNDERS(true),
        /** No member is known to lead. */
        NO_LEADER(true),
        /** The disk takes no commands until there is room again. */
        DISK_FULL(true),
        /** A write to the disk does not come back. */
        DISK_HANGS(true),
        /** The state machine, or a callback that holds up its thread, does not come back. */
        STATE_MACHINE_HANGS(true),
        /** The node has lost a part of its log or its snapshot, and gets that from others. */
        REBUILDING(true),
        /** The node lacks much of what others have. */
        LAGS(true),
        /** The disk has little room left. */
        DISK_LOW(false),
        /** Nearly as many calls wait as may, or they take nearly as much memory. */
        BUSY(false),
        /** A certificate expires within 30 days, and is in the last fifth of its validity period. */
        CERTIFICATE_EXPIRING(false),
        /** A certificate has expired or is not valid yet. Existing connections continue, but new ones fail. */
        CERTIFICATE_INVALID(false),
        /** The certificate files cannot be loaded. The node uses the ones that it loaded earlier. */
        CERTIFICATE_UNREADABLE(false),
        /** A key that the storage needs is no longer supplied. The node uses its copy in memory. */
        KEY_MISSING(false),
        /** The storage has a key, but some of its files are still in clear text. */
        UNENCRYPTED_FILES(false),
        /** Some files of the storage still need a key other than the current one. */
        OLD_KEY_IN_USE(false);

        private final boolean keepsFromWork;

        Reason(boolean keepsFromWork) {
            this.keepsFromWork = keepsFromWork;
        }

        /** {@return whether a node does not serve its callers meanwhile; else it is a warning} */
        public boolean keepsFromWork() {
            return keepsFromWork;
        }

        /** {@return whether it concerns certificates or keys, so that {@link SecurityStatus#problems} reports it} */
        public boolean isAboutSecurity() {
            return preventsRestart()
                    || this == CERTIFICATE_EXPIRING
                    || this == UNENCRYPTED_FILES
                    || this == OLD_KEY_IN_USE;
        }

        /** {@return whether the node, if it were restarted now, would fail to start or to connect to the others} */
        public boolean preventsRestart() {
            return this == CERTIFICATE_INVALID || this == CERTIFICATE_UNREADABLE || this == KEY_MISSING;
        }
    }

    /** One thing that is wrong. */
    public static final class Problem {
        private final Reason reason;
        private final String what;
        private final String advice;

        Problem(Reason reason, String what, String advice) {
            this.reason = reason;
            this.what = what;
            this.advice = advice;
        }

        /** {@return of which kind it is, for programs} */
        public Reason reason() {
            return reason;
        }

        /** {@return what is wrong, for people, such as {@code it knows no leader, and cannot reach nodes [2, 3]}} */
        public String what() {
            return what;
        }

        /** {@return what to do about it, for people} */
        public String advice() {
            return advice;
        }

        /** {@return {@link #reason}, as a JavaBeans property for libraries such as Jackson} */
        public Reason getReason() {
            return reason;
        }

        /** {@return {@link #what}, as a JavaBeans property} */
        public String getWhat() {
            return what;
        }

        /** {@return {@link #advice}, as a JavaBeans property} */
        public String getAdvice() {
            return advice;
        }

        @Override
        public String toString() {
            return what + ". " + advice;
        }
    }

    private final List<Problem> problems;

    NodeHealth(List<Problem> problems) {
        this.problems = List.copyOf(problems);
    }

    /** {@return whether the node runs; one that does not never starts again by itself} */
    public boolean isLive() {
        return !has(Reason.STOPPED);
    }

    /** {@return whether commands and linearizable reads are served here, as far as the node knows} */
    public boolean isReady() {
        return problems.stream().noneMatch(problem -> problem.reason().keepsFromWork());
    }

    /**
     * Tells whether something certain is wrong.
     *
     * @param reason what
     * @return whether it is
     */
    public boolean has(Reason reason) {
        return problems.stream().anyMatch(problem -> problem.reason() == reason);
    }

    /** {@return all that is wrong, what keeps the node from its work first; empty if nothing is} */
    public List<Problem> problems() {
        return problems;
    }

    /** {@return {@link #problems}, as a JavaBeans property for libraries such as Jackson} */
    public List<Problem> getProblems() {
        return problems;
    }

    @Override
    public String toString() {
        return (isReady() ? "ready" : "not ready")
                + problems.stream().map(problem -> "; " + problem).collect(Collectors.joining());
    }
}
