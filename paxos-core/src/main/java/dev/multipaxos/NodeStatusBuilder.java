package dev.multipaxos;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.spi.DiskSpace;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Collects what a {@link NodeStatus} tells; {@link NodeStatus#builder} begins one. */
public final class NodeStatusBuilder {
    int node = 1;
    int group = 1;
    NodeStatus.Role role = NodeStatus.Role.FOLLOWER;
    int leader;
    Ballot ballot = Ballot.ZERO;
    int port;

    @Nullable
    Throwable failure;

    long chosenUpTo;
    long knownUpTo;
    long executedSlot;
    long clearedUpTo;
    long waitingBytes;
    Duration executing = Duration.ZERO;
    Instant logTime = Instant.EPOCH;
    boolean rebuilding;
    long snapshotSlot;

    @Nullable
    Instant snapshotTime;

    List<SnapshotTransfer> transfers = List.of();
    long storageId;
    long bootCount = 1;
    long durablePosition;
    DiskSpace disk = DiskSpace.PLENTY;
    Duration writing = Duration.ZERO;
    boolean readsPastCache = true;
    int pendingCalls;
    int pendingCallsMax = Limits.defaults().pendingCalls();
    long pendingBytes;
    long memoryBytes;
    long memoryBytesMax = Limits.defaults().memoryBytes();
    int sessions;
    long framesDropped;
    List<Integer> connected = List.of();
    List<Integer> members = List.of();
    boolean settled = true;
    List<Integer> awaitedFounders = List.of();
    int version;
    int ownVersion;
    int valueBytes;
    String origin = "";
    Map<Integer, String> zones = Map.of();
    int phase1;
    int phase2;
    SecurityStatus security = SecurityStatus.NONE;

    NodeStatusBuilder() {}

    /** {@return this} Sets {@link NodeStatus#node}; 1 unless called. */
    public NodeStatusBuilder node(int node) {
        this.node = node;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus#group}; 1 unless called. */
    public NodeStatusBuilder group(int group) {
        this.group = group;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus#role}; a follower unless called. */
    public NodeStatusBuilder role(NodeStatus.Role role) {
        this.role = Objects.requireNonNull(role, "role");
        return this;
    }

    /** {@return this} Sets {@link NodeStatus#leader}; 0 unless called. */
    public NodeStatusBuilder leader(int leader) {
        this.leader = leader;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus#ballot}; the lowest unless called. */
    public NodeStatusBuilder ballot(Ballot ballot) {
        this.ballot = Objects.requireNonNull(ballot, "ballot");
        return this;
    }

    /** {@return this} Sets {@link NodeStatus#port}; 0 unless called. */
    public NodeStatusBuilder port(int port) {
        this.port = port;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus#failure}; null unless called. */
    public NodeStatusBuilder failure(@Nullable Throwable failure) {
        this.failure = failure;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Log#chosenUpTo}; 0 unless called. */
    public NodeStatusBuilder chosenUpTo(long chosenUpTo) {
        this.chosenUpTo = chosenUpTo;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Log#knownUpTo}; that of {@link #chosenUpTo} unless it is higher. */
    public NodeStatusBuilder knownUpTo(long knownUpTo) {
        this.knownUpTo = knownUpTo;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Log#executedSlot}; 0 unless called. */
    public NodeStatusBuilder executedSlot(long executedSlot) {
        this.executedSlot = executedSlot;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Log#clearedUpTo}; 0 unless called. */
    public NodeStatusBuilder clearedUpTo(long clearedUpTo) {
        this.clearedUpTo = clearedUpTo;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Log#waitingBytes}; 0 unless called. */
    public NodeStatusBuilder waitingBytes(long waitingBytes) {
        this.waitingBytes = waitingBytes;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Log#executing}; zero unless called. */
    public NodeStatusBuilder executing(Duration executing) {
        this.executing = Objects.requireNonNull(executing, "executing");
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Log#time}; 1970 unless called. */
    public NodeStatusBuilder logTime(Instant logTime) {
        this.logTime = Objects.requireNonNull(logTime, "logTime");
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Log#rebuilding}; false unless called. */
    public NodeStatusBuilder rebuilding(boolean rebuilding) {
        this.rebuilding = rebuilding;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Snapshots#slot}; 0 unless called. */
    public NodeStatusBuilder snapshotSlot(long snapshotSlot) {
        this.snapshotSlot = snapshotSlot;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Snapshots#time}; null unless called. */
    public NodeStatusBuilder snapshotTime(@Nullable Instant snapshotTime) {
        this.snapshotTime = snapshotTime;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Snapshots#transfers}; none unless called. */
    public NodeStatusBuilder transfers(List<SnapshotTransfer> transfers) {
        this.transfers = List.copyOf(transfers);
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Storage#id}; 0 unless called. */
    public NodeStatusBuilder storageId(long storageId) {
        this.storageId = storageId;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Storage#bootCount}; 1 unless called. */
    public NodeStatusBuilder bootCount(long bootCount) {
        this.bootCount = bootCount;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Storage#durablePosition}; 0 unless called. */
    public NodeStatusBuilder durablePosition(long durablePosition) {
        this.durablePosition = durablePosition;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Storage#disk}; plenty unless called. */
    public NodeStatusBuilder disk(DiskSpace disk) {
        this.disk = Objects.requireNonNull(disk, "disk");
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Storage#writing}; zero unless called. */
    public NodeStatusBuilder writing(Duration writing) {
        this.writing = Objects.requireNonNull(writing, "writing");
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Storage#readsPastCache}; true unless called. */
    public NodeStatusBuilder readsPastCache(boolean readsPastCache) {
        this.readsPastCache = readsPastCache;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Load#pendingCalls}; 0 unless called. */
    public NodeStatusBuilder pendingCalls(int pendingCalls) {
        this.pendingCalls = pendingCalls;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Load#pendingCallsMax}; the default of {@link Limits} unless called. */
    public NodeStatusBuilder pendingCallsMax(int pendingCallsMax) {
        this.pendingCallsMax = pendingCallsMax;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Load#pendingBytes}; 0 unless called. */
    public NodeStatusBuilder pendingBytes(long pendingBytes) {
        this.pendingBytes = pendingBytes;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Load#memoryBytes}; 0 unless called. */
    public NodeStatusBuilder memoryBytes(long memoryBytes) {
        this.memoryBytes = memoryBytes;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Load#memoryBytesMax}; the default of {@link Limits} unless called. */
    public NodeStatusBuilder memoryBytesMax(long memoryBytesMax) {
        this.memoryBytesMax = memoryBytesMax;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Load#sessions}; 0 unless called. */
    public NodeStatusBuilder sessions(int sessions) {
        this.sessions = sessions;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Load#framesDropped}; 0 unless called. */
    public NodeStatusBuilder framesDropped(long framesDropped) {
        this.framesDropped = framesDropped;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Peers#connected}; none unless called. */
    public NodeStatusBuilder connected(List<Integer> connected) {
        this.connected = List.copyOf(connected);
        return this;
    }

    /**
     * Sets {@link NodeStatus.Members#members}.
     *
     * @param members the ids, ascending
     * @param settled as {@link NodeStatus.Members#isSettled}
     * @return this
     */
    public NodeStatusBuilder members(List<Integer> members, boolean settled) {
        this.members = List.copyOf(members);
        this.settled = settled;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Members#awaitedFounders}; none unless called. */
    public NodeStatusBuilder awaitedFounders(List<Integer> awaitedFounders) {
        this.awaitedFounders = List.copyOf(awaitedFounders);
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Members#version}; 0 unless called. */
    public NodeStatusBuilder version(int version) {
        this.version = version;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Members#ownVersion}; 0 unless called. */
    public NodeStatusBuilder ownVersion(int ownVersion) {
        this.ownVersion = ownVersion;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Members#valueBytes}; 0 unless called. */
    public NodeStatusBuilder valueBytes(int valueBytes) {
        this.valueBytes = valueBytes;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Members#origin}; empty unless called. */
    public NodeStatusBuilder origin(String origin) {
        this.origin = Objects.requireNonNull(origin, "origin");
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Members#zones}; none unless called. */
    public NodeStatusBuilder zones(Map<Integer, String> zones) {
        this.zones = Collections.unmodifiableMap(new TreeMap<>(zones));
        return this;
    }

    /** {@return this} Sets {@link NodeStatus.Members#phase1} and {@link NodeStatus.Members#phase2}; 0 unless called. */
    public NodeStatusBuilder quorums(int phase1, int phase2) {
        this.phase1 = phase1;
        this.phase2 = phase2;
        return this;
    }

    /** {@return this} Sets {@link NodeStatus#security}; no certificates and no keys unless called. */
    public NodeStatusBuilder security(SecurityStatus security) {
        this.security = Objects.requireNonNull(security, "security");
        return this;
    }

    /** {@return the status} */
    public NodeStatus build() {
        return new NodeStatus(this);
    }
}
