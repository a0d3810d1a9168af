package dev.multipaxos.transport.netty;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;

/** Inspects the first bytes of an inbound connection, then replaces itself with a TLS handler or removes itself. */
final class FirstBytes extends ByteToMessageDecoder {

    private static final int HANDSHAKE = 0x16;
    private static final int MAJOR_VERSION = 3;
    private static final int BYTES = 2;

    private final Certificates certificates;

    FirstBytes(Certificates certificates) {
        this.certificates = certificates;
    }

    /**
     * {@return whether the bytes start a TLS handshake} Read as a frame, the same bytes would announce 350 MiB before
     * the hello, so the two cannot be confused.
     *
     * @param in at least two bytes
     */
    static boolean areTls(ByteBuf in) {
        int at = in.readerIndex();
        return in.getUnsignedByte(at) == HANDSHAKE && in.getUnsignedByte(at + 1) == MAJOR_VERSION;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (in.readableBytes() < BYTES) {
            return;
        }
        if (areTls(in)) {
            context.pipeline().replace(this, null, certificates.accepting(context.alloc()));
        } else {
            context.pipeline().remove(this);
        }
    }
}
