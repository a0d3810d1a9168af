package dev.multipaxos.runtime.peer;

import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.peer.Hello;
import java.util.List;

/** Network events, handled on the event loop's thread. */
public interface PeerEvents {

    /** A member has sent a frame. */
    void onPeerFrame(PeerGate.PeerFrame frame);

    /** A client has sent a frame. */
    void onClientFrame(PeerGate.ClientFrame frame);

    /** A client has disconnected. */
    void onClientClosed(long connection);

    /** A member completed the handshake, which includes its address. Its storage state may need to be persisted. */
    void onHandshakeCompleted(PeerGate.HandshakeCompleted member);

    /** A queried node has reported node addresses. */
    void onContacts(List<Contact> contacts);

    /** A member has permanently refused this storage. */
    void onExcluded(Hello.Refusal refusal);

    /** A member connected or disconnected. */
    void onReachable(PeerGate.Reachable peer);
}
