package dev.multipaxos.transport.netty;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Hello;
import dev.multipaxos.wire.HelloCodec;
import dev.multipaxos.wire.WireException;

/** Extracts from a hello the identity that the certificate must prove. The layer above handles the other fields. */
final class Greetings {

    private Greetings() {}

    /** {@return the node id that the sender claims, or 0 for a client or an unreadable hello} */
    static int node(Bytes hello) {
        try {
            return HelloCodec.decode(hello) instanceof Hello.Member member ? member.from() : 0;
        } catch (WireException e) {
            return 0; // the layer above either rejects it, or understands the format and reports the node id
        }
    }
}
