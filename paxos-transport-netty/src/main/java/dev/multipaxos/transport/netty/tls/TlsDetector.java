package dev.multipaxos.transport.netty.tls;

import dev.multipaxos.transport.netty.io.FrameDecoder;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;

/** Inspects the first bytes of an inbound connection, then replaces itself with a TLS handler or removes itself. */
public final class TlsDetector extends ByteToMessageDecoder {

    private static final int BYTES = 2;

    private final Certificates certificates;

    public TlsDetector(Certificates certificates) {
        this.certificates = certificates;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (in.readableBytes() < BYTES) {
            return;
        }
        if (FrameDecoder.beginsWithTls(in)) {
            context.pipeline().replace(this, null, certificates.inboundHandler(context.alloc()));
        } else {
            context.pipeline().remove(this);
        }
    }
}
