package dev.multipaxos.transport.netty.io;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import org.jspecify.annotations.Nullable;

/**
 * Reads the identity that the sender claims in its hello. The sender's certificate must prove this identity. The layer
 * above the transport handles the hello's other fields.
 */
public final class HandshakeIdentity {

    private HandshakeIdentity() {}

    /** {@return the node id that the sender claims, or 0 for a client or an unreadable hello} */
    public static int node(Bytes hello) {
        return decode(hello) instanceof Hello.Member member ? member.from() : 0;
    }

    /** {@return a number that differs for each start of the sender, or 0 if the hello has none} */
    public static long incarnation(Bytes hello) {
        return decode(hello) instanceof Hello.Member member ? member.incarnationId() : 0;
    }

    /** {@return the hello if it is a client's request for a particular member; otherwise null} */
    public static Hello.@Nullable Client forMember(Bytes hello) {
        return decode(hello) instanceof Hello.Client client && client.member() != 0 ? client : null;
    }

    /** {@return the hello, or null if it is unreadable} The layer above decides whether to reject such a hello. */
    public static @Nullable Hello decode(Bytes hello) {
        try {
            return HelloCodec.decode(hello);
        } catch (WireException e) {
            return null;
        }
    }
}
