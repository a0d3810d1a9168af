package dev.multipaxos.transport.netty.client;

import dev.multipaxos.Membership;
import dev.multipaxos.transport.netty.client.connect.Target;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.util.Backoff;
import dev.multipaxos.wire.RefusalTexts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Selects the server that a client connects to, and the backoff before it retries. A reported leader is preferred;
 * otherwise the addresses are tried round-robin. Owned by the client's event loop.
 */
public final class Servers {

    private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(640);
    private static final long AVOIDED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final LongSupplier clock;
    private final List<HostPort> seeds;
    private List<HostPort> known;
    /**
     * For each recently failed server, the time until which redirects to that server are ignored. Such redirects occur
     * because followers keep reporting a dead leader until they elect a new leader.
     */
    private final Map<HostPort, Long> avoidedUntilNanos = new HashMap<>();

    private final Map<HostPort, Integer> members = new HashMap<>();
    private Map<Integer, HostPort> reported = Map.of();
    private @Nullable HostPort followed; // the redirect that the last choice followed
    private @Nullable HostPort skipped; // the server that the next choice in round-robin order passes over
    private int turn = -1;
    private int leadersInTurn; // the number of consecutive redirects that were followed
    private int failures;
    private int timeouts;
    private @Nullable HostPort leader;

    Servers(List<HostPort> seeds, LongSupplier clock) {
        this.clock = clock;
        this.seeds = List.copyOf(seeds);
        this.known = this.seeds;
    }

    /** Records the member addresses that a member reported. The seed addresses are kept. */
    public void learn(Map<Integer, HostPort> addresses) {
        reported = Map.copyOf(addresses);
        members.clear();
        addresses.forEach((member, address) -> members.put(address, member));
        Set<HostPort> all = new LinkedHashSet<>(seeds);
        all.addAll(addresses.values());
        known = new ArrayList<>(all);
        avoidedUntilNanos.keySet().retainAll(all);
    }

    /** Adds the members that a full server has listed, because the client may have no other seed. */
    void learnFromRefusal(String reason) {
        Set<HostPort> all = new LinkedHashSet<>(known);
        for (String address : RefusalTexts.otherMembersIn(reason)) {
            try {
                if (all.size() < seeds.size() + Membership.MEMBERS_MAX) {
                    all.add(HostPort.parseRemote(address));
                }
            } catch (IllegalArgumentException e) {
                return; // The text was clipped.
            }
        }
        known = new ArrayList<>(all);
    }

    /** {@return the member addresses that were last reported} */
    public Map<Integer, HostPort> reported() {
        return reported;
    }

    /**
     * Records a redirect to the leader. Returns true if the leader will be tried next, or false if the leader recently
     * failed.
     */
    public boolean prefer(HostPort address) {
        if (isAvoided(address)) {
            return false;
        }
        leader = address;
        return true;
    }

    /** {@return the servers that have not recently failed} */
    public List<HostPort> candidates() {
        return known.stream().filter(address -> !isAvoided(address)).toList();
    }

    /** Records that a server is unreachable or does not respond. */
    void failed(HostPort address) {
        avoidedUntilNanos.put(address, clock.getAsLong() + AVOIDED_NANOS);
        leadersInTurn = 0; // A failure ends a chain of redirects.
    }

    /** Makes the next choice in round-robin order pass over a server. Redirects to that server are still followed. */
    void skip(HostPort address) {
        skipped = address;
    }

    /** {@return whether a member is listed at the address} */
    boolean isMember(HostPort address) {
        return members.containsKey(address);
    }

    /** {@return all known servers except one} */
    List<HostPort> others(HostPort address) {
        return known.stream().filter(other -> !other.equals(address)).toList();
    }

    /** {@return whether the next choice follows a redirect} */
    boolean followsRedirect() {
        return leader != null && leadersInTurn < known.size();
    }

    private boolean isAvoided(HostPort address) {
        Long until = avoidedUntilNanos.get(address);
        return until != null && clock.getAsLong() - until < 0;
    }

    /**
     * {@return the server to connect to now} A redirect is followed only once, because it may be wrong. Members may
     * also redirect to each other in a cycle. To break such a cycle, the next server in round-robin order is chosen
     * once there have been more consecutive redirects than there are servers.
     */
    public HostPort choose() {
        HostPort passed = skipped;
        followed = followsRedirect() ? leader : null;
        skipped = null;
        leader = null;
        if (followed != null) {
            leadersInTurn++;
            return followed;
        }
        leadersInTurn = 0;
        turn = (turn + 1) % known.size();
        for (int i = 0;
                i < known.size()
                        && (isAvoided(known.get(turn)) || known.get(turn).equals(passed));
                i++) {
            turn = (turn + 1) % known.size();
        }
        return known.get(turn); // Recently failed servers were skipped, unless all servers have failed.
    }

    /** {@return the target for an address that has just been chosen} */
    public Target target(HostPort chosen) {
        return new Target(chosen, members.getOrDefault(chosen, 0), chosen.equals(followed));
    }

    /** Resets the backoff after a successful response. */
    void progress() {
        failures = 0;
        timeouts = 0;
        leadersInTurn = 0;
        avoidedUntilNanos.clear();
    }

    /** Records that a connected server did not respond in time. */
    public void timedOut() {
        timeouts++;
    }

    /**
     * {@return the number of timeouts since the last response} Refusals do not count, because they do not indicate a
     * slow server.
     */
    public int timeouts() {
        return timeouts;
    }

    /** {@return the number of consecutive failures} */
    public int failures() {
        return failures;
    }

    /**
     * Records a failure and returns the backoff: zero after the first failure, then growing up to
     * {@link #PAUSE_NANOS_MAX}. If the leader is known, the maximum is {@link #PAUSE_NANOS_MIN} instead.
     */
    long pauseNanos() {
        int before = failures++;
        long max = leader == null ? PAUSE_NANOS_MAX : PAUSE_NANOS_MIN;
        return before == 0 ? 0 : Backoff.jitter(Backoff.delay(PAUSE_NANOS_MIN, max, before - 1));
    }
}
