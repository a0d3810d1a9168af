package dev.multipaxos;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.spi.ClientConnections;
import dev.multipaxos.spi.DiskSpace;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Builds a {@link NodeStatus}, for example in a test. Create a builder with {@link NodeStatus#builder}. */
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
    Duration lag = Duration.ZERO;
    Instant logTime = Instant.EPOCH;
    boolean rebuilding;
    String commitObstacle = "";
    String divergence = "";
    boolean outvoted;
    List<CursorStatus> cursors = List.of();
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
    List<StoreStatus> stores = List.of();
    String storeFullReason = "";
    List<String> storeBlockers = List.of();
    String trimObstacle = "";
    boolean damaged;
    String missingMarker = "";
    int pendingCalls;
    int pendingCallsMax = Limits.defaults().pendingCalls();
    long pendingBytes;
    long memoryBytes;
    long memoryBytesMax = Limits.defaults().memoryBytes();
    int sessions;
    long framesDropped;
    List<String> workProblems = List.of();
    ClientConnections clientConnections = ClientConnections.NONE;
    List<Integer> connected = List.of();
    Map<Integer, Duration> roundTrips = Map.of();
    Map<Integer, Duration> lags = Map.of();
    List<Slowdown> slowdowns = List.of();
    List<Integer> members = List.of();
    boolean settled = true;
    List<Integer> awaitedFounders = List.of();
    int version;
    int ownVersion;
    int valueBytes;
    String cluster = "";
    Map<Integer, String> addresses = Map.of();
    String origin = "";
    String joining = "";
    List<Integer> unlisted = List.of();
    Map<Integer, String> zones = Map.of();
    int phase1;
    int phase2;
    SecurityStatus security = SecurityStatus.NONE;
    List<String> portGaps = List.of();
    boolean bootstrapAllowed;
    List<String> ephemeralStorage = List.of();

    NodeStatusBuilder() {}

    /** Sets {@link NodeStatus#node}. The default is 1. */
    public NodeStatusBuilder node(int node) {
        this.node = node;
        return this;
    }

    /** Sets {@link NodeStatus#group}. The default is 1. */
    public NodeStatusBuilder group(int group) {
        this.group = group;
        return this;
    }

    /** Sets {@link NodeStatus#role}. The default is {@link NodeStatus.Role#FOLLOWER}. */
    public NodeStatusBuilder role(NodeStatus.Role role) {
        this.role = Objects.requireNonNull(role, "role");
        return this;
    }

    /** Sets {@link NodeStatus#leader}. The default is 0. */
    public NodeStatusBuilder leader(int leader) {
        this.leader = leader;
        return this;
    }

    /** Sets {@link NodeStatus#ballot}. The default is {@link Ballot#ZERO}. */
    public NodeStatusBuilder ballot(Ballot ballot) {
        this.ballot = Objects.requireNonNull(ballot, "ballot");
        return this;
    }

    /** Sets {@link NodeStatus#port}. The default is 0. */
    public NodeStatusBuilder port(int port) {
        this.port = port;
        return this;
    }

    /** Sets {@link NodeStatus#failure}. The default is null. */
    public NodeStatusBuilder failure(@Nullable Throwable failure) {
        this.failure = failure;
        return this;
    }

    /** Sets {@link NodeStatus.Log#chosenUpTo}. The default is 0. */
    public NodeStatusBuilder chosenUpTo(long chosenUpTo) {
        this.chosenUpTo = chosenUpTo;
        return this;
    }

    /** Sets {@link NodeStatus.Log#knownUpTo}. The status reports the higher of this value and {@link #chosenUpTo}. */
    public NodeStatusBuilder knownUpTo(long knownUpTo) {
        this.knownUpTo = knownUpTo;
        return this;
    }

    /** Sets {@link NodeStatus.Log#executedSlot}. The default is 0. */
    public NodeStatusBuilder executedSlot(long executedSlot) {
        this.executedSlot = executedSlot;
        return this;
    }

    /** Sets {@link NodeStatus.Log#clearedUpTo}. The default is 0. */
    public NodeStatusBuilder clearedUpTo(long clearedUpTo) {
        this.clearedUpTo = clearedUpTo;
        return this;
    }

    /** Sets {@link NodeStatus.Log#waitingBytes}. The default is 0. */
    public NodeStatusBuilder waitingBytes(long waitingBytes) {
        this.waitingBytes = waitingBytes;
        return this;
    }

    /** Sets {@link NodeStatus.Log#executing}. The default is zero. */
    public NodeStatusBuilder executing(Duration executing) {
        this.executing = Objects.requireNonNull(executing, "executing");
        return this;
    }

    /** Sets {@link NodeStatus.Log#lag}. The default is zero. */
    public NodeStatusBuilder lag(Duration lag) {
        this.lag = Objects.requireNonNull(lag, "lag");
        return this;
    }

    /** Sets {@link NodeStatus.Log#time}. The default is the epoch. */
    public NodeStatusBuilder logTime(Instant logTime) {
        this.logTime = Objects.requireNonNull(logTime, "logTime");
        return this;
    }

    /** Sets {@link NodeStatus.Log#rebuilding}. The default is false. */
    public NodeStatusBuilder rebuilding(boolean rebuilding) {
        this.rebuilding = rebuilding;
        return this;
    }

    /** Sets {@link NodeStatus.Log#commitObstacle}. The default is empty. */
    public NodeStatusBuilder commitObstacle(String commitObstacle) {
        this.commitObstacle = Objects.requireNonNull(commitObstacle, "commitObstacle");
        return this;
    }

    /** Sets {@link NodeStatus.Log#divergence} and {@link NodeStatus.Log#isOutvoted}. The default is no divergence. */
    public NodeStatusBuilder divergence(String divergence, boolean outvoted) {
        this.divergence = Objects.requireNonNull(divergence, "divergence");
        this.outvoted = outvoted;
        return this;
    }

    /** Sets {@link NodeStatus.Snapshots#slot}. The default is 0. */
    public NodeStatusBuilder snapshotSlot(long snapshotSlot) {
        this.snapshotSlot = snapshotSlot;
        return this;
    }

    /** Sets {@link NodeStatus.Snapshots#time}. The default is null. */
    public NodeStatusBuilder snapshotTime(@Nullable Instant snapshotTime) {
        this.snapshotTime = snapshotTime;
        return this;
    }

    /** Sets {@link NodeStatus.Snapshots#transfers}. The default is empty. */
    public NodeStatusBuilder transfers(List<SnapshotTransfer> transfers) {
        this.transfers = List.copyOf(transfers);
        return this;
    }

    /** Sets {@link NodeStatus.Storage#id}. The default is 0. */
    public NodeStatusBuilder storageId(long storageId) {
        this.storageId = storageId;
        return this;
    }

    /** Sets {@link NodeStatus.Storage#bootCount}. The default is 1. */
    public NodeStatusBuilder bootCount(long bootCount) {
        this.bootCount = bootCount;
        return this;
    }

    /** Sets {@link NodeStatus.Storage#durablePosition}. The default is 0. */
    public NodeStatusBuilder durablePosition(long durablePosition) {
        this.durablePosition = durablePosition;
        return this;
    }

    /** Sets {@link NodeStatus.Storage#disk}. The default is {@link DiskSpace#PLENTY}. */
    public NodeStatusBuilder disk(DiskSpace disk) {
        this.disk = Objects.requireNonNull(disk, "disk");
        return this;
    }

    /** Sets {@link NodeStatus.Storage#writing}. The default is zero. */
    public NodeStatusBuilder writing(Duration writing) {
        this.writing = Objects.requireNonNull(writing, "writing");
        return this;
    }

    /** Sets {@link NodeStatus.Storage#readsPastCache}. The default is true. */
    public NodeStatusBuilder readsPastCache(boolean readsPastCache) {
        this.readsPastCache = readsPastCache;
        return this;
    }

    /** Sets {@link NodeStatus.Storage#stores}. The default is empty. */
    public NodeStatusBuilder stores(List<StoreStatus> stores) {
        this.stores = List.copyOf(stores);
        return this;
    }

    /** Sets {@link NodeStatus.Storage#storeFullReason}. The default is empty. */
    public NodeStatusBuilder storeFullReason(String storeFullReason) {
        this.storeFullReason = Objects.requireNonNull(storeFullReason, "storeFullReason");
        return this;
    }

    /** Sets {@link NodeStatus.Storage#storeBlockers}. The default is empty. */
    public NodeStatusBuilder storeBlockers(List<String> storeBlockers) {
        this.storeBlockers = List.copyOf(storeBlockers);
        return this;
    }

    /** Sets {@link NodeStatus.Storage#trimObstacle}. The default is empty. */
    public NodeStatusBuilder trimObstacle(String trimObstacle) {
        this.trimObstacle = Objects.requireNonNull(trimObstacle, "trimObstacle");
        return this;
    }

    /** Sets {@link NodeStatus.Storage#missingMarker}. The default is empty. */
    public NodeStatusBuilder missingMarker(String missingMarker) {
        this.missingMarker = Objects.requireNonNull(missingMarker, "missingMarker");
        return this;
    }

    /** Sets {@link NodeStatus.Storage#damaged}. The default is false. */
    public NodeStatusBuilder damaged(boolean damaged) {
        this.damaged = damaged;
        return this;
    }

    /** Sets {@link NodeStatus.Load#pendingCalls}. The default is 0. */
    public NodeStatusBuilder pendingCalls(int pendingCalls) {
        this.pendingCalls = pendingCalls;
        return this;
    }

    /** Sets {@link NodeStatus.Load#pendingCallsMax}. The default is taken from {@link Limits#defaults}. */
    public NodeStatusBuilder pendingCallsMax(int pendingCallsMax) {
        this.pendingCallsMax = pendingCallsMax;
        return this;
    }

    /** Sets {@link NodeStatus.Load#pendingBytes}. The default is 0. */
    public NodeStatusBuilder pendingBytes(long pendingBytes) {
        this.pendingBytes = pendingBytes;
        return this;
    }

    /** Sets {@link NodeStatus.Load#memoryBytes}. The default is 0. */
    public NodeStatusBuilder memoryBytes(long memoryBytes) {
        this.memoryBytes = memoryBytes;
        return this;
    }

    /** Sets {@link NodeStatus.Load#memoryBytesMax}. The default is taken from {@link Limits#defaults}. */
    public NodeStatusBuilder memoryBytesMax(long memoryBytesMax) {
        this.memoryBytesMax = memoryBytesMax;
        return this;
    }

    /** Sets {@link NodeStatus.Load#sessions}. The default is 0. */
    public NodeStatusBuilder sessions(int sessions) {
        this.sessions = sessions;
        return this;
    }

    /** Sets {@link NodeStatus.Load#clientConnections}. The default is {@link ClientConnections#NONE}. */
    public NodeStatusBuilder clientConnections(ClientConnections clientConnections) {
        this.clientConnections = Objects.requireNonNull(clientConnections, "clientConnections");
        return this;
    }

    /** Sets {@link NodeStatus.Load#framesDropped}. The default is 0. */
    public NodeStatusBuilder framesDropped(long framesDropped) {
        this.framesDropped = framesDropped;
        return this;
    }

    /** Sets {@link NodeStatus.Peers#connected}. The default is empty. */
    public NodeStatusBuilder connected(List<Integer> connected) {
        this.connected = List.copyOf(connected);
        return this;
    }

    /** Sets {@link NodeStatus.Peers#roundTrips}. The default is empty. */
    public NodeStatusBuilder roundTrips(Map<Integer, Duration> roundTrips) {
        this.roundTrips = Collections.unmodifiableMap(new TreeMap<>(roundTrips));
        return this;
    }

    /** Sets {@link NodeStatus.Peers#lags}. The default is empty. */
    public NodeStatusBuilder lags(Map<Integer, Duration> lags) {
        this.lags = Collections.unmodifiableMap(new TreeMap<>(lags));
        return this;
    }

    /** Sets {@link NodeStatus.Peers#slowdowns}. The default is empty. */
    public NodeStatusBuilder slowdowns(List<Slowdown> slowdowns) {
        this.slowdowns = List.copyOf(slowdowns);
        return this;
    }

    /**
     * Sets {@link NodeStatus.Members#members}.
     *
     * @param members the ids of the members, in ascending order
     * @param settled the value of {@link NodeStatus.Members#isSettled}
     */
    public NodeStatusBuilder members(List<Integer> members, boolean settled) {
        this.members = List.copyOf(members);
        this.settled = settled;
        return this;
    }

    /** Sets {@link NodeStatus.Members#awaitedFounders}. The default is empty. */
    public NodeStatusBuilder awaitedFounders(List<Integer> awaitedFounders) {
        this.awaitedFounders = List.copyOf(awaitedFounders);
        return this;
    }

    /** Sets {@link NodeStatus.Members#version}. The default is 0. */
    public NodeStatusBuilder version(int version) {
        this.version = version;
        return this;
    }

    /** Sets {@link NodeStatus.Members#ownVersion}. The default is 0. */
    public NodeStatusBuilder ownVersion(int ownVersion) {
        this.ownVersion = ownVersion;
        return this;
    }

    /** Sets {@link NodeStatus.Members#valueBytes}. The default is 0. */
    public NodeStatusBuilder valueBytes(int valueBytes) {
        this.valueBytes = valueBytes;
        return this;
    }

    /** Sets {@link NodeStatus.Members#cluster}. The default is empty. */
    public NodeStatusBuilder cluster(String cluster) {
        this.cluster = Objects.requireNonNull(cluster, "cluster");
        return this;
    }

    /** Sets {@link NodeStatus.Members#addresses}. The default is empty. */
    public NodeStatusBuilder addresses(Map<Integer, String> addresses) {
        this.addresses = Collections.unmodifiableMap(new TreeMap<>(addresses));
        return this;
    }

    /** Sets {@link NodeStatus.Members#origin}. The default is empty. */
    public NodeStatusBuilder origin(String origin) {
        this.origin = Objects.requireNonNull(origin, "origin");
        return this;
    }

    /**
     * Sets {@link NodeStatus.Members#joining}.
     *
     * @param joining why the node has not joined its cluster; empty if it has
     */
    public NodeStatusBuilder joining(String joining) {
        this.joining = Objects.requireNonNull(joining, "joining");
        return this;
    }

    /**
     * Sets {@link NodeStatus.Members#unlisted}.
     *
     * @param unlisted the nodes that the address list does not name
     */
    public NodeStatusBuilder unlisted(List<Integer> unlisted) {
        this.unlisted = List.copyOf(unlisted);
        return this;
    }

    /** Sets {@link NodeStatus.Members#zones}. The default is empty. */
    public NodeStatusBuilder zones(Map<Integer, String> zones) {
        this.zones = Collections.unmodifiableMap(new TreeMap<>(zones));
        return this;
    }

    /** Sets {@link NodeStatus.Members#phase1} and {@link NodeStatus.Members#phase2}. Both default to 0. */
    public NodeStatusBuilder quorums(int phase1, int phase2) {
        this.phase1 = phase1;
        this.phase2 = phase2;
        return this;
    }

    /** Sets {@link NodeStatus#security}. The default is {@link SecurityStatus#NONE}. */
    public NodeStatusBuilder security(SecurityStatus security) {
        this.security = Objects.requireNonNull(security, "security");
        return this;
    }

    /** Sets {@link NodeStatus.Log#cursors}. The default is empty. */
    public NodeStatusBuilder cursors(List<CursorStatus> cursors) {
        this.cursors = List.copyOf(cursors);
        return this;
    }

    /** Sets {@link NodeStatus.Load#workProblems}. The default is empty. */
    public NodeStatusBuilder workProblems(List<String> workProblems) {
        this.workProblems = List.copyOf(workProblems);
        return this;
    }

    /** Sets {@link NodeStatus#portGaps}. The default is empty. */
    public NodeStatusBuilder portGaps(List<String> portGaps) {
        this.portGaps = List.copyOf(portGaps);
        return this;
    }

    /** Sets {@link NodeStatus#bootstrapAllowed}. The default is false. */
    public NodeStatusBuilder bootstrapAllowed(boolean bootstrapAllowed) {
        this.bootstrapAllowed = bootstrapAllowed;
        return this;
    }

    /** Sets {@link NodeStatus#ephemeralStorage}. The default is empty. */
    public NodeStatusBuilder ephemeralStorage(List<String> ephemeralStorage) {
        this.ephemeralStorage = List.copyOf(ephemeralStorage);
        return this;
    }

    /** {@return a status with the values of this builder} */
    public NodeStatus build() {
        return new NodeStatus(this);
    }
}
