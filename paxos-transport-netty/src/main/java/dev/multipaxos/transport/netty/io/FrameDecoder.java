package dev.multipaxos.transport.netty.io;

import dev.multipaxos.bytes.Bytes;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import java.util.Locale;
import java.util.zip.CRC32C;

/**
 * Splits the byte stream into {@link Frame}s. Memory is never allocated on the basis of the length field alone: the
 * decoder first checks the length against the limit, and then buffers only bytes that have arrived. The body is copied
 * once, from Netty's buffer into a new array, because the receiver of a frame keeps the body.
 *
 * <p>Netty's {@code LengthFieldBasedFrameDecoder} is unsuitable for two reasons. First, the limit rises after the
 * handshake. Second, an oversized frame must not be skipped: it must be reported, and the connection must be closed.
 */
public final class FrameDecoder extends ByteToMessageDecoder {

    private static final int TLS_HANDSHAKE = 0x16;
    private static final int TLS_MAJOR_VERSION = 3;

    /** A frame counts as slow if its bytes keep arriving for this long. */
    private static final long SLOW_NANOS = 100_000_000;

    private final CRC32C crc = new CRC32C();
    private int bodyBytesMax = Frame.HELLO_BYTES_MAX;
    private boolean broken;
    private boolean heard;
    private boolean isTimed; // whether `timedNanos` refers to the incomplete frame
    private long timedNanos;

    /** Sets the maximum body size for subsequent frames. Called on the connection's event loop. */
    public void bodyBytesMax(int bytes) {
        bodyBytesMax = bytes;
    }

    /** {@return whether any bytes have arrived since the last call} Called on the connection's event loop. */
    public boolean hasReceived() {
        boolean since = heard;
        heard = false;
        return since;
    }

    /**
     * {@return whether an incomplete frame has been arriving for a while} The result is true at most ten times a
     * second. Called on the connection's event loop after each read.
     */
    public boolean isReceivingSlowly() {
        if (actualReadableBytes() == 0) {
            return false;
        }
        long now = System.nanoTime();
        boolean isSlow = isTimed && now - timedNanos >= SLOW_NANOS;
        if (isSlow || !isTimed) {
            isTimed = true;
            timedNanos = now;
        }
        return isSlow;
    }

    /** {@return the size of the buffer that holds an incomplete frame} Called on the connection's event loop. */
    public int bufferBytes() {
        return actualReadableBytes() == 0 ? 0 : internalBuffer().capacity();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
        heard = true;
        super.channelRead(context, message);
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) throws FrameException {
        if (broken) {
            in.skipBytes(in.readableBytes());
            return;
        }
        if (in.readableBytes() < Frame.LENGTH_BYTES) {
            return;
        }
        long length = in.getUnsignedInt(in.readerIndex());
        if (length < Frame.OVERHEAD_BYTES) {
            throw broken("announced a frame of " + length + " bytes, below the minimum of " + Frame.OVERHEAD_BYTES
                    + ": this is a different protocol");
        }
        if (length - Frame.OVERHEAD_BYTES > bodyBytesMax && beginsWithTls(in)) {
            broken = true;
            throw new FrameException(
                    "started a TLS handshake, but this port does not use TLS: configure the secret or certificates on"
                            + " both sides or on neither. While a cluster migrates to TLS, its members need"
                            + " Tls.withPlainToo(true)",
                    true);
        }
        if (length - Frame.OVERHEAD_BYTES > bodyBytesMax) {
            throw broken("announced a frame of " + (length - Frame.OVERHEAD_BYTES) + " bytes, but the limit is "
                    + bodyBytesMax + ": the limits of the two sides differ, or this is a different protocol");
        }
        if (in.readableBytes() < Frame.LENGTH_BYTES + length) {
            return;
        }
        in.skipBytes(Frame.LENGTH_BYTES);
        int expected = in.readInt();
        byte kind = in.readByte();
        byte[] body = new byte[(int) length - Frame.OVERHEAD_BYTES];
        in.readBytes(body);
        crc.reset();
        crc.update(kind);
        crc.update(body, 0, body.length);
        int actual = (int) crc.getValue();
        if (actual != expected) {
            throw broken(String.format(
                    Locale.ROOT,
                    "sent a frame of %d bytes with checksum %08x, but the computed checksum is %08x:"
                            + " corrupted in transit",
                    body.length,
                    expected,
                    actual));
        }
        isTimed = false;
        out.add(new Frame(kind, Bytes.wrap(body)));
    }

    private FrameException broken(String message) {
        broken = true;
        return new FrameException(message);
    }

    /**
     * {@return whether the bytes start a TLS handshake} If these bytes were read as a frame's length field, they would
     * announce about 350 MiB, which is far above the limit for a connection's first frame. A TLS handshake therefore
     * cannot be confused with a valid frame.
     *
     * @param in at least two bytes
     */
    public static boolean beginsWithTls(ByteBuf in) {
        int at = in.readerIndex();
        return in.getUnsignedByte(at) == TLS_HANDSHAKE && in.getUnsignedByte(at + 1) == TLS_MAJOR_VERSION;
    }
}
