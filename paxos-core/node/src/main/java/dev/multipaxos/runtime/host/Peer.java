package dev.multipaxos.runtime.host;

import dev.multipaxos.wire.catalog.HostHeartbeat;
import dev.multipaxos.wire.catalog.HostHeartbeat.Claim;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks another host's liveness and the groups that it claims to lead. Time is measured in this host's ticks. Owned by
 * the loop.
 */
final class Peer {

    private final int id;
    private final LeaderAnnouncements outgoingClaims = new LeaderAnnouncements();
    private final Map<Integer, Claim> claims = new HashMap<>(); // The peer's claims, by group.
    private HostHeartbeat.Sender lastStatus = new HostHeartbeat.Sender(0, 0, 0, 0, List.of(), 0, false);
    private long claimsUpTo;
    private boolean lacksClaims;
    private int ticksUntilTimeout; // The ticks until the peer times out.
    private int timeoutTicks; // The full timeout, as of the last heartbeat.
    private boolean acknowledgesThisHost;
    private long echoed; // The number of the last heartbeat that the peer acknowledged.
    private boolean isConnected;
    private long steadyTicks;
    private long lossEpoch; // The Peers.epoch in which frames to the peer were last lost.

    Peer(int id) {
        this.id = id;
    }

    int id() {
        return id;
    }

    LeaderAnnouncements outgoingClaims() {
        return outgoingClaims;
    }

    /** {@return the state that the peer last reported} If no heartbeat has arrived yet, the state's boot count is 0. */
    HostHeartbeat.Sender lastStatus() {
        return lastStatus;
    }

    boolean timesOutWithin(int ticks) {
        return ticksUntilTimeout > 0 && ticksUntilTimeout <= ticks;
    }

    /** {@return whether heartbeats currently arrive in both directions} */
    boolean isReachable() {
        return isConnected && ticksUntilTimeout > 0 && acknowledgesThisHost;
    }

    /** {@return whether the peer has timed out although it is still connected} */
    boolean isSilent() {
        return isConnected && ticksUntilTimeout == 0 && acknowledgesThisHost;
    }

    boolean isConnected() {
        return isConnected;
    }

    void connected(boolean now) {
        isConnected = now;
        acknowledgesThisHost &= now;
    }

    void onFramesLost(long epoch) {
        lossEpoch = epoch;
    }

    /** {@return whether frames to the peer were lost after an {@linkplain Peers#epoch epoch} began} */
    boolean hasLostFramesSince(long epoch) {
        return lossEpoch > epoch;
    }

    /** {@return for how many ticks the peer has been reachable} */
    long steadyTicks() {
        return steadyTicks;
    }

    long echoed() {
        return echoed;
    }

    /** {@return whether the peer might have made claims that this host has not received} */
    boolean lacksClaims() {
        return lacksClaims;
    }

    @Nullable
    Claim claim(int group) {
        return claims.get(group);
    }

    HostHeartbeat.Heard heard() {
        return new HostHeartbeat.Heard(
                ticksUntilTimeout > 0 ? lastStatus.bootCount() : 0, lastStatus.number(), claimsUpTo, lacksClaims);
    }

    /** Restarts the timeout of a peer that has not timed out, because its next heartbeat may be queued on the link. */
    void onTraffic() {
        if (ticksUntilTimeout > 0) {
            ticksUntilTimeout = timeoutTicks;
        }
    }

    void pass(int ticks) {
        ticksUntilTimeout = Math.max(0, ticksUntilTimeout - ticks);
        steadyTicks = isReachable() ? steadyTicks + ticks : 0;
    }

    /**
     * Handles a heartbeat.
     *
     * @param ownBootCount the number of times this host has started
     * @param newTimeoutTicks the ticks until the peer times out
     * @param changed receives each new claim
     */
    void onHeartbeat(HostHeartbeat hostHeartbeat, long ownBootCount, int newTimeoutTicks, Consumer<Claim> changed) {
        HostHeartbeat.Sender sender = hostHeartbeat.sender();
        if (sender.bootCount() < lastStatus.bootCount()) {
            return;
        } else if (sender.bootCount() > lastStatus.bootCount()) {
            claims.clear();
            claimsUpTo = 0;
            steadyTicks = 0;
        }
        HostHeartbeat.Claims more = hostHeartbeat.claims();
        if (more.from() <= claimsUpTo && more.to() > claimsUpTo) {
            claimsUpTo = more.to();
            for (Claim claim : more.all()) {
                claims.compute(claim.group(), (group, before) -> claim.isWithdrawn() ? null : claim);
                changed.accept(claim);
            }
        }
        if (sender.bootCount() > lastStatus.bootCount() || sender.number() >= lastStatus.number()) {
            lastStatus = sender;
            ticksUntilTimeout = newTimeoutTicks;
            timeoutTicks = newTimeoutTicks;
            lacksClaims = more.to() > claimsUpTo;
            acknowledgesThisHost = hostHeartbeat.heard().bootCount() == ownBootCount;
            if (acknowledgesThisHost) {
                echoed = hostHeartbeat.heard().number();
                outgoingClaims.onHeard(hostHeartbeat.heard());
            }
        }
    }
}
