package dev.multipaxos.micrometer;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.NodeStatus.Role;
import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.Slowdown;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.util.OneLineLog;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Registers the gauges that read the status of a node or a host whenever the registry polls them. */
final class StatusGauges {
    private static final OneLineLog LOG = OneLineLog.of(StatusGauges.class);
    private static final String PEER_CONNECTED = "paxos.peer.connected";
    private static final String PEER_ROUND_TRIP = "paxos.peer.round.trip";
    private static final String PEER_LAG = "paxos.peer.lag";
    private static final String SLOWDOWN = "paxos.slowdown";

    private final StatusSource source;
    private final int self;
    private final MeterSet meterSet;
    private final Map<Integer, List<Meter>> peers = new HashMap<>(); // guarded by this
    private boolean hasSeenChange; // guarded by this

    StatusGauges(StatusSource source, int self, MeterSet meterSet) {
        this.source = source;
        this.self = self;
        this.meterSet = meterSet;
        role();
        health();
        slots();
        disk();
        load();
        SecurityGauges.register(meterSet, "paxos.", () -> source.status().security());
        // An earlier node with the same tags may have registered gauges for members that have since left the cluster.
        meterSet.evictAll(PEER_CONNECTED, "peer");
        meterSet.evictAll(PEER_ROUND_TRIP, "peer");
        meterSet.evictAll(PEER_LAG, "peer");
        meterSet.evictAll(SLOWDOWN, "peer", "cause");
    }

    private void role() {
        Meter before = meterSet.evict("paxos.role", Tags.of("role", MeterSet.tagValue(Role.STOPPED)));
        if (before instanceof Gauge stopped && stopped.value() == 0) {
            LOG.warn(
                    "the metrics of node {} replace those of a running node, because both have the"
                            + " same tags. If the running node belongs to another cluster, give each cluster"
                            + " its own tag, as in new PaxosMetrics(node, Tags.of(\"cluster\", \"orders\"));"
                            + " if it is the same node, bind it only once",
                    self);
        }
        for (Role role : Role.values()) {
            gauge(
                    "paxos.role",
                    null,
                    "1 for the current role of the node",
                    Tags.of("role", MeterSet.tagValue(role)),
                    s -> is(s.role() == role));
        }
        gauge("paxos.failed", null, "1 if the node has stopped because of a failure", s -> is(hasFailed(s)));
        gauge("paxos.leader", null, "Id of the leader; 0 if no leader is known", NodeStatus::leader);
        total(
                "paxos.ballots",
                null,
                "Number of election attempts by all members (the round of the promised ballot)",
                s -> s.ballot().round());
        gauge(
                "paxos.members",
                null,
                "Number of members",
                s -> s.membership().members().size());
    }

    private void health() {
        meterSet.gauge(
                "paxos.ready",
                null,
                "1 if the node is ready to serve requests",
                Tags.empty(),
                () -> ready(source.health()));
        boolean isHost = source instanceof StatusSource.OfHost;
        for (NodeHealth.Reason reason : NodeHealth.Reason.values()) {
            // paxos.role and paxos.failed already show that a node has stopped.
            if (reason != NodeHealth.Reason.STOPPED && (isHost || !reason.isHostOnly())) {
                meterSet.gauge(
                        "paxos.problem",
                        null,
                        "1 for each current health problem of the node",
                        Tags.of("reason", MeterSet.tagValue(reason)),
                        () -> is(source.health().has(reason)));
            }
        }
    }

    private static double ready(NodeHealth health) {
        return health.isLive() ? is(health.isReady()) : Double.NaN;
    }

    /** A removed member also stops with an exception, but that is expected and does not count as a failure. */
    private static boolean hasFailed(NodeStatus status) {
        Throwable failure = status.failure();
        return failure != null
                && !(failure instanceof StorageRefused refused && refused.reason() == StorageRefused.Reason.REMOVED);
    }

    private void slots() {
        gauge(
                "paxos.slots.chosen",
                null,
                "Last slot of the chosen (committed) prefix on this node",
                s -> s.log().chosenUpTo());
        gauge(
                "paxos.slots.executed",
                null,
                "Last slot that was applied",
                s -> s.log().executedSlot());
        meterSet.gauge(
                "paxos.lag.slots",
                null,
                "Number of slots that are chosen but not yet applied on this node",
                Tags.empty(),
                () -> source.backlog().slots());
        meterSet.gauge(
                "paxos.lag.size",
                "bytes",
                "Size of the chosen commands that are waiting to be applied",
                Tags.empty(),
                () -> source.backlog().bytes());
        meterSet.gauge(
                "paxos.lag.time",
                "seconds",
                "Age of the last applied slot if later slots are already chosen; otherwise 0",
                Tags.empty(),
                () -> seconds(source.backlog().longest().toMillis()));
        gauge(
                "paxos.log.time",
                "seconds",
                "Log time, since the Unix epoch",
                s -> seconds(s.log().time().toEpochMilli()));
        gauge(
                "paxos.clock",
                "seconds",
                "Wall-clock time of the machine, since the Unix epoch",
                s -> seconds(System.currentTimeMillis()));
        gauge(
                "paxos.rebuilding",
                null,
                "1 while the node fetches data that its disk has lost",
                s -> is(s.log().rebuilding()));
    }

    private static double seconds(long millis) {
        return millis / 1_000.0;
    }

