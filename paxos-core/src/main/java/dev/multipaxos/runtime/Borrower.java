package dev.multipaxos.runtime;

import dev.multipaxos.wire.Edge;
import dev.multipaxos.wire.Levels;

/**
 * Requests a snapshot from the leader when a witness needs one. A witness creates no snapshots, and cannot truncate its
 * log without one. Owned by the event loop.
 */
final class Borrower {

    private static final long ASK_NANOS = 2_000_000_000;

    private final LoopParts parts;
    private final Leadership leadership;
    private long askedNanos;

    Borrower(LoopParts parts, Leadership leadership, long nowNanos) {
        this.parts = parts;
        this.leadership = leadership;
        this.askedNanos = nowNanos - ASK_NANOS; // the first request is due immediately
    }

    /** Sends a request if one is due. */
    void sweep(long nowNanos) {
        long fromSlot = parts.snapshots().missing();
        int leader = leadership.leader();
        if (fromSlot > 0
                && leader != 0
                && nowNanos - askedNanos >= ASK_NANOS
                && parts.handshake().levels(leader).covers(Levels.MEMBERS)) {
            askedNanos = nowNanos;
            parts.outbox().send(leader, new Edge.SnapshotWanted(fromSlot));
        }
    }
}
