package dev.multipaxos.runtime.membership;

import dev.multipaxos.runtime.access.Permission;
import dev.multipaxos.runtime.leadership.MetadataProposer;
import dev.multipaxos.runtime.loop.TurnClock;
import dev.multipaxos.runtime.peer.BootstrapBarrier;
import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.runtime.startup.ClusterJoin;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.DiscoveryResponse;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Responds to nodes that are looking for their cluster, and assigns node ids to them through the log. Owned by the
 * event loop.
 *
 * @param cluster the name of this node's cluster; empty if it has none
 */
public record DiscoveryService(
        String cluster,
        NodeIdentity identity,
        MemberChanges members,
        Handshake handshake,
        BootstrapBarrier barrier,
        Supplier<Set<Integer>> connected,
        MetadataProposer proposer,
        TurnClock clock) {
    /** This timeout is shorter than the timeout of the requesting node's transport. */
    private static final long ASSIGN_NANOS = 4_000_000_000L;

    /** {@return the response} The future completes on any thread of the node, and does not fail. */
    public CompletableFuture<DiscoveryResponse> respond(Caller caller, ClientMessage.Discover request) {
        ClientMessage.Description view = members.describe(0);
        DiscoveryResponse.Initialized state = new DiscoveryResponse.Initialized(
                cluster,
                view,
                barrier.isOver(),
                identity.founding().members().stream()
                        .map(BootstrapConfig.Founder::node)
                        .filter(handshake::hasMet)
                        .toList(),
                connected.get().stream().filter(view.register()::isMember).toList(),
                0,
                "");
        if (!request.wantsId()) {
            return CompletableFuture.completedFuture(state);
        }
        // A caller with a client's certificate must not get a node id. The caller's name shows whether its certificate
        // is for a member or for a client. The name is empty if there is no authorizer, or if the caller has connected
        // without TLS. Such a caller cannot be checked, and is accepted.
        String problem = caller.name().isEmpty() || Permission.isMember(caller)
                ? proposer.problem()
                : "the certificate of " + caller.name() + " identifies a client, not a member";
        if (!problem.isEmpty()) {
            return CompletableFuture.completedFuture(state.withId(0, problem));
        }
        MetadataUpdate assign =
                new MetadataUpdate(MetadataUpdate.Kind.ASSIGN_ID, "", 0, 0, 0, ClusterJoin.free(view) - 1L);
        return proposer.propose(assign, clock.nowNanos() + ASSIGN_NANOS)
                .handle((id, failure) ->
                        failure == null ? state.withId(id, "") : state.withId(0, String.valueOf(failure.getMessage())));
    }
}
