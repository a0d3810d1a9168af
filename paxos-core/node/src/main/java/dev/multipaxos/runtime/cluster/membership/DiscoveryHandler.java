package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.runtime.replication.peer.BootstrapBarrier;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.DiscoveryResponse;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Responds to nodes that are looking for their cluster, and assigns node ids to them. Owned by the
 * event loop.
 *
 * @param cluster the name of this node's cluster; empty if it has none
 */
record DiscoveryHandler(
        String cluster,
        NodeIdentity identity,
        MemberChanges members,
        PeerNetwork network,
        BootstrapBarrier barrier,
        AddressList list,
        JoinHistory history,
        IdAssigner ids) {

    /** {@return the response} The future completes on any thread of the node, and does not fail. */
    CompletableFuture<DiscoveryResponse> respond(Caller caller, ClientMessage.Discover request) {
        ClientMessage.Description view = members.describe(0);
        DiscoveryResponse.Initialized state = new DiscoveryResponse.Initialized(
                cluster,
                view,
                barrier.isDone(),
                identity.bootstrapConfig().members().stream()
                        .map(BootstrapConfig.InitialMember::node)
                        .filter(network.handshake()::hasMet)
                        .toList(),
                network.connected().stream().filter(view.register()::isMember).toList(),
                0,
                "",
                list.contains(request.address()),
                history.joinsAt(request.address()));
        if (!request.wantsId()) {
            return CompletableFuture.completedFuture(state);
        }
        // A client must not get a node id. A caller without a name has connected without TLS, and cannot be checked.
        String problem = caller.name().isEmpty() || caller.isMember()
                ? ids.problem()
                : "the token or certificate of " + caller.name() + " identifies a client, not a member";
        if (!problem.isEmpty()) {
            return CompletableFuture.completedFuture(state.withId(0, problem));
        }
        return ids.assign(request.address(), view, network.connected())
                .handle((id, failure) -> failure == null
                        ? state.withId(id, "")
                        : state.withId(
                                0,
                                String.valueOf(Objects.requireNonNullElse(failure.getCause(), failure)
                                        .getMessage())));
    }
}
