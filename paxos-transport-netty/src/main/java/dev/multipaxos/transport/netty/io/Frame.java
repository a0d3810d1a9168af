package dev.multipaxos.transport.netty.io;

import dev.multipaxos.bytes.Bytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.zip.CRC32C;

/**
 * The unit of transfer on a connection. Frames follow each other in this big-endian layout:
 *
 * <pre>length u32 | crc32c u32 | kind u8 | body</pre>
 *
 * <p>The length counts all bytes after the length field. The checksum covers kind and body.
 *
 * @param kind one of the constants of this class
 * @param body the payload
 */
public record Frame(byte kind, Bytes body) {

    /** The handshake: the first frame in each direction. The layer above creates and validates it. */
    public static final byte HELLO = 1;
    /** The reason why the sender is closing the connection, as human-readable UTF-8 text. */
    public static final byte REFUSED = 2;
    /** A payload of the layer above. */
    public static final byte DATA = 3;
    /** A liveness check, sent by the side that opened the connection. */
    public static final byte PING = 4;
    /**
     * The response to a ping. A node also sends an unsolicited pong after its hello. The body of that pong is one byte,
     * which gives the highest frame kind that the node supports. A client gets unsolicited, empty pongs while one of
     * its frames arrives slowly.
     */
    public static final byte PONG = 5;
    /** The hello of a connection that carries bulk data. */
    public static final byte BULK_HELLO = 6;
    /**
     * The hello of a connection that carries long frames. Long frames have their own connection so that they do not
     * delay short frames.
     */
    public static final byte LONG_HELLO = 7;
    /**
     * Marks a client connection that one member relays to another. The relaying member sends the client an empty frame
     * before the other member's hello. It sends the other member the client's identity before the client's first frame.
     */
    public static final byte RELAY = 8;

    /**
     * The maximum body size of a short frame. Heartbeats, votes and all election messages are short, except for a
     * promise that carries values.
     */
    public static final int SHORT_BYTES_MAX = 16 * 1024;

    /** The size of the length field. */
    static final int LENGTH_BYTES = 4;
    /** The bytes that the length counts in addition to the body: checksum and kind. */
    static final int OVERHEAD_BYTES = 5;
    /** The maximum body size until the handshake completes on both sides. */
    public static final int HELLO_BYTES_MAX = 64 * 1024;

    /** {@return the size of a frame on the wire} */
    public static int wireBytes(int bodyBytes) {
        return LENGTH_BYTES + OVERHEAD_BYTES + bodyBytes;
    }

    /** Appends a frame whose body is in two parts. */
    public static void write(ByteBuf out, CRC32C crc, byte kind, Bytes head, Bytes body) {
        crc.reset();
        crc.update(kind);
        crc.update(head.array(), head.offset(), head.length());
        crc.update(body.array(), body.offset(), body.length());
        // The buffer grows once. With a write method for each part, the JIT compiler inlines the allocator five times.
        int bytes = wireBytes(head.length() + body.length());
        int start = out.ensureWritable(bytes).writerIndex();
        int payload = start + wireBytes(0);
        out.setLong(start, (long) (bytes - LENGTH_BYTES) << Integer.SIZE | crc.getValue());
        out.setByte(payload - 1, kind);
        out.setBytes(payload, head.array(), head.offset(), head.length());
        out.setBytes(payload + head.length(), body.array(), body.offset(), body.length());
        out.writerIndex(start + bytes);
    }

    /** {@return a buffer that holds one frame} */
    public static ByteBuf encode(ByteBufAllocator allocator, byte kind, Bytes body) {
        ByteBuf out = allocator.directBuffer(wireBytes(body.length()));
        write(out, new CRC32C(), kind, body, Bytes.EMPTY);
        return out;
    }
}
