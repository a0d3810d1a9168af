package dev.multipaxos.runtime.group;

import dev.multipaxos.runtime.calls.LeaderLink;
import dev.multipaxos.runtime.calls.ServiceRequestHandler;
import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.ControlMessage;

/** Sends the requests and responses of a {@link dev.multipaxos.service.RequestService} to other members. */
record ServicePeers(Handshake handshake, Outbox outbox) implements ServiceRequestHandler.Peers {

    @Override
    public boolean supportsRequests(int node) {
        return handshake.levels(node).covers(FeatureLevels.SERVICES);
    }

    @Override
    public boolean send(int to, ControlMessage message) {
        return outbox.send(to, message);
    }

    @Override
    public LeaderLink link(int leader) {
        return LeaderLink.to(leader, outbox.links());
    }
}
