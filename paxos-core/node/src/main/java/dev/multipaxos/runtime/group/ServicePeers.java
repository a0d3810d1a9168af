package dev.multipaxos.runtime.group;

import dev.multipaxos.runtime.calls.bridge.ServiceRequestHandler;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.wire.peer.ControlMessage;

/** Sends the requests and responses of a {@link dev.multipaxos.service.RequestService} to other members. */
record ServicePeers(PeerNetwork network) implements ServiceRequestHandler.Peers {

    @Override
    public boolean send(int to, ControlMessage message) {
        return network.send(to, message);
    }

    @Override
    public boolean isSilent(int node) {
        return network.links().isSilent(node);
    }
}
