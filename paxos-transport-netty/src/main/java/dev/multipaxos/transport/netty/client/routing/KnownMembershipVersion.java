package dev.multipaxos.transport.netty.client.routing;

import dev.multipaxos.wire.client.ClientMessage;

/**
 * The latest membership version that any member has reported to a client. A member with an older version may be
 * lagging. Alternatively, that member may belong to a second cluster, which an operator bootstrapped by accident, by
 * running the original start commands again on empty directories. In both cases, the member may lack the latest writes.
 * Owned by the client's event loop.
 */
final class KnownMembershipVersion {

    /** The state shared by all connections of a client. */
    private static final class LatestMembership {
        /** The highest membership version that a member has reported, or 0 before the first membership change. */
        private long version;

        private long first;
    }

    private final LatestMembership latest;

    /** Whether the connected member has an older version. */
    private boolean behind;

    KnownMembershipVersion() {
        this(new LatestMembership());
    }

    private KnownMembershipVersion(LatestMembership latest) {
        this.latest = latest;
    }

    /** {@return a tracker for another connection of the same client} */
    KnownMembershipVersion forAnotherConnection() {
        return new KnownMembershipVersion(latest);
    }

    /** Records a new connection to a member, which reports its membership version next. */
    void connected() {
        behind = false;
    }

    /**
     * Records the connected member's description of the membership. Returns false if the description shows that this
     * member is in a different cluster than the members that sent earlier descriptions.
     */
    boolean onDescription(ClientMessage.Description description) {
        if (latest.first != 0 && description.firstChange() != 0 && description.firstChange() != latest.first) {
            return false;
        }
        behind = description.version() < latest.version;
        if (!behind) {
            latest.version = description.version();
            latest.first = description.firstChange();
        }
        return true;
    }

    /** {@return whether the connected member has an older version than another member reported} */
    boolean isBehind() {
        return behind;
    }
}
