package dev.multipaxos.runtime.leadership;

import dev.multipaxos.runtime.loop.TurnClock;
import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Tracks the nodes that report a full disk. A membership change does not count these nodes as available. Otherwise a
 * new node whose disk is too full to store the log could replace a healthy member. Messages may be lost, so a report is
 * repeated periodically and expires when the repetitions stop. Owned by the event loop.
 */
public final class PeerDiskStatus {

    /** The collaborators of this class. */
    public record Parts(Outbox outbox, Handshake handshake, Supplier<Set<Integer>> connected) {}

    /** The number of repeat intervals after which a report expires. */
    private static final int REPEATS = 4;

    /** A node's latest report. */
    private record DiskFullReport(String why, long atNanos) {}

    private final int self;
    private final Parts parts;
    private final TurnClock clock;
    private final long repeatNanos;
    private final TreeMap<Integer, DiskFullReport> reports = new TreeMap<>();
    private String own = "";
    private long lastSentNanos;

    PeerDiskStatus(int self, Parts parts, TurnClock clock, long repeatNanos) {
        this.self = self;
        this.parts = parts;
        this.clock = clock;
        this.repeatNanos = repeatNanos;
    }

    /** Notifies all connected peers if the status of this node's disk has changed. */
    void changed(String problem) {
        if (!problem.equals(own)) {
            own = problem;
            sendToAll();
        }
    }

    /** Repeats this node's report, and discards the expired reports of other nodes. Called periodically. */
    public void sweep() {
        if (!own.isEmpty() && clock.nowNanos() - lastSentNanos >= repeatNanos) {
            sendToAll();
        }
        if (!reports.isEmpty()) {
            reports.values().removeIf(news -> clock.nowNanos() - news.atNanos() > REPEATS * repeatNanos);
        }
    }

    private void sendToAll() {
        lastSentNanos = clock.nowNanos();
        // a leader treats its own full disk like the full disk of any other node
        onReport(self, new ControlMessage.DiskFull(own));
        parts.connected().get().forEach(this::sendTo);
    }

    /** Sends this node's report, if any, to a peer that has just connected. */
    public void connected(int node) {
        if (!own.isEmpty()) {
            sendTo(node);
        }
    }

    private void sendTo(int node) {
        if (parts.handshake().levels(node).covers(FeatureLevels.MEMBERS)) {
            parts.outbox().send(node, new ControlMessage.DiskFull(own));
        }
    }

    public void onReport(int node, ControlMessage.DiskFull news) {
        if (news.why().isEmpty()) {
            reports.remove(node);
        } else {
            reports.put(node, new DiskFullReport(news.why(), clock.nowNanos()));
        }
    }

    /** {@return the nodes with a full disk, ascending} */
    public List<Integer> nodes() {
        return List.copyOf(reports.keySet());
    }

    /** {@return a node's human-readable report; empty if its disk is not known to be full} */
    public String of(int node) {
        DiskFullReport news = reports.get(node);
        return news == null ? "" : news.why();
    }
}
