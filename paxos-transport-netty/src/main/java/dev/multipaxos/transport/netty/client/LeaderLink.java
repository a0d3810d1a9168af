package dev.multipaxos.transport.netty.client;

import dev.multipaxos.transport.netty.client.connect.ServerConnection;
import dev.multipaxos.transport.netty.io.HostPort;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * A link that searches for the leader. A member announces a new leader only to the clients that are connected to it.
 * The link therefore keeps its connection until it has the next one, and waits without a connection only after it has
 * tried every server. Owned by one event loop.
 */
public final class LeaderLink extends ServerLink {
    private final BooleanSupplier hasMembershipCalls;
    private int untried; // the number of servers that the link still tries without a pause

    public LeaderLink(Connector connector, ClientRuntime runtime, User user, BooleanSupplier hasMembershipCalls) {
        super(connector, runtime, user, (known, chosen) -> chosen.accept(known.target(known.choose())));
        this.hasMembershipCalls = hasMembershipCalls;
    }

    /** Moves to the leader. Returns false instead if that server has recently failed. */
    public boolean moveTo(HostPort leader, String why) {
        if (race != null && race.address().equals(leader)) {
            return true;
        } else if (!servers.prefer(leader)) {
            return false;
        }
        long pauseNanos = servers.pauseNanos();
        moveAfter(servers.followsRedirect() ? 0 : pauseNanos, why);
        return true;
    }

    /** Backs off. Then moves to the next server if this one has kept the client waiting for a retry interval. */
    public void pauseOrMoveOn(String why) {
        pause();
        if (isMoving() || pausedSinceNanos == null || notBeforeNanos - pausedSinceNanos < connector.retryNanos()) {
            return;
        }
        if (servers.isMember(server)) { // At another address, a load balancer may pick another member.
            servers.skip(server);
        }
        moveAfter(Math.max(0, notBeforeNanos - connector.nanoTime()), why);
    }

    @Override
    void onConnectionChanged() {
        untried = isConnected() ? 0 : servers.others(server).size();
    }

    @Override
    long pauseAfterFailedRace() {
        long pauseNanos = super.pauseAfterFailedRace();
        if (untried == 0) {
            return pauseNanos;
        }
        untried--;
        return 0;
    }

    @Override
    void onLost(ServerConnection gone) {
        if (gone.wasRefused() || gone.hasTimedOut()) {
            super.onLost(gone);
        } else {
            servers.skip(server); // Perhaps only the connection has failed, so a redirect to the server counts.
        }
    }

    @Override
    public List<HostPort> onTargetFull(HostPort address) {
        leave("the leader has no room for this client"); // The relayed connection may need the slot of this one.
        return servers.others(address);
    }

    @Override
    public boolean operates() {
        return hasMembershipCalls.getAsBoolean();
    }
}
