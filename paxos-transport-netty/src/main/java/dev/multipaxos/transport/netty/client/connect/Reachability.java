package dev.multipaxos.transport.netty.client.connect;

import dev.multipaxos.transport.netty.io.HostPort;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What a client has learned about the addresses that it has tried. Owned by the client's event loop. */
public final class Reachability {
    private static final int ADDRESSES_MAX = 4_096;

    /** One in this many failed attempts on an address ignores what the client has learned, which may be outdated. */
    private static final int THOROUGH_EVERY = 4;

    private static final class History {
        boolean hasResponded;
        boolean wasRelayed;
        int failures;

        @Nullable
        InetSocketAddress resolved;
    }

    private final Map<HostPort, History> histories = new LinkedHashMap<>();

    /** The addresses at which a member has responded. The most promising one comes first. */
    private final ArrayDeque<HostPort> gateways = new ArrayDeque<>();

    private boolean reachesMembers;

    private History history(HostPort address) {
        if (histories.size() >= ADDRESSES_MAX && !histories.containsKey(address)) {
            HostPort oldest = histories.keySet().iterator().next();
            histories.remove(oldest);
            gateways.remove(oldest);
        }
        return histories.computeIfAbsent(address, first -> new History());
    }

    /** Records that a member has responded at an address, for itself or as a relay. */
    void onResponse(HostPort address, InetSocketAddress resolved) {
        History history = history(address);
        history.hasResponded = true;
        history.wasRelayed = false;
        history.failures = 0;
        history.resolved = resolved;
        gateways.remove(address);
        gateways.addFirst(address);
    }

    void onMemberReached() {
        reachesMembers = true;
    }

    /** {@return whether the client has reached any member at the address that the member announces} */
    boolean reachesMembers() {
        return reachesMembers;
    }

    /** Records that no member has responded at an address. */
    void onFailure(HostPort address) {
        History history = history(address);
        history.failures++;
        history.resolved = null;
        if (gateways.remove(address)) {
            gateways.addLast(address);
        }
    }

    /** Records that the member that is listed at an address was reached only through another address. */
    void onBypassed(HostPort address) {
        history(address).wasRelayed = true;
    }

    /** {@return whether a member has ever responded at the address} */
    public boolean hasResponded(HostPort address) {
        return history(address).hasResponded;
    }

    /** {@return whether a member has ever responded at any address} */
    public boolean hasGateway() {
        return !gateways.isEmpty();
    }

    boolean wasBypassed(HostPort address) {
        return history(address).wasRelayed;
    }

    boolean isDueForThoroughAttempt(HostPort address) {
        return history(address).failures % THOROUGH_EVERY == THOROUGH_EVERY - 1;
    }

    /** {@return the IP address that worked last, or null} It spares a lookup, which may be slow. */
    @Nullable
    InetSocketAddress resolved(HostPort address) {
        return history(address).resolved;
    }

    /** {@return the addresses through which a member may be reached if its own address fails, the best first} */
    Queue<HostPort> alternatives(HostPort own, List<HostPort> seeds) {
        Set<HostPort> all = new LinkedHashSet<>(gateways);
        all.addAll(seeds);
        all.remove(own);
        return new ArrayDeque<>(all);
    }
}
