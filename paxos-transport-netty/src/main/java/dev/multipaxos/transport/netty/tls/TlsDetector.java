package dev.multipaxos.transport.netty.tls;

import dev.multipaxos.transport.netty.io.FrameDecoder;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;

/**
 * Inspects the first bytes of an inbound connection. If they start a TLS handshake, this handler replaces itself with a
 * TLS handler. Otherwise it removes itself.
 */
public final class TlsDetector extends ByteToMessageDecoder {

    private static final int BYTES = 2;

    private final TlsContext tlsContext;

    public TlsDetector(TlsContext tlsContext) {
        this.tlsContext = tlsContext;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (in.readableBytes() < BYTES) {
            return;
        }
        if (FrameDecoder.beginsWithTls(in)) {
            context.pipeline().replace(this, null, tlsContext.inboundHandler());
        } else {
            context.pipeline().remove(this);
        }
    }
}
