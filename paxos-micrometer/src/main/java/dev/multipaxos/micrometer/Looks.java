package dev.multipaxos.micrometer;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.NodeStatus.Role;
import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.spi.DiskSpace;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What can be seen of a node at any time: read from its status when somebody asks. */
final class Looks {
    private static final Logger LOG = LoggerFactory.getLogger(Looks.class);
    private static final String PEER_CONNECTED = "paxos.peer.connected";

    private final PaxosNode<?, ?> node;
    private final Series series;
    private final Map<Integer, Meter> peers = new HashMap<>(); // guarded by this
    private boolean hasSeenChange; // guarded by this

    Looks(PaxosNode<?, ?> node, Series series) {
        this.node = node;
        this.series = series;
        role();
        health();
        slots();
        disk();
        load();
        SecurityGauges.register(series, "paxos.", () -> node.status().security());
        // An earlier node with the same tags may have known members that have left since.
        series.takeAll(PEER_CONNECTED, "peer");
    }

    private void role() {
        Meter before = series.take("paxos.role", Tags.of("role", Series.word(Role.STOPPED)));
        if (before instanceof Gauge stopped && stopped.value() == 0) {
            LOG.warn(
                    "the metrics of node {} take the place of others with the same tags, whose node still runs. If that is one of"
                            + " another cluster, give each a tag of its own, as in new PaxosMetrics(node, Tags.of(\"cluster\","
                            + " \"orders\")); if it is the same node, bind it once",
                    node.status().node());
        }
        for (Role role : Role.values()) {
            gauge(
                    "paxos.role",
                    null,
                    "1 for what the node does",
                    Tags.of("role", Series.word(role)),
                    s -> is(s.role() == role));
        }
        gauge("paxos.failed", null, "1 if the node has stopped by itself", s -> is(hasFailed(s)));
        gauge("paxos.leader", null, "The id of the leader; 0 if none is known", NodeStatus::leader);
        total(
                "paxos.ballots",
                null,
                "Attempts to lead, of all members",
                s -> s.ballot().round());
        gauge(
                "paxos.members",
                null,
                "How many members there are",
                s -> s.membership().members().size());
    }

    private void health() {
        gauge("paxos.ready", null, "1 if the node does its work", Looks::ready);
        for (NodeHealth.Reason reason : NodeHealth.Reason.values()) {
            if (reason != NodeHealth.Reason.STOPPED) { // which its role tells, and whether it should have
                gauge(
                        "paxos.problem",
                        null,
                        "1 for what is wrong with the node",
                        Tags.of("reason", Series.word(reason)),
                        s -> is(s.health().has(reason)));
            }
        }
    }

    private static double ready(NodeStatus status) {
        return status.role() == Role.STOPPED ? Double.NaN : is(status.health().isReady());
    }

    /** A member that was removed stops, too, as it should. */
    private static boolean hasFailed(NodeStatus status) {
        Throwable failure = status.failure();
        return failure != null
                && !(failure instanceof StorageRefused refused && refused.reason() == StorageRefused.Reason.REMOVED);
    }

    private void slots() {
        gauge(
                "paxos.slots.chosen",
                null,
                "The end of the log, as far as the node has it",
                s -> s.log().chosenUpTo());
        gauge(
                "paxos.slots.executed",
                null,
                "The last slot that was executed",
                s -> s.log().executedSlot());
        gauge("paxos.lag.slots", null, "Slots that are chosen and not executed here", Looks::lag);
        gauge(
                "paxos.lag.size",
                "bytes",
                "Chosen commands that wait for the state machine",
                s -> s.log().waitingBytes());
        gauge(
                "paxos.lag.time",
                "seconds",
                "Age of the last slot that was executed, if there are more",
                Looks::lagSeconds);
        gauge(
                "paxos.log.time",
                "seconds",
                "Time of the log, since 1970",
                s -> seconds(s.log().time().toEpochMilli()));
        gauge("paxos.clock", "seconds", "Time of the machine, since 1970", s -> seconds(System.currentTimeMillis()));
        gauge(
                "paxos.rebuilding",
                null,
                "1 while the node gets back what its disk has lost",
                s -> is(s.log().rebuilding()));
    }

