package dev.multipaxos.runtime.group;

import dev.multipaxos.runtime.peer.PeerNetwork;
import dev.multipaxos.runtime.service.ServiceRequestHandler;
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
