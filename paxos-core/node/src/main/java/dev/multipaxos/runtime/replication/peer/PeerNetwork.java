package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.core.Register;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * One member's view of its peers: which of them are connected, what they support, and how to reach them. Owned by the
 * event loop, except where stated otherwise.
 */
public final class PeerNetwork {
    private final Handshake handshake;
    private final PeerGate gate;
    private final AddressBook addresses;
    private final Outbox outbox;

    public PeerNetwork(Handshake handshake, PeerGate gate, AddressBook addresses, Outbox outbox) {
        this.handshake = handshake;
        this.gate = gate;
        this.addresses = addresses;
        this.outbox = outbox;
    }

    /** {@return the connected peers, in ascending order} Any thread may call this. */
    public Set<Integer> connected() {
        return gate.connected();
    }

    /** {@return the connected peers that respond, in ascending order} Any thread may call this. */
    public List<Integer> reachable() {
        List<Integer> reachable = new ArrayList<>(connected());
        reachable.removeIf(links()::isSilent);
        return reachable;
    }

    public boolean isConnected(int node) {
        return gate.isConnected(node);
    }

    /**
     * {@return whether a peer is connected and responds} Use this to choose a peer to wait for, because a frozen peer
     * stays connected for several seconds.
     */
    public boolean isReachable(int node) {
        return isConnected(node) && !links().isSilent(node);
    }

    /** {@return whether a peer has completed a handshake since this node started} */
    public boolean hasAnnounced(int node) {
        return handshake.hasAnnounced(node);
    }

    /** {@return whether a node has announced that it is a witness} */
    public boolean isWitness(int node) {
        return addresses.kind(node) == Contact.Kind.WITNESS;
    }

    /** Sends a message outside the consensus protocol. Returns false if it was dropped immediately. */
    public boolean send(int to, ControlMessage message) {
        return outbox.send(to, message);
    }

    /** Starts to measure the link to a peer that has connected, and sends the known addresses to that peer. */
    public void onConnected(int node) {
        links().onConnected(node, outbox);
        sendAddresses(node);
    }

    /** Handles the transport's report that frames to a connected node were lost. */
    public void onFramesLost(int node) {
        links().onFramesLost(node);
        sendAddresses(node);
    }

    private void sendAddresses(int node) {
        if (hasAnnounced(node)) {
            outbox.send(node, new ControlMessage.Addresses(addresses.contacts()));
        }
    }

    public void onDisconnected(int node) {
        links().onDisconnected(node);
        addresses.lost(node);
        handshake.forgetRemoved(this::isConnected);
    }

    /** Begins to accept the connections of members, and to connect to them. */
    public void admitMembers() {
        gate.refuseMembers(null);
        addresses.begin();
    }

    /** Handles a membership change. */
    public void follow(Register register) {
        handshake.follow(register);
        handshake.forgetRemoved(this::isConnected);
        addresses.follow(register, connected());
    }

    /** Reconnects to all connected peers. */
    public void reconnect() {
        addresses.reconnect(connected());
    }

    public Handshake handshake() {
        return handshake;
    }

    public PeerGate gate() {
        return gate;
    }

    public AddressBook addresses() {
        return addresses;
    }

    public Outbox outbox() {
        return outbox;
    }

    /** {@return the links on which the messages travel} Any thread may call this. */
    public PeerLinks links() {
        return outbox.links();
    }
}
