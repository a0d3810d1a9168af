package dev.multipaxos.runtime.membership;

import dev.multipaxos.runtime.config.GroupConfig;
import dev.multipaxos.runtime.leadership.Leadership;
import dev.multipaxos.runtime.loop.TurnClock;
import dev.multipaxos.runtime.peer.AddressBook;
import dev.multipaxos.runtime.peer.PeerLinks;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Reconnects when this node receives no messages although peers are connected. The node may have been removed while it
 * was unreachable, and peers report a removal only when the node connects to them. Owned by the event loop.
 */
public final class IsolationDetector {

    public record Parts(AddressBook addresses, Supplier<Set<Integer>> connected, PeerLinks links) {}

    private static final int ELECTIONS = 4;

    private final Parts parts;
    private final Leadership leadership;
    private final TurnClock clock;
    private final long timeoutNanos;
    private long lastReceivedNanos;
    private long checkedNanos;

    public IsolationDetector(GroupConfig<?, ?> settings, Parts parts, Leadership leadership, TurnClock clock) {
        this.parts = parts;
        this.leadership = leadership;
        this.clock = clock;
        this.timeoutNanos = ELECTIONS * settings.timing().electionTimeout().toNanos();
        this.lastReceivedNanos = clock.nowNanos();
        this.checkedNanos = lastReceivedNanos;
    }

    /** Reconnects to all connected peers if the timeout has elapsed. */
    public void checkTimeouts(long lastFrameNanos) {
        // A pause of this process is no silence of its peers, whose messages it may not have read yet.
        lastReceivedNanos += Math.max(0, clock.nowNanos() - checkedNanos - timeoutNanos / 2);
        checkedNanos = clock.nowNanos();
        if (lastFrameNanos - lastReceivedNanos > 0) {
            lastReceivedNanos = lastFrameNanos;
        }
        if (leadership.isLeading() || parts.connected().get().isEmpty()) {
            lastReceivedNanos = clock.nowNanos();
        } else if (clock.nowNanos() - lastReceivedNanos
                >= timeoutNanos + ELECTIONS * parts.links().timeoutNanosMax()) {
            lastReceivedNanos = clock.nowNanos();
            parts.addresses().reconnect(parts.connected().get());
        }
    }
}
