package dev.multipaxos.transport.netty;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;

/** Inspects the first bytes of an inbound connection, then replaces itself with a TLS handler or removes itself. */
final class FirstBytes extends ByteToMessageDecoder {

    private static final int BYTES = 2;

    private final Certificates certificates;

    FirstBytes(Certificates certificates) {
        this.certificates = certificates;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (in.readableBytes() < BYTES) {
            return;
        }
        if (FrameDecoder.beginsWithTls(in)) {
            context.pipeline().replace(this, null, certificates.accepting(context.alloc()));
        } else {
            context.pipeline().remove(this);
        }
    }
}
