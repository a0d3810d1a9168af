package dev.multipaxos;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.runtime.status.Diagnosis;
import dev.multipaxos.spi.ClientConnections;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.wire.PeerText;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The status of a node at one moment. While the node runs, the status is out of date by at most a few ticks of the
 * node's timer. The string form is one human-readable line.
 *
 * <p>{@link PaxosNode#status} returns the current status, and tests can create a status with {@link #builder}. Apart
 * from a deprecated constructor, there is no other way to create a status or one of its parts, such as {@link Log}.
 * Later versions can therefore add values without breaking callers.
 *
 * <p>JavaBeans libraries such as Jackson serialise a status as a flat list of properties, which {@link
 * NodeStatusProperties} defines.
 */
public final class NodeStatus extends NodeStatusProperties {

    /** The role of a node. */
    public enum Role {
        /** The node follows a leader, or waits for one. */
        FOLLOWER,
        /** The node is running an election. */
        CANDIDATE,
        /** The node is the leader. */
        LEADER,
        /** The node was closed, or has stopped with a {@link NodeStatus#failure}. */
        STOPPED
    }

    /** The node's progress in the log. */
    public sealed interface Log {
        /** {@return the last slot of the prefix that the node knows to be chosen (committed)} */
        long chosenUpTo();

        /**
         * {@return the last chosen slot that any member has reported to this node} The node's lag is this value minus
         * {@link #executedSlot}.
         */
        long knownUpTo();

        /**
         * {@return the last slot that the state machine has applied} A slot can contain several commands, and counts as
         * applied as soon as this node has returned the result of any of them.
         */
        long executedSlot();

        /** {@return the last slot that has been dropped from memory} */
        long clearedUpTo();

        /** {@return the bytes of chosen commands that are waiting to be applied} */
        long waitingBytes();

        /**
         * {@return how long the state machine has had work but has not finished any command; zero if it is idle} A
         * query, a callback or a restore that occupies the state machine's thread counts as work.
         */
        Duration executing();

        /** {@return how long the oldest slot that the node knows to be chosen has been waiting to be applied} */
        default Duration lag() {
            return Duration.ZERO;
        }

        /**
         * {@return the {@linkplain StateMachine.Context#logTime log time} after the last applied slot; the epoch if no
         * slot has been applied} The difference between the log times of two members shows how far one member lags
         * behind the other.
         */
        Instant time();

        /**
         * {@return whether the node is fetching a lost part of its log or snapshot from its peers} Until the fetch has
         * finished, the state machine lags and the node takes no snapshots.
         */
        boolean rebuilding();

        /**
         * {@return why the node cannot get commands chosen although it knows a leader; otherwise empty} The leader
         * does not respond to this node or hangs, or too few members can vote. The wording may change.
         */
        default String commitObstacle() {
            return "";
        }

        /**
         * {@return how this replica differed from other members at its latest comparison with them; empty if it agreed
         * with them, or with a majority} The wording may change.
         */
        default String divergence() {
            return "";
        }

        /** {@return whether a majority agrees against this replica in its {@link #divergence}} */
        default boolean isOutvoted() {
            return false;
        }

        /**
         * {@return the lag of each cursor of the change feed, sorted by name} {@link HostStatus#catalog} has up to 64
         * cursors, and for each name the one that is nearest to its limit among the host's groups.
         */
        default List<CursorStatus> cursors() {
            return List.of();
        }
    }

    /** The node's latest snapshot, and the snapshot transfers in progress. */
    public sealed interface Snapshots {
        /** {@return the last slot in the latest snapshot; 0 if there is none} */
        long slot();

        /**
         * {@return when the latest snapshot was written, by the clock of the member that wrote it; null if there is
         * none}
         */
        @Nullable
        Instant time();

        /** {@return the snapshots that this node is sending or receiving} */
        List<SnapshotTransfer> transfers();
    }

    /** The status of the node's data directory, and of its state machine's store. */
    public sealed interface Storage {
        /** {@return the random id that the data directory received when it was first initialized} */
        long id();

        /** {@return how many times the data directory has been opened} */
        long bootCount();

        /**
         * {@return the logical end position of the durable journal, counted in bytes since the data directory was first
         * initialized}
         */
        long durablePosition();

        /** {@return the free space on the disk, together with its {@link DiskSpace.Level}} */
        DiskSpace disk();

        /** {@return the duration of the disk write in progress; zero if there is none} */
        Duration writing();

        /**
         * {@return whether the end of the journal was read with direct I/O at startup} Direct I/O bypasses the page
         * cache. A failed write may leave data that exists only in that cache. If the file system does not support
         * direct I/O, a restarted node may read that data and treat it as durable.
         */
        boolean readsPastCache();

        /**
         * {@return the stores in which state machines keep their state on disk} The list is empty if the node's library
         * version does not report stores, and for a group on a host, where {@link HostStatus#catalog} has all stores.
         */
        default List<StoreStatus> stores() {
            return List.of();
        }

        /** {@return the {@linkplain StoreReporter#storeFullReason reason} of a store that is full; empty if none is} */
        default String storeFullReason() {
            return "";
        }

        /** {@return {@linkplain StoreReporter#storeBlockers what blocks} the stores; empty if nothing does} */
        default List<String> storeBlockers() {
            return List.of();
        }

        /**
         * {@return what keeps the journal from being trimmed, with the remedy as the last sentence; empty unless a trim
         * is overdue} The wording may change.
         */
        default String trimObstacle() {
            return "";
        }

        /**
         * {@return whether the running node has found lost or corrupt files, in its data directory or a store, and has
         * not replaced them yet} After a restart, the node would depend on other members for that data. A {@link
         * #missingMarker} counts too.
         */
        default boolean damaged() {
            return false;
        }

        /** {@return the file of {@link PaxosNode.Builder#requireMarker} if it has disappeared; otherwise empty} */
        default String missingMarker() {
            return "";
        }
    }

    /** The node's pending requests and memory use. */
    public sealed interface Load {
        /** {@return the number of pending requests, including those of remote clients} */
        int pendingCalls();

        /** {@return the maximum number of pending requests, {@link Limits#pendingCalls}} */
        int pendingCallsMax();

        /** {@return the bytes of pending commands} */
        long pendingBytes();

        /**
         * {@return the total bytes of payload in memory} This includes pending requests, received frames (network
         * messages), slots and the results that sessions cache. The total can exceed {@link Limits#memoryBytes} only by
         * the size of the data that is passing from one of these categories to another.
         */
        long memoryBytes();

        /** {@return the maximum bytes of payload in memory, {@link Limits#memoryBytes}} */
        long memoryBytesMax();

        /** {@return the number of open sessions in the replicated state} */
        int sessions();

        /**
         * {@return the number of frames dropped since the node started, either because they were misaddressed or
         * because a queue was full}
         */
        long framesDropped();

        /**
         * {@return human-readable descriptions of the leader work, subscriptions and elections that have stopped, keep
         * failing or cannot start} After five descriptions, a last one counts the others.
         */
        default List<String> workProblems() {
            return List.of();
        }

        /**
         * {@return the connected clients and their limit, as the transport reports them} A host reports them in the
         * status of its catalog.
         */
        default ClientConnections clientConnections() {
            return ClientConnections.NONE;
        }
    }

    /** The node's connections to other members. */
    public sealed interface Peers {
        /** {@return the ids of the members that are connected and respond, in ascending order} */
        List<Integer> connected();

        /**
         * {@return the smoothed round trip to each reachable member, by id} It includes the time in network queues. A
         * member is absent until it has been measured.
         */
        default Map<Integer, Duration> roundTrips() {
            return Map.of();
        }

        /**
         * {@return how far each other member is behind, by id} A member's lag is the time for which the oldest chosen
         * slot that it has not applied has been waiting. A member that has never reported to this node is absent. The
         * map is empty for a group on a host, where {@link HostStatus#backlog} has the lag.
         */
        default Map<Integer, Duration> lags() {
            return Map.of();
        }

        /**
         * {@return the conditions that currently slow down any member, including this node} The list is empty for a
         * group on a host, where {@link HostStatus#catalog} has the slowdowns of the hosts.
         */
        default List<Slowdown> slowdowns() {
            return List.of();
        }
    }

    /** The node's view of the membership. */
    public sealed interface Members {
        /**
         * {@return the name that identifies the cluster; empty if the node's library version does not report it} This
         * is the name given to {@link PaxosNode.Builder#cluster}. A cluster that was started in another way is named by
         * its id, in hexadecimal.
         */
        default String cluster() {
            return "";
        }

        /**
         * {@return the known addresses of the members and of this node, by id} A node that is still waiting for an id
         * lists its address under 0. The map is empty for a group on a host.
         */
        default Map<Integer, String> addresses() {
            return Map.of();
        }

        /**
         * {@return the ids of the initial members that this node is waiting for during the bootstrap} These members
         * have not yet recorded the id of this node's data directory. The node does not vote until a majority of the
         * other initial members have recorded that id. From then on, the list is empty.
         */
        List<Integer> awaitedFounders();

        /**
         * {@return the ids of the members according to this node's log, in ascending order} A membership change may
         * still be in progress.
         */
        List<Integer> members();

        /**
         * {@return whether the last membership change is complete, so that the removed members are no longer needed}
         */
        boolean isSettled();

        /** {@return the zone of each member, by id; empty if quorums count individual members instead of zones} */
        default Map<Integer, String> zones() {
            return Map.of();
        }

        /**
         * {@return how many members, or zones, are needed to elect a leader; 0 if the node's library version does not
         * report it}
         */
        default int phase1() {
            return 0;
        }

        /**
         * {@return how many members, or zones, are needed to choose a value; 0 if the node's library version does not
         * report it}
         */
        default int phase2() {
            return 0;
        }

        /**
         * {@return whether this node is a {@linkplain PaxosNode#witness witness}, which votes but has no state machine}
         */
        default boolean isWitness() {
            // A witness reports the highest possible version, because it works with every application version.
            return ownVersion() == Integer.MAX_VALUE;
        }

        /**
         * {@return the application version that every member runs, according to this node's applied log} See {@link
         * NodeListener#versionChanged}.
         */
        int version();

        /** {@return the application version that this node runs, from {@link PaxosNode.Builder#version}} */
        int ownVersion();

        /**
         * {@return the size of the largest command that the cluster currently accepts, in bytes} After this node's
         * {@link Limits#valueBytes} has been raised, the result stays lower than that limit until every member has been
         * started with the higher limit.
         */
        int valueBytes();

        /**
         * {@return a human-readable description of the backup or surviving replica that the cluster was restored from;
         * empty if it was not restored}
         */
        String origin();

        /**
         * {@return why a node that was started with {@link PaxosNode.Builder#cluster} has not bootstrapped or joined
         * its cluster yet; empty once it has} It also reports any node or replica that is still copying the log that
         * the change feed retains. The wording may change.
         */
        default String joining() {
            return "";
        }

        /**
         * {@return the nodes that the address list of {@link PaxosNode.Builder#cluster} does not name, among the
         * members and this node, in ascending order} The result is empty for a node that was started in another way.
         */
        default List<Integer> unlisted() {
            return List.of();
        }
    }

    /** Durations below this value are omitted from the string form. */
    private static final long SHOWN_MILLIS = 100;

    private final NodeStatusValues values;

    NodeStatus(NodeStatusBuilder from) {
        values = new NodeStatusValues(
                from.node,
                from.group,
                from.role,
                from.leader,
                from.ballot,
                from.port,
                from.failure,
                new LogValues(
                        from.chosenUpTo,
                        Math.max(from.knownUpTo, from.chosenUpTo),
                        from.executedSlot,
                        from.clearedUpTo,
                        from.waitingBytes,
                        from.executing,
                        from.lag,
                        from.logTime,
                        from.rebuilding,
                        from.commitObstacle,
                        from.divergence,
                        from.outvoted,
                        from.cursors),
                new SnapshotValues(from.snapshotSlot, from.snapshotTime, from.transfers),
                new StorageValues(
                        from.storageId,
                        from.bootCount,
                        from.durablePosition,
                        from.disk,
                        from.writing,
                        from.readsPastCache,
                        from.stores,
                        from.storeFullReason,
                        from.storeBlockers,
                        from.trimObstacle,
                        from.damaged,
                        from.missingMarker),
                new LoadValues(
                        from.pendingCalls,
                        from.pendingCallsMax,
                        from.pendingBytes,
                        from.memoryBytes,
                        from.memoryBytesMax,
                        from.sessions,
                        from.framesDropped,
                        from.workProblems,
                        from.clientConnections),
                new PeerValues(from.connected, from.roundTrips, from.lags, from.slowdowns),
                new MemberValues(
                        from.cluster,
                        from.addresses,
                        from.awaitedFounders,
                        from.members,
                        from.settled,
                        from.zones,
                        from.phase1,
                        from.phase2,
                        from.version,
                        from.ownVersion,
                        from.valueBytes,
                        from.origin,
                        from.joining,
                        from.unlisted),
                from.security,
                from.portGaps,
                from.bootstrapAllowed,
                from.ephemeralStorage);
    }

    /** {@return a builder for tests; by default it describes an idle node that knows no leader} */
    public static NodeStatusBuilder builder() {
        return new NodeStatusBuilder();
    }

    /** {@return a builder that starts with the values of this status} */
    public NodeStatusBuilder toBuilder() {
        NodeStatusBuilder builder = builder();
        builder.portGaps = portGaps();
        return builder.bootstrapAllowed(bootstrapAllowed())
                .ephemeralStorage(ephemeralStorage())
                .node(node())
                .group(group())
                .role(role())
                .leader(leader())
                .ballot(ballot())
                .port(port())
                .failure(failure())
                .chosenUpTo(log().chosenUpTo())
                .knownUpTo(log().knownUpTo())
                .executedSlot(log().executedSlot())
                .clearedUpTo(log().clearedUpTo())
                .waitingBytes(log().waitingBytes())
                .executing(log().executing())
                .lag(log().lag())
                .logTime(log().time())
                .rebuilding(log().rebuilding())
                .commitObstacle(log().commitObstacle())
                .divergence(log().divergence(), log().isOutvoted())
                .cursors(log().cursors())
                .snapshotSlot(snapshot().slot())
                .snapshotTime(snapshot().time())
                .transfers(snapshot().transfers())
                .storageId(storage().id())
                .bootCount(storage().bootCount())
                .durablePosition(storage().durablePosition())
                .disk(storage().disk())
                .writing(storage().writing())
                .readsPastCache(storage().readsPastCache())
                .stores(storage().stores())
                .storeFullReason(storage().storeFullReason())
                .storeBlockers(storage().storeBlockers())
                .trimObstacle(storage().trimObstacle())
                .damaged(storage().damaged())
                .missingMarker(storage().missingMarker())
                .pendingCalls(load().pendingCalls())
                .pendingCallsMax(load().pendingCallsMax())
                .pendingBytes(load().pendingBytes())
                .memoryBytes(load().memoryBytes())
                .memoryBytesMax(load().memoryBytesMax())
                .sessions(load().sessions())
                .framesDropped(load().framesDropped())
                .workProblems(load().workProblems())
                .clientConnections(load().clientConnections())
                .connected(peers().connected())
                .roundTrips(peers().roundTrips())
                .lags(peers().lags())
                .slowdowns(peers().slowdowns())
                .cluster(membership().cluster())
                .addresses(membership().addresses())
                .awaitedFounders(membership().awaitedFounders())
                .members(membership().members(), membership().isSettled())
                .zones(membership().zones())
                .quorums(membership().phase1(), membership().phase2())
                .version(membership().version())
                .ownVersion(membership().ownVersion())
                .valueBytes(membership().valueBytes())
                .origin(membership().origin())
                .joining(membership().joining())
                .unlisted(membership().unlisted())
                .security(security());
    }

    /** {@return the node's id} */
    @Override
    public int node() {
        return values.node;
    }

    /** {@return the id of the node's group} */
    @Override
    public int group() {
        return values.group;
    }

    /** {@return the node's role} */
    @Override
    public Role role() {
        return values.role;
    }

    /** {@return whether this node leads} */
    public boolean isLeader() {
        return values.role == Role.LEADER;
    }

    /** {@return the id of the leader; 0 if the node knows none} */
    public int leader() {
        return values.leader;
    }

    /**
     * {@return {@link #leader}} This method must be declared in the same class as {@link #isLeader}. Otherwise Jackson
     * would serialise the result of {@link #isLeader} as the {@code leader} property.
     */
    public int getLeader() {
        return values.leader;
    }

    /** {@return the highest ballot that the node has promised} */
    @Override
    public Ballot ballot() {
        return values.ballot;
    }

    /** {@return the port that the node listens on} */
    @Override
    public int port() {
        return values.port;
    }

    /** {@return why the node stopped; null if it is running or was closed} */
    @Override
    public @Nullable Throwable failure() {
        return values.failure;
    }

    /** {@return the node's health, with its problems and advice} */
    public NodeHealth health() {
        return new NodeHealth(Diagnosis.of(this));
    }

    /** {@return the node's progress in the log} */
    @Override
    public Log log() {
        return values.log;
    }

    /** {@return the latest snapshot and the transfers in progress} */
    @Override
    public Snapshots snapshot() {
        return values.snapshot;
    }

    /** {@return the status of the storage} */
    @Override
    public Storage storage() {
        return values.storage;
    }

    /** {@return the pending requests and memory use} */
    @Override
    public Load load() {
        return values.load;
    }

    /** {@return the connections to other members} */
    @Override
    public Peers peers() {
        return values.peers;
    }

    /** {@return the node's view of the membership} */
    @Override
    public Members membership() {
        return values.membership;
    }

    /** {@return the status of the node's certificates and storage keys} */
    public SecurityStatus security() {
        return values.security;
    }

    /** {@return a description of each optional method that the storage or transport lacks, but should have} */
    public List<String> portGaps() {
        return values.portGaps;
    }

    /** {@return whether a member that is not local runs with {@code allowBootstrap(true)} although it has data} */
    public boolean bootstrapAllowed() {
        return values.bootstrapAllowed;
    }

    /**
     * {@return a description of each place where the member keeps data on a file system that does not last} It is empty
     * for a local member, and with {@code allowEphemeralStorage(true)}.
     */
    public List<String> ephemeralStorage() {
        return values.ephemeralStorage;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof NodeStatus status && values.equals(status.values);
    }

    @Override
    public int hashCode() {
        return values.hashCode();
    }

    /** {@return the status as one human-readable line; its wording may change, so programs should use the accessors} */
    @Override
    public String toString() {
        return values.toString();
    }

    private record NodeStatusValues(
            int node,
            int group,
            Role role,
            int leader,
            Ballot ballot,
            int port,
            @Nullable Throwable failure,
            Log log,
            Snapshots snapshot,
            Storage storage,
            Load load,
            Peers peers,
            Members membership,
            SecurityStatus security,
            List<String> portGaps,
            boolean bootstrapAllowed,
            List<String> ephemeralStorage) {

        @Override
        public String toString() {
            return "node " + node + " " + activity() + " (group " + group + ", ballot " + ballot + ", port " + port
                    + "); log: "
                    + log + "; snapshot: " + snapshot + "; storage: " + storage + "; load: " + load + "; peers: "
                    + peers
                    + "; membership: " + membership
                    + (security.equals(SecurityStatus.NONE) ? "" : "; security: " + security);
        }

        private String activity() {
            return switch (role) {
                case LEADER -> "leads";
                case CANDIDATE -> "campaigns";
                case FOLLOWER -> leader == 0 ? "knows no leader" : "follows node " + leader;
                case STOPPED -> failure == null ? "was closed" : "has stopped: " + failure;
            };
        }
    }

    private record LogValues(
            long chosenUpTo,
            long knownUpTo,
            long executedSlot,
            long clearedUpTo,
            long waitingBytes,
            Duration executing,
            Duration lag,
            Instant time,
            boolean rebuilding,
            String commitObstacle,
            String divergence,
            boolean isOutvoted,
            List<CursorStatus> cursors)
            implements Log {
        @Override
        public String toString() {
            return "chosen up to slot " + chosenUpTo
                    + (knownUpTo == chosenUpTo ? "" : ", on other members up to " + knownUpTo) + ", executed up to "
                    + executedSlot + ", cleared up to " + clearedUpTo
                    + (waitingBytes == 0 ? "" : ", " + waitingBytes + " bytes waiting to be applied")
                    + (executing.toMillis() < SHOWN_MILLIS ? "" : ", executing for " + executing.toMillis() + " ms")
                    + (lag.toMillis() < SHOWN_MILLIS ? "" : ", " + lag.toMillis() + " ms behind")
                    + (rebuilding ? ", rebuilding" : "")
                    + (commitObstacle.isEmpty() ? "" : ", cannot commit")
                    + (divergence.isEmpty() ? "" : isOutvoted ? ", outvoted" : ", replicas differ")
                    + cursors.stream()
                            .map(one ->
                                    ", cursor " + PeerText.quoted(one.name()) + " " + one.lagSlots() + " slots behind")
                            .collect(Collectors.joining());
        }
    }

    private record SnapshotValues(long slot, @Nullable Instant time, List<SnapshotTransfer> transfers)
            implements Snapshots {
        @Override
        public String toString() {
            List<String> moving = transfers.stream()
                    .map(one -> "node " + one.from() + " to node " + one.to() + ": slot " + one.slot() + ", "
                            + one.bytes() + " of " + one.totalBytes() + " bytes")
                    .toList();
            return (slot == 0 ? "none" : "slot " + slot + " written at " + time)
                    + (moving.isEmpty() ? "" : ", transfers in progress " + moving);
        }
    }

    private record StorageValues(
            long id,
            long bootCount,
            long durablePosition,
            DiskSpace disk,
            Duration writing,
            boolean readsPastCache,
            List<StoreStatus> stores,
            String storeFullReason,
            List<String> storeBlockers,
            String trimObstacle,
            boolean damaged,
            String missingMarker)
            implements Storage {
        @Override
        public String toString() {
            return Long.toHexString(id) + ", boot count " + bootCount + ", " + durablePosition
                    + " bytes durable, disk space " + disk.level()
                    + (disk.reason().isEmpty() ? "" : " (" + disk.reason() + ")")
                    + (writing.toMillis() < SHOWN_MILLIS ? "" : ", writing for " + writing.toMillis() + " ms")
                    + (readsPastCache ? "" : ", reads only through the page cache")
                    + stores.stream().map(store -> ", " + store).collect(Collectors.joining())
                    + (storeFullReason.isEmpty() ? "" : ", a store is full")
                    + (storeBlockers.isEmpty() ? "" : ", a store is blocked")
                    + (trimObstacle.isEmpty() ? "" : ", the journal cannot be trimmed")
                    + (damaged ? ", damaged" : "") + (missingMarker.isEmpty() ? "" : ", the marker is missing");
        }
    }

    private record LoadValues(
            int pendingCalls,
            int pendingCallsMax,
            long pendingBytes,
            long memoryBytes,
            long memoryBytesMax,
            int sessions,
            long framesDropped,
            List<String> workProblems,
            ClientConnections clientConnections)
            implements Load {
        @Override
        public String toString() {
            return pendingCalls + " pending requests with " + pendingBytes + " bytes, " + memoryBytes
                    + " bytes in memory, " + sessions + " sessions, " + framesDropped + " frames dropped"
                    + (workProblems.isEmpty() ? "" : ", background work has failed");
        }
    }

    private record PeerValues(
            List<Integer> connected,
            Map<Integer, Duration> roundTrips,
            Map<Integer, Duration> lags,
            List<Slowdown> slowdowns)
            implements Peers {
        @Override
        public String toString() {
            return "connected " + connected + millis("round trips", roundTrips) + millis("lags", lags)
                    + slowdowns.stream().map(one -> ", " + one.detail()).collect(Collectors.joining());
        }

        private static String millis(String name, Map<Integer, Duration> times) {
            return times.isEmpty()
                    ? ""
                    : times.entrySet().stream()
                            .map(time -> time.getKey() + "=" + time.getValue().toMillis())
                            .collect(Collectors.joining(", ", ", " + name + " in ms {", "}"));
        }
    }

    private record MemberValues(
            String cluster,
            Map<Integer, String> addresses,
            List<Integer> awaitedFounders,
            List<Integer> members,
            boolean isSettled,
            Map<Integer, String> zones,
            int phase1,
            int phase2,
            int version,
            int ownVersion,
            int valueBytes,
            String origin,
            String joining,
            List<Integer> unlisted)
            implements Members {
        @Override
        public String toString() {
            return (members.isEmpty() ? "" : "members " + members + (isSettled ? ", " : ", change in progress, "))
                    + (awaitedFounders.isEmpty()
                            ? joining.isEmpty() ? "bootstrapped" : "joining (" + joining + ")"
                            : "waiting for the initial members " + awaitedFounders)
                    + (ownVersion == 0 ? "" : ", version " + version + " (this node: " + ownVersion + ")")
                    + (valueBytes == 0 ? "" : ", commands of up to " + valueBytes + " bytes")
                    + (origin.isEmpty() ? "" : ", " + origin);
        }
    }
}
