package dev.multipaxos;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.spi.DiskSpace;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a node looks like at one moment; a few ticks old at most while it runs. Its text is one line for people.
 *
 * <p>It comes from {@link PaxosNode#status}. A test of an application's own makes one with {@link #builder}. There is no other way to
 * make one or a part of one, so that each may tell more in a later version without a change to any caller.
 *
 * <p>Jackson and other libraries that read JavaBeans serialise the flat properties of {@link NodeStatusProperties}.
 */
public final class NodeStatus extends NodeStatusProperties {

    /** What a node is doing. */
    public enum Role {
        /** It follows a leader, or waits for one. */
        FOLLOWER,
        /** It tries to become the leader. */
        CANDIDATE,
        /** It leads. */
        LEADER,
        /** It was closed, or {@link NodeStatus#failure} says why it stopped. */
        STOPPED
    }

    /** How far the node is in the log, in slots. */
    public sealed interface Log {
        /** {@return the end of the prefix of the log that it knows to be chosen, a slot} */
        long chosenUpTo();

        /**
         * {@return the end of the longest such prefix that any member has told it of, a slot} The node lags by what
         * lies between that and {@link #executedSlot}.
         */
        long knownUpTo();

        /**
         * {@return the last slot that its state machine has executed} A slot counts as soon as this node has answered a
         * command in it.
         */
        long executedSlot();

        /** {@return the end of the prefix that it keeps in memory no more, a slot} */
        long clearedUpTo();

        /** {@return how many bytes of chosen commands wait for its state machine} */
        long waitingBytes();

        /** {@return for how long the state machine has finished no command though some wait for it; zero if none do} */
        Duration executing();

        /**
         * {@return the time of the log behind the last slot that its state machine has executed, as {@link
         * StateMachine.Context#logTime} has it; 1970 if there is none} How far a member is behind another is the
         * difference of the two.
         */
        Instant time();

        /**
         * {@return whether it has lost a part of its log or its snapshot, and gets that back from other members} Until it has, its state
         * machine lies behind and it takes no snapshots.
         */
        boolean rebuilding();
    }

    /** The node's newest snapshot, and those that are on their way. */
    public sealed interface Snapshots {
        /** {@return the last slot whose effects are in its newest snapshot; 0 if it has none} */
        long slot();

        /** {@return when that was written, on the clock of the member that did; null if it has none} */
        @Nullable
        Instant time();

        /** {@return the snapshots that are on their way from this node or to it} */
        List<SnapshotTransfer> transfers();
    }

    /** The node's storage. */
    public sealed interface Storage {
        /** {@return its id, drawn at random when it was formatted} */
        long id();

        /** {@return how often it was opened} */
        long bootCount();

        /** {@return the logical end of its durable journal, in bytes since it was formatted} */
        long durablePosition();

        /** {@return how much room its disk has, in bytes, and what that means} */
        DiskSpace disk();

        /** {@return for how long the write to the disk lasts that is under way; zero if there is none} */
        Duration writing();

        /**
         * {@return whether it read, at the start, the end of the journal past the page cache} If not, the file system refuses that: a
         * start after a failed write, on a machine that stayed up, may then take for written what only its memory holds.
         */
        boolean readsPastCache();
    }

    /** What waits at the node, and what that takes. */
    public sealed interface Load {
        /** {@return how many calls wait here, its clients' included} */
        int pendingCalls();

        /** {@return how many may, as {@link Limits#pendingCalls} says} */
        int pendingCallsMax();

        /** {@return the bytes of commands that wait here} */
        long pendingBytes();

        /**
         * {@return the bytes of payload that it holds altogether} What waits, what arrives, slots in memory, answers that are remembered;
         * at most {@link Limits#memoryBytes} but for what is on its way from one to the other.
         */
        long memoryBytes();

        /** {@return how many it may hold, as {@link Limits#memoryBytes} says} */
        long memoryBytesMax();

        /** {@return how many sessions are open in the replicated state} */
        int sessions();

        /** {@return how many frames it dropped since it started, because they were not for it or a queue was full} */
        long framesDropped();
    }

    /** The node's connections to other members. */
    public sealed interface Peers {
        /** {@return the ids of the members that it can reach, ascending} */
        List<Integer> connected();
    }

    /** What the node knows of the cluster's members as such. */
    public sealed interface Members {
        /**
         * {@return at the first start of a cluster: the ids of the founders who have not said that they know this node's storage} Until
         * more than half of the other founders have, once, the node does not vote. Empty from then on.
         */
        List<Integer> awaitedFounders();

        /** {@return the ids of the members, ascending, as far as this node has read the log} A change may not be settled yet. */
        List<Integer> members();

        /** {@return whether the last change of the members is settled: who was removed is not needed any more} */
        boolean isSettled();

        /** {@return the zone of each member, by id; empty if the cluster counts members and not zones} */
        default Map<Integer, String> zones() {
            return Map.of();
        }

        /** {@return how many members, or zones, elect a leader; 0 if the node's library version does not report it} */
        default int phase1() {
            return 0;
        }

        /** {@return how many members, or zones, choose a value; 0 if the node's library version does not report it} */
        default int phase2() {
            return 0;
        }

        /** {@return whether this node is a {@linkplain PaxosNode#witness witness}} */
        default boolean isWitness() {
            return ownVersion() == Integer.MAX_VALUE; // a witness accepts every version of the application
        }

        /**
         * {@return the version of the application that every member runs, as far as this node has executed the log} See {@link
         * NodeListener#versionChanged}.
         */
        int version();

        /** {@return the version of the application that this node runs, as {@link PaxosNode.Builder#version} was told it} */
        int ownVersion();

        /**
         * {@return the largest command that the cluster takes now, in bytes} Less than this node's {@link Limits#valueBytes} until every
         * member was started with the larger one.
         */
        int valueBytes();

        /**
         * {@return where the cluster's past comes from, for people: the backup or the survivor with which it was founded; empty if it
         * began with nothing}
         */
        String origin();
    }

    /** What takes less is nothing that a person must see. */
    private static final long SHOWN_MILLIS = 100;

    private final Whole whole;

    NodeStatus(NodeStatusBuilder from) {
        whole = new Whole(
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
                        from.logTime,
                        from.rebuilding),
                new SnapshotValues(from.snapshotSlot, from.snapshotTime, from.transfers),
                new StorageValues(
                        from.storageId,
                        from.bootCount,
                        from.durablePosition,
                        from.disk,
                        from.writing,
                        from.readsPastCache),
                new LoadValues(
                        from.pendingCalls,
                        from.pendingCallsMax,
                        from.pendingBytes,
                        from.memoryBytes,
                        from.memoryBytesMax,
                        from.sessions,
                        from.framesDropped),
                new PeerValues(from.connected),
                new MemberValues(
                        from.awaitedFounders,
                        from.members,
                        from.settled,
                        from.zones,
                        from.phase1,
                        from.phase2,
                        from.version,
                        from.ownVersion,
                        from.valueBytes,
                        from.origin),
                from.security);
    }

    /**
     * Makes a status of its values; {@link NodeStatusBuilder} says what each is.
     *
     * @deprecated use {@link #builder}, which names them and needs only those that matter
     */
    @Deprecated(since = "0.1")
    public NodeStatus(
            int node,
            int group,
            Role role,
            int leader,
            Ballot ballot,
            long chosenUpTo,
            long executedSlot,
            long clearedUpTo,
            boolean rebuilding,
            long snapshotSlot,
            @Nullable Instant snapshotTime,
            long durablePosition,
            DiskSpace disk,
            boolean readsPastCache,
            int pendingCalls,
            long pendingBytes,
            long memoryBytes,
            int sessions,
            List<SnapshotTransfer> transfers,
            List<Integer> connected,
            long framesDropped,
            int port,
            long storageId,
            long bootCount,
            List<Integer> awaitedFounders,
            @Nullable Throwable failure) {
        this(builder()
                .node(node)
                .group(group)
                .role(role)
                .leader(leader)
                .ballot(ballot)
                .chosenUpTo(chosenUpTo)
                .executedSlot(executedSlot)
                .clearedUpTo(clearedUpTo)
                .rebuilding(rebuilding)
                .snapshotSlot(snapshotSlot)
                .snapshotTime(snapshotTime)
                .durablePosition(durablePosition)
                .disk(disk)
                .readsPastCache(readsPastCache)
                .pendingCalls(pendingCalls)
                .pendingBytes(pendingBytes)
                .memoryBytes(memoryBytes)
                .sessions(sessions)
                .transfers(transfers)
                .connected(connected)
                .framesDropped(framesDropped)
                .port(port)
                .storageId(storageId)
                .bootCount(bootCount)
                .awaitedFounders(awaitedFounders)
                .failure(failure));
    }

    /** {@return a builder, for tests of what an application makes of a status; it begins with a node that is idle and knows no leader} */
    public static NodeStatusBuilder builder() {
        return new NodeStatusBuilder();
    }

    /** {@return the node's id} */
    @Override
    public int node() {
        return whole.node;
    }

    /** {@return the id of its group} */
    @Override
    public int group() {
        return whole.group;
    }

    /** {@return what it is doing} */
    @Override
    public Role role() {
        return whole.role;
    }

    /** {@return whether this node leads} */
    public boolean isLeader() {
        return whole.role == Role.LEADER;
    }

    /** {@return the id of the leader that it knows of; 0 if none} */
    public int leader() {
        return whole.leader;
    }

    /** {@return {@link #leader}} It is declared beside {@link #isLeader}, or Jackson would serialise that instead. */
    public int getLeader() {
        return whole.leader;
    }

    /** {@return the highest ballot that it promised} */
    @Override
    public Ballot ballot() {
        return whole.ballot;
    }

    /** {@return the port that it listens on} */
    @Override
    public int port() {
        return whole.port;
    }

    /** {@return why it stopped; null if it runs or was closed} */
    @Override
    public @Nullable Throwable failure() {
        return whole.failure;
    }

    /** {@return whether it does its work, and if not, why, and what to do} */
    public NodeHealth health() {
        return Diagnosis.of(this);
    }

    /** {@return how far it is in the log} */
    @Override
    public Log log() {
        return whole.log;
    }

    /** {@return its newest snapshot, and those on their way} */
    @Override
    public Snapshots snapshot() {
        return whole.snapshot;
    }

    /** {@return its storage} */
    @Override
    public Storage storage() {
        return whole.storage;
    }

    /** {@return what waits here, and what that takes} */
    @Override
    public Load load() {
        return whole.load;
    }

    /** {@return its connections to other members} */
    @Override
    public Peers peers() {
        return whole.peers;
    }

    /** {@return what it knows of the cluster's members as such} */
    @Override
    public Members membership() {
        return whole.membership;
    }

    /** {@return its certificates and storage keys} */
    public SecurityStatus security() {
        return whole.security;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof NodeStatus status && whole.equals(status.whole);
    }

    @Override
    public int hashCode() {
        return whole.hashCode();
    }

    /** {@return all of it in one line for people; programs use the accessors, since the words may change} */
    @Override
    public String toString() {
        return whole.toString();
    }

    private record Whole(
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
            SecurityStatus security) {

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
                case STOPPED -> failure == null ? "was closed" : "has stopped, " + failure;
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
            Instant time,
            boolean rebuilding)
            implements Log {
        @Override
        public String toString() {
            return "chosen up to slot " + chosenUpTo
                    + (knownUpTo == chosenUpTo ? "" : ", elsewhere up to " + knownUpTo) + ", executed up to "
                    + executedSlot + ", cleared up to "
                    + clearedUpTo
                    + (waitingBytes == 0 ? "" : ", " + waitingBytes + " bytes wait for the state machine")
                    + (executing.toMillis() < SHOWN_MILLIS ? "" : ", executing for " + executing.toMillis() + " ms")
                    + (rebuilding ? ", rebuilding" : "");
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
            return (slot == 0 ? "none" : "slot " + slot + " of " + time)
                    + (moving.isEmpty() ? "" : ", on their way " + moving);
        }
    }

    private record StorageValues(
            long id, long bootCount, long durablePosition, DiskSpace disk, Duration writing, boolean readsPastCache)
            implements Storage {
        @Override
        public String toString() {
            return Long.toHexString(id) + ", start " + bootCount + ", " + durablePosition + " bytes durable, room "
                    + disk.level()
                    + (disk.reason().isEmpty() ? "" : " (" + disk.reason() + ")")
                    + (writing.toMillis() < SHOWN_MILLIS ? "" : ", writing for " + writing.toMillis() + " ms")
                    + (readsPastCache ? "" : ", reads only through the page cache");
        }
    }

    private record LoadValues(
            int pendingCalls,
            int pendingCallsMax,
            long pendingBytes,
            long memoryBytes,
            long memoryBytesMax,
            int sessions,
            long framesDropped)
            implements Load {
        @Override
        public String toString() {
            return pendingCalls + " calls with " + pendingBytes + " bytes wait, " + memoryBytes + " bytes held, "
                    + sessions + " sessions, " + framesDropped + " frames dropped";
        }
    }

    private record PeerValues(List<Integer> connected) implements Peers {
        @Override
        public String toString() {
            return "connected " + connected;
        }
    }

    private record MemberValues(
            List<Integer> awaitedFounders,
            List<Integer> members,
            boolean isSettled,
            Map<Integer, String> zones,
            int phase1,
            int phase2,
            int version,
            int ownVersion,
            int valueBytes,
            String origin)
            implements Members {
        @Override
        public String toString() {
            return (members.isEmpty() ? "" : "members " + members + (isSettled ? ", " : ", not settled yet, "))
                    + (awaitedFounders.isEmpty() ? "founded" : "waits for the founders " + awaitedFounders)
                    + (ownVersion == 0 ? "" : ", version " + version + ", this node's " + ownVersion)
                    + (valueBytes == 0 ? "" : ", commands of up to " + valueBytes + " bytes")
                    + (origin.isEmpty() ? "" : ", " + origin);
        }
    }
}