    private void disk() {
        for (DiskSpace.Level level : DiskSpace.Level.values()) {
            gauge(
                    "paxos.disk.space.level",
                    null,
                    "1 for the current level of free disk space",
                    Tags.of("level", MeterSet.tagValue(level)),
                    s -> is(s.storage().disk().level() == level));
        }
        gauge(
                "paxos.disk.usable",
                "bytes",
                "Usable free disk space",
                s -> usable(s.storage().disk()));
        gauge(
                "paxos.store.disk.usable",
                "bytes",
                "Usable free space on the fullest volume that holds a store; infinite without a store",
                s -> s.storage().stores().stream()
                        .mapToDouble(store -> usable(store.disk()))
                        .min()
                        .orElse(Double.POSITIVE_INFINITY));
        total(
                "paxos.journal.written",
                "bytes",
                "Bytes written to the journal",
                s -> s.storage().durablePosition());
        gauge(
                "paxos.snapshot.slot",
                null,
                "Last slot in the latest snapshot",
                s -> s.snapshot().slot());
        gauge(
                "paxos.snapshot.time",
                "seconds",
                "Time at which the latest snapshot was written, since the Unix epoch; 0 if there is none",
                StatusGauges::snapshotTime);
    }

    private static double usable(DiskSpace disk) {
        return disk.usableBytes() == Long.MAX_VALUE ? Double.POSITIVE_INFINITY : disk.usableBytes();
    }

    private static double snapshotTime(NodeStatus status) {
        Instant time = status.snapshot().time();
        return time == null ? 0 : seconds(time.toEpochMilli());
    }

    private void load() {
        gauge(
                "paxos.calls.pending",
                null,
                "Number of pending requests on this node, including those of remote clients",
                s -> s.load().pendingCalls());
        gauge(
                "paxos.calls.max",
                null,
                "Maximum number of pending requests (Limits.pendingCalls)",
                s -> s.load().pendingCallsMax());
        gauge(
                "paxos.memory.used",
                "bytes",
                "Payload that the node holds in memory",
                s -> s.load().memoryBytes());
        gauge(
                "paxos.memory.max",
                "bytes",
                "Maximum payload in memory (Limits.memoryBytes)",
                s -> s.load().memoryBytesMax());
        gauge("paxos.sessions", null, "Number of open sessions", s -> s.load().sessions());
        total(
                "paxos.frames.dropped",
                null,
                "Number of frames dropped because they were rejected or a queue was full",
                s -> s.load().framesDropped());
    }

    private static int is(boolean fact) {
        return fact ? 1 : 0;
    }

    private void gauge(String name, @Nullable String unit, String description, Function<NodeStatus, Number> value) {
        gauge(name, unit, description, Tags.empty(), value);
    }

    private void gauge(
            String name, @Nullable String unit, String description, Tags own, Function<NodeStatus, Number> value) {
        meterSet.gauge(name, unit, description, own, () -> value.apply(source.status()));
    }

    private void total(String name, @Nullable String unit, String description, Function<NodeStatus, Number> value) {
        meterSet.total(name, unit, description, () -> value.apply(source.status()));
    }

    /**
     * Returns 1 if the node can reach the member, or 0 otherwise. Returns NaN if the node has stopped, because a
     * stopped node's lack of connections does not indicate a problem with its peers.
     */
    private static double reaches(NodeStatus status, int member) {
        return status.role() == Role.STOPPED
                ? Double.NaN
                : is(status.peers().connected().contains(member));
    }

    /**
     * Creates the gauges of each member. The supplier reads the members from the node's current status. Has no
     * effect if {@link #membersChanged} has already been called.
     */
    synchronized void initPeerGauges(Supplier<List<Integer>> members) {
        if (!hasSeenChange) {
            keepPeers(members.get());
        }
    }

    /**
     * Updates the peer gauges when a membership change is chosen. The node's status is not used here, because a change
     * appears in the status only after it has been applied.
     */
    synchronized void membersChanged(Set<Integer> members) {
        hasSeenChange = true;
        keepPeers(members);
    }

    /** Keeps the gauges of each member. */
    private void keepPeers(Collection<Integer> members) {
        peers.entrySet().removeIf(peer -> {
            boolean gone = !members.contains(peer.getKey());
            if (gone) {
                peer.getValue().forEach(meterSet::remove);
            }
            return gone;
        });
        members.forEach(member -> peers.computeIfAbsent(member, this::memberGauges));
    }

    private List<Meter> memberGauges(int member) {
        List<Meter> gauges = new ArrayList<>();
        String id = Integer.toString(member);
        for (Slowdown.Cause cause : Slowdown.Cause.values()) {
            gauges.add(meterSet.gauge(
                    SLOWDOWN,
                    null,
                    "1 for each condition that slows down a member, as this node sees it",
                    Tags.of("peer", id, "cause", MeterSet.tagValue(cause)),
                    () -> is(source.status().peers().slowdowns().stream()
                            .anyMatch(one -> one.member() == member && one.cause() == cause))));
        }
        if (member != self) {
            Tags peer = Tags.of("peer", id);
            gauges.add(meterSet.gauge(
                    PEER_CONNECTED,
                    null,
                    "1 if the node can reach the member",
                    peer,
                    () -> reaches(source.status(), member)));
            gauges.add(meterSet.gauge(
                    PEER_ROUND_TRIP,
                    "seconds",
                    "Smoothed round trip to the member",
                    peer,
                    () -> secondsOf(source.status().peers().roundTrips(), member)));
            gauges.add(meterSet.gauge(
                    PEER_LAG,
                    "seconds",
                    "How long the oldest chosen slot that the member has not applied has been waiting",
                    peer,
                    () -> secondsOf(source.status().peers().lags(), member)));
        }
        return gauges;
    }

    private static double secondsOf(Map<Integer, Duration> times, int member) {
        Duration time = times.get(member);
        return time == null ? Double.NaN : time.toNanos() / 1e9;
    }
}
