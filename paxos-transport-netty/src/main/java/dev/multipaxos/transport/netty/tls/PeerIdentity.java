package dev.multipaxos.transport.netty.tls;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What the other side of a connection has proved in its TLS handshake. Both sides see the messages. */
public sealed interface PeerIdentity permits CertificateNames, DerivedIdentity {

    /** {@return why the peer is neither a member nor a client; null if it is one of them} */
    @Nullable
    String identityProblem();

    /** {@return why the peer is not a member; null if it is} */
    @Nullable
    String noNode();

    /** {@return why the peer is not the given node; null if it may be} */
    @Nullable
    String problem(int node);

    /** {@return the node ids that the peer has proved; empty for a client, and for a peer that may be any member} */
    Set<Integer> nodes();

    /** {@return the name that an authorizer sees} Only the name of a member starts with {@code node/}. */
    String client();
}
