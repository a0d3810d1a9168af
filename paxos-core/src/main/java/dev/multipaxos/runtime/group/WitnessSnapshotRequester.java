package dev.multipaxos.runtime.group;

import dev.multipaxos.runtime.leadership.Leadership;
import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.ControlMessage;

/**
 * Requests a snapshot from the leader when a witness needs one. A witness needs a snapshot in order to truncate its
 * log, but cannot create snapshots itself. Owned by the event loop.
 */
final class WitnessSnapshotRequester {

    record Parts(Outbox outbox, Handshake handshake, Snapshots snapshots) {}

    private static final long REQUEST_INTERVAL_NANOS = 2_000_000_000;
    private static final long URGENT_INTERVAL_NANOS = 200_000_000;

    private final Parts parts;
    private final Leadership leadership;
    private long lastRequestNanos;

    WitnessSnapshotRequester(Parts parts, Leadership leadership, long nowNanos) {
        this.parts = parts;
        this.leadership = leadership;
        this.lastRequestNanos = nowNanos - REQUEST_INTERVAL_NANOS; // the first request is due immediately
    }

    /** Sends a request if one is due. */
    void requestIfDue(long nowNanos) {
        long fromSlot = parts.snapshots().missing();
        long interval = parts.snapshots().isAwaitedByHost() ? URGENT_INTERVAL_NANOS : REQUEST_INTERVAL_NANOS;
        int leader = leadership.leader();
        if (fromSlot > 0
                && leader != 0
                && nowNanos - lastRequestNanos >= interval
                && parts.handshake().levels(leader).covers(FeatureLevels.MEMBERS)) {
            lastRequestNanos = nowNanos;
            parts.outbox().send(leader, new ControlMessage.SnapshotWanted(fromSlot));
        }
    }
}
