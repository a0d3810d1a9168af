package dev.multipaxos.runtime;

import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.runtime.peer.AddressBook;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Reconnects when this node receives no messages although peers are connected. The node may have been removed while it
 * was unreachable, and peers report a removal only when the node connects to them. Owned by the event loop.
 */
final class Silence {

    /** The collaborators of this class. */
    record Parts(AddressBook addresses, Supplier<Set<Integer>> connected) {}

    private static final int ELECTIONS = 4;

    private final Parts parts;
    private final Leadership leadership;
    private final TurnClock clock;
    private final long patienceNanos;
    private long heardNanos;

    Silence(NodeSettings<?, ?> settings, Parts parts, Leadership leadership, TurnClock clock) {
        this.parts = parts;
        this.leadership = leadership;
        this.clock = clock;
        this.patienceNanos = ELECTIONS * settings.timing().electionTimeout().toNanos();
        this.heardNanos = clock.nowNanos();
    }

    /** Records that a peer has sent a message. */
    void ends() {
        heardNanos = clock.nowNanos();
    }

    /** Reconnects to all connected peers if the timeout has elapsed. */
    void sweep() {
        if (leadership.isLeading() || parts.connected().get().isEmpty()) {
            ends();
        } else if (clock.nowNanos() - heardNanos >= patienceNanos) {
            ends();
            parts.addresses().dialAnew(parts.connected().get());
        }
    }
}
