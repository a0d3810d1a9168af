package dev.multipaxos;

import dev.multipaxos.runtime.status.Finding;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The health of a node or a host, as returned by {@link NodeStatus#health} and {@link HostStatus#health}. It lists the
 * problems, each with a cause and advice. The string form is one human-readable line whose wording may change.
 *
 * <p>Use {@link #isReady} for a readiness probe and {@link #isLive} for a liveness probe. Liveness never depends on
 * other members, because restarting a node whose peers are down would make the outage worse.
 *
 * <p>{@link NodeStatus#security} has the details of problems with certificates and keys. A problem of a host's groups
 * counts the affected groups and names the five worst, as does {@link HostStatus#affected}. {@link HostStatus#catalog}
 * describes the storage, load, peers and security of the whole host.
 */
public final class NodeHealth {

    /** The kind of a problem. Later versions may add constants. */
    public enum Reason {
        /** The node was closed, or has stopped with a {@link NodeStatus#failure}. */
        STOPPED(true),
        /**
         * The cluster is bootstrapping, and the node is waiting for other initial members: {@link
         * NodeStatus.Members#awaitedFounders}.
         */
        AWAITS_FOUNDERS(true),
        /**
         * The node knows no leader, or {@linkplain NodeStatus.Log#commitObstacle cannot commit} through its leader: the
         * leader has not responded to it for 2 s, the leader's {@code apply} or {@code admit} has hung for 5 s, the
         * leader has been catching up for 5 s, or too few members can vote. A host has this problem if that applies to
         * the catalog (the group that lists all other groups) and to all other groups.
         */
        NO_LEADER(true),
        /** The disk is full, so the node accepts no commands. */
        DISK_FULL(true),
        /** A write to the disk has stalled. */
        DISK_HANGS(true),
        /**
         * The state machine, or a callback that runs on the state machine's thread, has stalled for 5 s. A slow state
         * machine that keeps finishing commands does not hang. A host has this problem if stalled state machines occupy
         * all the apply threads that it can get, normally 1,024.
         */
        STATE_MACHINE_HANGS(true),
        /**
         * The node has lost its store, its snapshot or a part of its log, and is fetching that data from its peers.
         * Meanwhile, it reports neither {@link #JOINING} nor {@link #LAGS}. On a host, this refers to the catalog.
         */
        REBUILDING(true),
        /** The node is far behind its peers. On a host, this refers to the catalog. */
        LAGS(true),
        /** The disk has little free space. */
        DISK_LOW(false),
        /**
         * The node has rejected requests because of overload in the last 5 s, or its pending requests or their bytes
         * have reached 90 % of their limit.
         */
        BUSY(false),
        /** A certificate expires within 30 days, and is in the last fifth of its validity period. */
        CERTIFICATE_EXPIRING(false),
        /** A certificate has expired or is not valid yet. Existing connections continue, but new ones fail. */
        CERTIFICATE_INVALID(false),
        /** The certificate files cannot be loaded. The node keeps using the certificates that it loaded earlier. */
        CERTIFICATE_UNREADABLE(false),
        /**
         * An encryption key that the stored files need is no longer supplied to the node. The node keeps using the copy
         * of the key that it holds in memory.
         */
        KEY_MISSING(false),
        /** An encryption key is configured, but some files in the data directory are still in clear text. */
        UNENCRYPTED_FILES(false),
        /** Some files in the data directory still need an encryption key other than the current key. */
        OLD_KEY_IN_USE(false),
        /** The host has restarted, and is still opening the groups that its journal contains. */
        GROUPS_OPENING(true),
        /**
         * The host has groups, but each has stopped, has stalled, lags, is rebuilding or has no leader. That includes
         * groups that are still moving to this host.
         */
        NO_GROUP_SERVES(true),
        /** The host knows no leader of the catalog. Groups keep serving, but cannot be created, moved or removed. */
        CATALOG_NO_LEADER(false),
        /** The host cannot reach some of the other hosts. Hosts report this instead of {@link #MEMBERS_UNREACHABLE}. */
        HOSTS_UNREACHABLE(false),
        /** Some groups have stopped on this host because of a failure. */
        GROUPS_STOPPED(false),
        /** For some groups, the host has known no leader for five seconds, or cannot commit through it. */
        GROUPS_LEADERLESS(false),
        /**
         * The state machines of some groups have stalled, or the groups have not opened within a minute. The limit is 5
         * s for a group that is new on this host, if no other group serves.
         */
        GROUPS_HANGING(false),
        /** Some groups on this host are ten seconds or 10,000 slots behind their other replicas. */
        GROUPS_LAGGING(false),
        /** Some groups have fewer reachable replicas than they should have. */
        GROUPS_UNDER_REPLICATED(false),
        /**
         * Some groups have been moving for ten minutes, or for one minute to a host that is unreachable. This also
         * reports a move that cannot be cancelled although its new replica has stopped.
         */
        MOVES_STUCK(false),
        /**
         * For some groups, all hosts that have the data are unreachable. Every host reports these groups, even if it
         * does not run them.
         */
        GROUPS_UNREACHABLE(false),
        /** Some replicas on this host are being restored from a backup, and are waiting for the backup's data. */
        GROUPS_AWAITING_RESTORE(false),
        /** The replicas are placed less safely than requested; see {@link HostStatus#placementProblems}. */
        UNSAFE_PLACEMENT(false),
        /** The node has not bootstrapped or joined its cluster yet: {@link NodeStatus.Members#joining}. */
        JOINING(true),
        /** The node cannot reach some of the other members, so fewer members may fail. */
        MEMBERS_UNREACHABLE(false),
        /** The address list of {@code cluster(…)} is incomplete: {@link NodeStatus.Members#unlisted}. */
        ADDRESSES_INCOMPLETE(false),
        /**
         * Some members hang, lag, or are much slower than others: {@link NodeStatus.Peers#slowdowns}. Among hosts, a
         * slowdown names a host. A host reports a slow state machine for 30 s after a group has compared its replicas,
         * and reports its own hung or lagging groups as {@link #GROUPS_HANGING} and {@link #GROUPS_LAGGING}.
         */
        MEMBERS_SLOW(false),
        /** Some links respond late or not at all, or the leader is distant: {@link NodeStatus.Peers#slowdowns}. */
        LINKS_SLOW(false),
        /** A store refuses new data, such as ranges at their heap limit: {@link NodeStatus.Storage#storeFullReason}. */
        STORE_FULL(false),
        /**
         * The volume of a store has little free space: {@link NodeStatus.Storage#stores}. The default threshold is a
         * twentieth of the volume. It is at least 1 GiB and at most 8 GiB, but never more than a fifth of the volume. A
         * host reports the stores of all its groups, with one entry per group type and volume.
         */
        STORE_DISK_LOW(false),
        /**
         * Some replicas on this host must fetch data from other hosts: they have lost their store or other data, or are
         * copying the log that the change feed retains.
         */
        GROUPS_REBUILDING(false),
        /**
         * Leader work, a subscription or an election in this process has stopped permanently, keeps failing or cannot
         * start: {@link NodeStatus.Load#workProblems}.
         */
        WORK_FAILED(false),
        /** A cursor of the change feed uses three quarters of its limit, or more: {@link NodeStatus.Log#cursors}. */
        CURSOR_LAGGING(false),
        /**
         * A long transaction or read blocks a store, such as the writers of the SQL database: {@link
         * NodeStatus.Storage#storeBlockers}.
         */
        STORE_BLOCKED(false),
        /** The journal cannot be trimmed, so it may fill the disk: {@link NodeStatus.Storage#trimObstacle}. */
        JOURNAL_UNTRIMMED(false),
        /** Files that a restart needs are lost or corrupt: {@link NodeStatus.Storage#damaged}. */
        STORAGE_DAMAGED(false),
        /** Clients use nine tenths of the allowed connections, or more: {@link NodeStatus.Load#clientConnections}. */
        CLIENTS_NEAR_LIMIT(false),
        /**
         * A custom storage or transport lacks an optional method that the member needs after a failure, for example to
         * be replaced. The problem names the methods, and {@code docs/guide/contracts.md} describes them.
         */
        SPI_INCOMPLETE(false),
        /**
         * This replica differs from others, but keeps running: {@link NodeStatus.Log#divergence}. If it is outvoted,
         * the check whether a member is safe to stop does not count it.
         */
        REPLICAS_DIFFER(false),
        /**
         * Quorums count zones, so that the loss of one member can stop a cluster that a majority would keep running.
         */
        UNSAFE_ZONES(false),
        /** Missing volumes would lead to a new, empty cluster: {@link NodeStatus#bootstrapAllowed}. */
        BOOTSTRAP_ALLOWED(false),
        /** The member's data ends with its container or its machine's power: {@link NodeStatus#ephemeralStorage}. */
        STORAGE_EPHEMERAL(false);

        private final boolean keepsFromWork;

        Reason(boolean keepsFromWork) {
            this.keepsFromWork = keepsFromWork;
        }

        /**
         * {@return whether the node cannot serve requests while this problem lasts} If the result is false, the problem
         * is only a warning.
         */
        public boolean keepsFromWork() {
            return keepsFromWork;
        }

        /**
         * {@return whether the problem concerns certificates or keys; {@link SecurityStatus#problems} reports such
         * problems}
         */
        public boolean isAboutSecurity() {
            return preventsRestart()
                    || this == CERTIFICATE_EXPIRING
                    || this == UNENCRYPTED_FILES
                    || this == OLD_KEY_IN_USE;
        }

        /** {@return whether only a {@link PaxosHost} can have this problem} */
        public boolean isHostOnly() {
            return switch (this) {
                case GROUPS_OPENING,
                        NO_GROUP_SERVES,
                        CATALOG_NO_LEADER,
                        HOSTS_UNREACHABLE,
                        GROUPS_STOPPED,
                        GROUPS_LEADERLESS,
                        GROUPS_HANGING,
                        GROUPS_LAGGING,
                        GROUPS_UNDER_REPLICATED,
                        MOVES_STUCK,
                        GROUPS_UNREACHABLE,
                        GROUPS_AWAITING_RESTORE,
                        GROUPS_REBUILDING,
                        UNSAFE_PLACEMENT -> true;
                default -> false;
            };
        }

        /** {@return whether a restart would now fail, or would leave the node unable to connect to its peers} */
        public boolean preventsRestart() {
            return this == CERTIFICATE_INVALID || this == CERTIFICATE_UNREADABLE || this == KEY_MISSING;
        }
    }

    /** One problem of a node. */
    public static final class Problem {
        private final Reason reason;
        private final String what;
        private final String advice;

        private Problem(Finding finding) {
            this.reason = finding.reason();
            this.what = finding.what();
            this.advice = finding.advice();
        }

        /** {@return the kind of the problem} */
        public Reason reason() {
            return reason;
        }

        /**
         * {@return a human-readable description, such as {@code no leader is known, and nodes [2, 3] are unreachable}}
         */
        public String what() {
            return what;
        }

        /** {@return human-readable advice for the operator} */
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

    NodeHealth(List<Finding> findings) {
        this.problems = findings.stream().map(Problem::new).toList();
    }

    /** {@return whether the node is running} A stopped node never restarts by itself. */
    public boolean isLive() {
        return !has(Reason.STOPPED);
    }

    /** {@return whether the node expects to serve commands and linearizable reads} */
    public boolean isReady() {
        return problems.stream().noneMatch(problem -> problem.reason().keepsFromWork());
    }

    /**
     * Checks for a problem of one kind.
     *
     * @param reason the kind of problem
     * @return whether the node has such a problem
     */
    public boolean has(Reason reason) {
        return problems.stream().anyMatch(problem -> problem.reason() == reason);
    }

    /**
     * {@return all problems, or an empty list if the node is healthy; problems that keep the node from serving requests
     * come first}
     */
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
