package dev.multipaxos.runtime.host;

import dev.multipaxos.wire.Beat;
import dev.multipaxos.wire.Beat.Claim;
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
    private final OwnClaims told = new OwnClaims();
    private final Map<Integer, Claim> claims = new HashMap<>(); // The peer's claims, by group.
    private Beat.Sender said = new Beat.Sender(0, 0, 0, 0, List.of(), 0, false);
    private long claimsUpTo;
    private boolean lacksClaims;
    private int patience; // The ticks until the peer times out.
    private boolean hearsThis;
    private long echoed; // The number of the last heartbeat that the peer acknowledged.
    private boolean isConnected;
    private long steadyTicks;

    Peer(int id) {
        this.id = id;
    }

    int id() {
        return id;
    }

    OwnClaims told() {
        return told;
    }

    /** {@return the peer's last reported state, whose boot count is 0 if no heartbeat has arrived yet} */
    Beat.Sender said() {
        return said;
    }

    /** {@return whether heartbeats currently arrive in both directions} */
    boolean isInTouch() {
        return isConnected && patience > 0 && hearsThis;
    }

    /** {@return whether the peer has timed out although it is still connected} */
    boolean isSilent() {
        return isConnected && patience == 0 && hearsThis;
    }

    boolean isConnected() {
        return isConnected;
    }

    void connected(boolean now) {
        isConnected = now;
        hearsThis &= now;
    }

    /** {@return for how many ticks the peer has been reachable} */
    long steadyTicks() {
        return steadyTicks;
    }

    long echoed() {
        return echoed;
    }

    /** {@return whether the peer may have made claims that this host has not received} */
    boolean lacksClaims() {
        return lacksClaims;
    }

    @Nullable
    Claim claim(int group) {
        return claims.get(group);
    }

    Beat.Heard heard() {
        return new Beat.Heard(patience > 0 ? said.life() : 0, said.number(), claimsUpTo, lacksClaims);
    }

    void pass(int ticks) {
        patience = Math.max(0, patience - ticks);
        steadyTicks = isInTouch() ? steadyTicks + ticks : 0;
    }

    /**
     * Handles a heartbeat.
     * @param ownLife this host's boot count
     * @param patienceTicks the ticks until the peer times out
     * @param changed receives each new claim
     */
    void onBeat(Beat beat, long ownLife, int patienceTicks, Consumer<Claim> changed) {
        Beat.Sender sender = beat.sender();
        if (sender.life() < said.life()) {
            return;
        } else if (sender.life() > said.life()) {
            claims.clear();
            claimsUpTo = 0;
            steadyTicks = 0;
        }
        Beat.Claims more = beat.claims();
        if (more.from() <= claimsUpTo && more.to() > claimsUpTo) {
            claimsUpTo = more.to();
            for (Claim claim : more.all()) {
                claims.compute(claim.group(), (group, before) -> claim.isWithdrawn() ? null : claim);
                changed.accept(claim);
            }
        }
        if (sender.life() > said.life() || sender.number() >= said.number()) {
            said = sender;
            patience = patienceTicks;
            lacksClaims = more.to() > claimsUpTo;
            hearsThis = beat.heard().life() == ownLife;
            if (hearsThis) {
                echoed = beat.heard().number();
                told.onHeard(beat.heard());
            }
        }
    }
}
