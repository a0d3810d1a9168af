package dev.multipaxos.runtime.host;

import dev.multipaxos.wire.Beat;
import dev.multipaxos.wire.Beat.Claim;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Another host: whether it lives, and which groups it says that it leads. Time is counted in this host's ticks. Owned
 * by the loop.
 */
final class Peer {

    private final int id;
    private final OwnClaims told = new OwnClaims();
    private final Map<Integer, Claim> claims = new HashMap<>(); // its own, by group
    private Beat.Sender said = new Beat.Sender(0, 0, 0, 0, List.of(), 0, false);
    private long claimsUpTo;
    private boolean lacksClaims;
    private int patience; // ticks until it counts as silent
    private boolean hearsThis;
    private long echoed; // the number of the last beat that it has heard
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

    /** {@return what it has said of itself last; its life is 0 if it has said nothing yet} */
    Beat.Sender said() {
        return said;
    }

    /** {@return whether it is heard, and says that it hears this host} */
    boolean isInTouch() {
        return isConnected && patience > 0 && hearsThis;
    }

    /** {@return whether it has fallen silent though its connection is there} */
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

    /** {@return for how many ticks it has been in touch} */
    long steadyTicks() {
        return steadyTicks;
    }

    long echoed() {
        return echoed;
    }

    /** {@return whether it may lead groups of which this host has not heard} */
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
     * Takes a beat.
     *
     * @param ownLife the life of this host
     * @param patienceTicks for how long it counts as heard
     * @param changed is told each claim that is new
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
