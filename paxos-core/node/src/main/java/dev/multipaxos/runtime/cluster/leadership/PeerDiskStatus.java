package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the nodes that report a full disk. A membership change does not count these nodes as available. Otherwise a
 * new node whose disk is too full to store the log could replace a healthy member. Messages may be lost, so a report is
 * repeated periodically and expires when the repetitions stop. Nodes with a request service also
 * report their free space, for the {@link DiskReservePolicy}. Owned by the event loop.
 */
public final class PeerDiskStatus implements Deadlines.Task {

    /** The number of repeat intervals after which a report expires. */
    private static final int REPEATS = 4;

    private static final ControlMessage.DiskFull NOTHING = new ControlMessage.DiskFull("");

    /** A node's latest report. */
    private record DiskFullReport(ControlMessage.DiskFull message, long atNanos) {
        boolean statesFreeSpace() {
            return message.usableBytes() > 0 || message.isLow();
        }
    }

    private final int self;
    private final PeerNetwork network;
    private final TurnClock clock;
    private final long repeatNanos;
    private final TreeMap<Integer, DiskFullReport> reports = new TreeMap<>();
    private ControlMessage.DiskFull own = NOTHING;
    private long lastSentNanos;
    private boolean hasChanged; // whether a report or a connection may have changed since takeChanged

    PeerDiskStatus(int self, PeerNetwork network, TurnClock clock, long repeatNanos) {
        this.self = self;
        this.network = network;
        this.clock = clock;
        this.repeatNanos = repeatNanos;
    }

    /** Notifies all connected peers if the status of this node's disk has changed. */
    void changed(String problem) {
        if (!problem.equals(own.why())) {
            own = new ControlMessage.DiskFull(problem, own.usableBytes(), own.isLow());
            sendToAll();
        }
    }

    /** Notifies all connected peers if this node's free space has changed by more than a sixteenth. */
    void measured(String problem, long usableBytes, boolean isLow) {
        if (isLow != own.isLow() || Math.abs(usableBytes - own.usableBytes()) > own.usableBytes() / 16) {
            own = new ControlMessage.DiskFull(problem, usableBytes, isLow);
            sendToAll();
        }
    }

    /** {@return whether {@link #reportOf} may have changed since the last call} */
    boolean takeChanged() {
        boolean changed = hasChanged;
        hasChanged = false;
        return changed;
    }

    /** {@return the report of this node or of a reachable peer, even if it has nothing to report; otherwise null} */
    ControlMessage.@Nullable DiskFull reportOf(int node) {
        if (node == self) {
            return own;
        } else if (!network.isReachable(node)) {
            return null;
        }
        DiskFullReport report = reports.get(node);
        return report == null ? NOTHING : report.message();
    }

    /** Starts to repeat this node's report, and to discard the expired reports of other nodes. */
    public void start() {
        clock.deadlines().whileActive(nowNanos -> hasChanged = true); // A connection may have changed.
        clock.deadlines().every(repeatNanos / 2, this);
    }

    @Override
    public void onDeadline(long nowNanos) {
        hasChanged = true;
        if (!own.equals(NOTHING) && clock.nowNanos() - lastSentNanos >= repeatNanos) {
            sendToAll();
        }
        if (!reports.isEmpty()) {
            reports.entrySet().removeIf(report -> isExpired(report.getKey(), report.getValue()));
        }
    }

    /** A connected node that reports its free space repeats even good news, so its silence is not good news. */
    private boolean isExpired(int node, DiskFullReport report) {
        return clock.nowNanos() - report.atNanos() > REPEATS * repeatNanos
                && !(report.statesFreeSpace() && network.isConnected(node));
    }

    private void sendToAll() {
        lastSentNanos = clock.nowNanos();
        // a leader treats its own full disk like the full disk of any other node
        onReport(self, own);
        network.connected().forEach(this::sendTo);
    }

    /** Sends this node's report, if any, to a peer that has just connected. */
    public void connected(int node) {
        // The peer may have restarted, and sends such a report again if it still holds.
        reports.computeIfPresent(node, (peer, report) -> report.statesFreeSpace() ? null : report);
        if (!own.equals(NOTHING)) {
            sendTo(node);
        }
    }

    private void sendTo(int node) {
        if (network.hasAnnounced(node)) {
            network.send(node, own);
        }
    }

    public void onReport(int node, ControlMessage.DiskFull report) {
        hasChanged = true;
        if (report.equals(NOTHING)) {
            reports.remove(node);
        } else {
            reports.put(node, new DiskFullReport(report, clock.nowNanos()));
        }
    }

    /** {@return the nodes with a full disk, ascending} */
    public List<Integer> nodes() {
        return reports.keySet().stream().filter(node -> !of(node).isEmpty()).toList();
    }

    /** {@return a node's human-readable report; empty if its disk is not known to be full} */
    public String of(int node) {
        DiskFullReport report = reports.get(node);
        return report == null ? "" : report.message().why();
    }
}
