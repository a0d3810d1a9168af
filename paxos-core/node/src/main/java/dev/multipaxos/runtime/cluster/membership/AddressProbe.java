package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.cluster.startup.DiscoveryRequests;
import dev.multipaxos.runtime.replication.peer.Address;
import dev.multipaxos.runtime.replication.peer.Handshake;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.client.DiscoveryResponse;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which node listens at an address, by asking it. Comparing addresses as text is not enough, because a host
 * name, its fully qualified form and an IP address can all name one machine. An address is asked repeatedly for as
 * long as a caller polls {@link #at}. Owned by the event loop.
 */
final class AddressProbe {
    private static final long INTERVAL_NANOS = 2_000_000_000;

    /** The finding for an address is dropped if no caller has polled it for this long. */
    private static final long UNUSED_NANOS = 2 * INTERVAL_NANOS;

    /**
     * The parts of a response that matter; see {@link DiscoveryResponse.Initialized}.
     *
     * @param node the node at the address; 0 if no node of this cluster has responded
     */
    record Finding(int node, boolean listsThisNode, int recentJoins) {
        static final Finding NOBODY = new Finding(0, false, 0);
    }

    private static final class Target {
        @Nullable
        CompletableFuture<DiscoveryRequests.Outcome> request;

        @Nullable
        Finding finding;

        long requestedNanos;
        long polledNanos;
    }

    private final NodeIdentity identity;
    private final Handshake handshake;
    private final DiscoveryRequests requests;
    private final TurnClock clock;
    private final Map<String, Target> targets = new HashMap<>();

    AddressProbe(NodeIdentity identity, Handshake handshake, Transport transport, TurnClock clock) {
        this.identity = identity;
        this.handshake = handshake;
        this.requests = new DiscoveryRequests(
                transport, identity.group(), identity.contact().address());
        this.clock = clock;
    }

    /** {@return the latest finding for an address; null until the first request has ended} */
    @Nullable
    Finding at(String address) {
        long nowNanos = clock.nowNanos();
        targets.values().removeIf(unused -> nowNanos - unused.polledNanos > UNUSED_NANOS);
        Target target = targets.computeIfAbsent(Address.plain(address), none -> new Target());
        target.polledNanos = nowNanos;
        CompletableFuture<DiscoveryRequests.Outcome> request = target.request;
        if (request != null && request.isDone()) {
            target.finding = findingOf(request.join().response());
            target.request = null;
        } else if (request == null && (target.finding == null || nowNanos - target.requestedNanos >= INTERVAL_NANOS)) {
            target.requestedNanos = nowNanos;
            target.request = requests.send(address, false);
        }
        return target.finding;
    }

    private Finding findingOf(@Nullable DiscoveryResponse response) {
        return response instanceof DiscoveryResponse.Initialized node
                        && node.view().bootstrapRecord().equals(identity.bootstrapRecord())
                        && !InstanceId.differ(node.view().instanceId(), handshake.instanceId())
                ? new Finding(node.view().node(), node.listsRequester(), node.recentJoins())
                : Finding.NOBODY;
    }
}
