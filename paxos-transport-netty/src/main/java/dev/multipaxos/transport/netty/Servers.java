package dev.multipaxos.transport.netty;

import dev.multipaxos.retry.Backoff;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Whom a client dials: the leader if it was told of one, else every address in turn; and how long it waits before it tries
 * again. Owned by the client's event loop.
 */
final class Servers {

    private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(640);
    private static final long AVOIDED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final LongSupplier clock;
    private final List<HostPort> seeds;
    private List<HostPort> known;
    /** Who failed, and until when nobody's word sends us back there: followers name a dead leader until they elect another. */
    private final Map<HostPort, Long> avoidedUntilNanos = new HashMap<>();

    private int turn = -1;
    private int leadersInTurn; // that were chosen one after the other
    private int troubles;
    private int timeouts;
    private @Nullable HostPort leader;

    Servers(List<HostPort> seeds, LongSupplier clock) {
        this.clock = clock;
        this.seeds = List.copyOf(seeds);
        this.known = this.seeds;
    }

    /** A member has said who the members are. The addresses that the client was started with are kept. */
    void learn(Collection<HostPort> members) {
        Set<HostPort> all = new LinkedHashSet<>(seeds);
        all.addAll(members);
        known = new ArrayList<>(all);
        avoidedUntilNanos.keySet().retainAll(all);
    }

    /** A member has said where the leader is. {@return whether it is worth dialling; then it is dialled next} */
    boolean prefer(HostPort address) {
        if (isAvoided(address)) {
            return false;
        }
        leader = address;
        return true;
    }

    /** {@return those that have not just failed} */
    List<HostPort> candidates() {
        return known.stream().filter(address -> !isAvoided(address)).toList();
    }

    /** A server cannot be reached, or does not answer. */
    void failed(HostPort address) {
        avoidedUntilNanos.put(address, clock.getAsLong() + AVOIDED_NANOS);
    }

    private boolean isAvoided(HostPort address) {
        Long until = avoidedUntilNanos.get(address);
        return until != null && clock.getAsLong() - until < 0;
    }

    /**
     * {@return whom to dial now; a leader only once, in case it is wrong, and somebody else after as many leaders as
     * there are members: they may name each other}
     */
    HostPort choose() {
        HostPort preferred = leader;
        leader = null;
        if (preferred != null && ++leadersInTurn <= known.size()) {
            return preferred;
        }
        leadersInTurn = 0;
        turn = (turn + 1) % known.size();
        for (int i = 0; i < known.size() && isAvoided(known.get(turn)); i++) {
            turn = (turn + 1) % known.size();
        }
        return known.get(turn); // the next one whose failure is not fresh, or else just the next one
    }

    /** Something was answered: the next trouble is the first one. */
    void progress() {
        troubles = 0;
        timeouts = 0;
        avoidedUntilNanos.clear();
    }

    /** Records that a server was connected, but did not respond in time. */
    void timedOut() {
        timeouts++;
    }

    /** {@return the number of timeouts since the last response} Refusals say nothing of a server's speed. */
    int timeouts() {
        return timeouts;
    }

    /** {@return how often in a row something went wrong} */
    int troubles() {
        return troubles;
    }

    /**
     * {@return how long to wait after trouble: nothing the first time, then longer and longer, at most about a second; never long
     * if it is known who leads}
     */
    long pauseNanos() {
        int before = troubles++;
        long max = leader == null ? PAUSE_NANOS_MAX : PAUSE_NANOS_MIN;
        return before == 0 ? 0 : Backoff.jitter(Backoff.delay(PAUSE_NANOS_MIN, max, before - 1));
    }
}
