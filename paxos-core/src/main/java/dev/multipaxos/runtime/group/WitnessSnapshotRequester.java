package dev.multipaxos.runtime.group;

import dev.multipaxos.runtime.leadership.Leadership;
import dev.multipaxos.runtime.peer.PeerNetwork;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.ControlMessage;

/**
 * Requests a snapshot from the leader when a witness needs one. A witness needs a snapshot in order to truncate its
 * log, but cannot create snapshots itself. Owned by the event loop.
 */
final class WitnessSnapshotRequester {

    private static final long REQUEST_INTERVAL_NANOS = 2_000_000_000;
    private static final long URGENT_INTERVAL_NANOS = 200_000_000;

    private final PeerNetwork network;
    private final Snapshots snapshots;
    private final Leadership leadership;
    private long lastRequestNanos;

    WitnessSnapshotRequester(PeerNetwork network, Snapshots snapshots, Leadership leadership, long nowNanos) {
        this.network = network;
        this.snapshots = snapshots;
        this.leadership = leadership;
        this.lastRequestNanos = nowNanos - REQUEST_INTERVAL_NANOS; // the first request is due immediately
    }

    /** Sends a request if one is due. */
    void requestIfDue(long nowNanos) {
        long fromSlot = snapshots.missing();
        long interval = snapshots.isAwaitedByHost() ? URGENT_INTERVAL_NANOS : REQUEST_INTERVAL_NANOS;
        int leader = leadership.leader();
        if (fromSlot > 0
                && leader != 0
                && nowNanos - lastRequestNanos >= interval
                && network.supports(leader, FeatureLevels.MEMBERS)) {
            lastRequestNanos = nowNanos;
            network.send(leader, new ControlMessage.SnapshotWanted(fromSlot));
        }
    }
}
