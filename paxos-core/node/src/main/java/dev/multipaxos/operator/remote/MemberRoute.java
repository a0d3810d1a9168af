package dev.multipaxos.operator.remote;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;

/**
 * The way to one member.
 *
 * @param address the address to connect to
 * @param member the member or host to ask for, so that another member at that address relays the connection; 0 for
 *     the one that responds
 */
record MemberRoute(String address, int member) {

    static MemberRoute direct(String address) {
        return new MemberRoute(address.strip(), 0);
    }

    /** {@return the encoded handshake for this route} */
    Bytes hello(long cluster, int group) {
        return HelloCodec.encode(new Hello.Client(Hello.PROTOCOL_VERSION, cluster, group, true, false, member));
    }
}
