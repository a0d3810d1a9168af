package dev.multipaxos.runtime;

import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.wire.Edge;
import dev.multipaxos.wire.Levels;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Tracks the nodes that report a full disk. A membership change does not count on them, because otherwise a node that
 * has stored nothing could replace a healthy member. Messages may be lost, so a report is repeated periodically and
 * expires when the repetitions stop. Owned by the event loop.
 */
final class FullDisks {

    /** The collaborators of this class. */
    record Parts(Outbox outbox, Handshake handshake, Supplier<Set<Integer>> connected) {}

    /** The number of repeat intervals after which a report expires. */
    private static final int REPEATS = 4;

    /** A node's latest report. */
    private record Said(String why, long atNanos) {}

    private final int self;
    private final Parts parts;
    private final TurnClock clock;
    private final long sayNanos;
    private final TreeMap<Integer, Said> said = new TreeMap<>();
    private String own = "";
    private long saidNanos;

    FullDisks(int self, Parts parts, TurnClock clock, long sayNanos) {
        this.self = self;
        this.parts = parts;
        this.clock = clock;
        this.sayNanos = sayNanos;
    }

    /** Notifies all connected peers if the status of this node's disk has changed. */
    void changed(String trouble) {
        if (!trouble.equals(own)) {
            own = trouble;
            tellAll();
        }
    }

    /** Repeats this node's report and expires those of other nodes. Called periodically. */
    void sweep() {
        if (!own.isEmpty() && clock.nowNanos() - saidNanos >= sayNanos) {
            tellAll();
        }
        if (!said.isEmpty()) {
            said.values().removeIf(news -> clock.nowNanos() - news.atNanos() > REPEATS * sayNanos);
        }
    }

    private void tellAll() {
        saidNanos = clock.nowNanos();
        onSaid(self, new Edge.DiskFull(own)); // a leader applies the same rule to itself
        parts.connected().get().forEach(this::tell);
    }

    /** Sends this node's report, if any, to a peer that has just connected. */
    void connected(int node) {
        if (!own.isEmpty()) {
            tell(node);
        }
    }

    private void tell(int node) {
        if (parts.handshake().levels(node).covers(Levels.MEMBERS)) {
            parts.outbox().send(node, new Edge.DiskFull(own));
        }
    }

    void onSaid(int node, Edge.DiskFull news) {
        if (news.why().isEmpty()) {
            said.remove(node);
        } else {
            said.put(node, new Said(news.why(), clock.nowNanos()));
        }
    }

    /** {@return the nodes with a full disk, ascending} */
    List<Integer> nodes() {
        return List.copyOf(said.keySet());
    }

    /** {@return a node's human-readable report; empty if its disk is not known to be full} */
    String of(int node) {
        Said news = said.get(node);
        return news == null ? "" : news.why();
    }
}
