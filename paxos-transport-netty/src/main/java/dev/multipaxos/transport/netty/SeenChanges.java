package dev.multipaxos.transport.netty;

import dev.multipaxos.wire.ClientMessage;

/**
 * The latest membership version that any member has reported to a client. A member with an older version may be
 * lagging, or may belong to a cluster that an old command line bootstrapped again on empty directories. Either way it
 * cannot report the latest writes. Owned by the client's event loop.
 */
final class SeenChanges {

    /** The state shared by all connections of a client. */
    private static final class Most {
        /** The version in the latest description, or 0 before the first change. */
        private long version;

        private long first;
    }

    private final Most most;

    /** Whether the connected member has an older version. */
    private boolean behind;

    SeenChanges() {
        this(new Most());
    }

    private SeenChanges(Most most) {
        this.most = most;
    }

    /** {@return a tracker for another connection of the same client} */
    SeenChanges beside() {
        return new SeenChanges(most);
    }

    /** Records a connection to a member that has not yet reported its version. */
    void connected(boolean knowsChanges) {
        behind = !knowsChanges && most.version > 0;
    }

    /** Records the connected member's description. Returns whether it can be in the same cluster as earlier ones. */
    boolean hear(ClientMessage.Description said) {
        if (most.first != 0 && said.firstChange() != 0 && said.firstChange() != most.first) {
            return false;
        }
        behind = said.version() < most.version;
        if (!behind) {
            most.version = said.version();
            most.first = said.firstChange();
        }
        return true;
    }

    /** {@return whether the connected member has an older version than another member reported} */
    boolean isBehind() {
        return behind;
    }
}
