package dev.multipaxos.runtime.group;

import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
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
    private final Replica replica;
    private final Deadlines.Timer timer;
    private long lastRequestNanos;

    private WitnessSnapshotRequester(PeerNetwork network, Snapshots snapshots, Replica replica, Deadlines deadlines) {
        this.network = network;
        this.snapshots = snapshots;
        this.replica = replica;
        this.timer = deadlines.whileActive(this::requestIfDue);
        this.lastRequestNanos = deadlines.nowNanos() - REQUEST_INTERVAL_NANOS; // the first request is due immediately
    }

    static void start(PeerNetwork network, Snapshots snapshots, Replica replica, Deadlines deadlines) {
        WitnessSnapshotRequester unused = new WitnessSnapshotRequester(network, snapshots, replica, deadlines);
    }

    private void requestIfDue(long nowNanos) {
        long fromSlot = snapshots.missing();
        long interval = snapshots.isAwaitedUrgently() ? URGENT_INTERVAL_NANOS : REQUEST_INTERVAL_NANOS;
        int leader = replica.leader();
        if (fromSlot == 0 || leader == 0 || !network.hasAnnounced(leader)) {
            return;
        }
        if (nowNanos - lastRequestNanos >= interval) {
            lastRequestNanos = nowNanos;
            network.send(leader, new ControlMessage.SnapshotWanted(fromSlot));
        }
        if (fromSlot <= replica.chosenUpTo()) { // No member can have a later snapshot.
            timer.at(lastRequestNanos + interval);
        }
    }
}
