package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.cluster.leadership.Leadership;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import java.util.function.LongSupplier;

/**
 * Reconnects when this node receives no messages although peers are connected. The node may have been removed while it
 * was unreachable, and peers report a removal only when the node connects to them. Owned by the event loop.
 */
public final class IsolationDetector implements Deadlines.Task {

    private static final int ELECTIONS = 4;

    private final PeerNetwork network;
    private final Leadership leadership;
    private final TurnClock clock;
    private final LongSupplier lastFrames; // supplies the time at which the last frame arrived
    private final long timeoutNanos;
    private long lastReceivedNanos;
    private long checkedNanos;

    public IsolationDetector(
            GroupConfig<?, ?> settings,
            PeerNetwork network,
            Leadership leadership,
            TurnClock clock,
            LongSupplier lastFrames) {
        this.lastFrames = lastFrames;
        this.network = network;
        this.leadership = leadership;
        this.clock = clock;
        this.timeoutNanos = ELECTIONS * settings.timing().electionTimeout().toNanos();
        this.lastReceivedNanos = clock.nowNanos();
        this.checkedNanos = lastReceivedNanos;
    }

    public void start() {
        clock.deadlines().every(timeoutNanos / 8, this);
    }

    /** Reconnects to all connected peers if the timeout has elapsed. */
    @Override
    public void onDeadline(long nowNanos) {
        long lastFrameNanos = lastFrames.getAsLong();
        // A pause of this process is no silence of its peers, whose messages it may not have read yet.
        lastReceivedNanos += Math.max(0, clock.nowNanos() - checkedNanos - timeoutNanos / 2);
        checkedNanos = clock.nowNanos();
        if (lastFrameNanos - lastReceivedNanos > 0) {
            lastReceivedNanos = lastFrameNanos;
        }
        if (leadership.isLeading() || network.connected().isEmpty()) {
            lastReceivedNanos = clock.nowNanos();
        } else if (clock.nowNanos() - lastReceivedNanos
                >= timeoutNanos + ELECTIONS * network.links().timeoutNanosMax()) {
            lastReceivedNanos = clock.nowNanos();
            network.reconnect();
        }
    }
}