    private static long lag(NodeStatus status) {
        return status.log().knownUpTo() - status.log().executedSlot();
    }

    private static double lagSeconds(NodeStatus status) {
        long last = status.log().time().toEpochMilli();
        boolean isBehind = status.role() != Role.STOPPED && last > 0 && lag(status) > 0;
        return isBehind ? Math.max(0, seconds(System.currentTimeMillis() - last)) : 0;
    }

    private static double seconds(long millis) {
        return millis / 1_000.0;
    }

    private void disk() {
        for (DiskSpace.Level level : DiskSpace.Level.values()) {
            gauge(
                    "paxos.disk.room",
                    null,
                    "1 for how much room there is",
                    Tags.of("level", Series.word(level)),
                    s -> is(s.storage().disk().level() == level));
        }
        gauge(
                "paxos.disk.usable",
                "bytes",
                "Room on the disk",
                s -> usable(s.storage().disk()));
        total(
                "paxos.journal.written",
                "bytes",
                "Journal that was written",
                s -> s.storage().durablePosition());
        gauge(
                "paxos.snapshot.slot",
                null,
                "The last slot in the newest snapshot",
                s -> s.snapshot().slot());
        gauge(
                "paxos.snapshot.time",
                "seconds",
                "When it was written, since 1970; 0 if there is none",
                Looks::snapshotTime);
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
                "paxos.calls.waiting",
                null,
                "Calls that wait here, of clients, too",
                s -> s.load().pendingCalls());
        gauge(
                "paxos.calls.max",
                null,
                "Calls that may wait (Limits.pendingCalls)",
                s -> s.load().pendingCallsMax());
        gauge(
                "paxos.memory.used",
                "bytes",
                "Payload that the node holds",
                s -> s.load().memoryBytes());
        gauge(
                "paxos.memory.max",
                "bytes",
                "Payload that it may hold (Limits.memoryBytes)",
                s -> s.load().memoryBytesMax());
        gauge("paxos.sessions", null, "Open sessions", s -> s.load().sessions());
        total(
                "paxos.frames.dropped",
                null,
                "Frames that were refused or found no room",
                s -> s.load().framesDropped());
    }

    private static int is(boolean fact) {
        return fact ? 1 : 0;
    }

    private void gauge(String name, @Nullable String unit, String says, Function<NodeStatus, Number> value) {
        gauge(name, unit, says, Tags.empty(), value);
    }

    private void gauge(String name, @Nullable String unit, String says, Tags own, Function<NodeStatus, Number> value) {
        series.gauge(name, unit, says, own, () -> value.apply(node.status()));
    }

    private void total(String name, @Nullable String unit, String says, Function<NodeStatus, Number> value) {
        series.total(name, unit, says, () -> value.apply(node.status()));
    }

    /** A node that has stopped reaches nobody, which is no sign of trouble with the others. */
    private static double reaches(NodeStatus status, int member) {
        return status.role() == Role.STOPPED
                ? Double.NaN
                : is(status.peers().connected().contains(member));
    }

    /** Follows the members in the status, until the first change is reported. */
    synchronized void lookAtMembers() {
        if (!hasSeenChange) {
            keepPeers(node.status().membership().members());
        }
    }

    /** A change is reported when it is chosen. The status shows it only after the state machine has reached it. */
    synchronized void membersChanged(Set<Integer> members) {
        hasSeenChange = true;
        keepPeers(members);
    }

    /** Keeps one gauge for each other member. */
    private void keepPeers(Collection<Integer> members) {
        int self = node.status().node();
        peers.entrySet().removeIf(peer -> {
            boolean gone = !members.contains(peer.getKey());
            if (gone) {
                series.remove(peer.getValue());
            }
            return gone;
        });
        for (int member : members) {
            if (member != self && !peers.containsKey(member)) {
                peers.put(
                        member,
                        series.gauge(
                                PEER_CONNECTED,
                                null,
                                "1 if the node can reach the member",
                                Tags.of("peer", Integer.toString(member)),
                                () -> reaches(node.status(), member)));
            }
        }
    }
}
