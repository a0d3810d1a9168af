package peerbench.paxos;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.io.Frame;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.zip.CRC32C;
import peerbench.Handshake;

/** The frames of a client that does not know the cluster's id yet. See {@code docs/internals/transport.md}. */
final class PaxosHandshake implements Handshake {
    @Override
    public byte[] hello() {
        return frame(Frame.HELLO, HelloCodec.encode(new Hello.Client(Hello.PROTOCOL_VERSION, 0, 1)));
    }

    @Override
    public boolean readAdmission(DataInputStream in) throws IOException {
        in.readLong(); // The length and the checksum precede the kind.
        return in.readByte() == Frame.HELLO;
    }

    @Override
    public byte[] ping() {
        return frame(Frame.PING, Bytes.EMPTY);
    }

    private static byte[] frame(byte kind, Bytes body) {
        ByteBuf out = Unpooled.buffer();
        Frame.write(out, new CRC32C(), kind, body, Bytes.EMPTY);
        return ByteBufUtil.getBytes(out);
    }
}
