package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.peer.Hello;
import java.util.List;

/** Network events, handled on the event loop's thread. */
public interface PeerEvents extends RefusedCall.Sink {

    /** A member has sent a frame. */
    void onPeerFrame(PeerGate.PeerFrame frame);

    /** A client has sent a frame. */
    void onClientFrame(PeerGate.ClientFrame frame);

    /** A client has disconnected. */
    void onClientClosed(long connection);

    /**
     * A member has completed the handshake, in which it reported its address. This node may need to persist the state
     * of that member's storage.
     */
    void onHandshakeCompleted(PeerGate.HandshakeCompleted member);

    /** A node has responded to a query with the addresses of the nodes that it knows. */
    void onContacts(List<Contact> contacts);

    /** A member has permanently refused this node's data directory. */
    void onExcluded(Hello.Refusal refusal);

    /** A member connected or disconnected. */
    void onReachable(PeerGate.Reachable peer);

    /** Frames to a member were lost with a connection, although the member is still reachable. */
    void onFramesLost(int node, boolean wasSilent);

    /** A member's process appears to have ended. */
    void onPeerExited(int node);
}
