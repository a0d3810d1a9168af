package dev.multipaxos.wire.locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;

/** Writes and reads the fields of requests, replies and stored records. All numbers are big-endian. */
public final class Encoding {
    public static final int TEXT_BYTES_MAX = 255;
    public static final byte FORMAT = 1;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    /** Starts a message with its format version. */
    public Encoding() {
        out.write(FORMAT);
    }

    public Encoding putByte(int value) {
        out.write(value);
        return this;
    }

    public Encoding putLong(long value) {
        out.writeBytes(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
        return this;
    }

    public Encoding putId(UUID id) {
        return putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
    }

    public Encoding putText(String text) {
        byte[] bytes = text.getBytes(UTF_8);
        out.write(bytes.length);
        out.writeBytes(bytes);
        return this;
    }

    public byte[] toArray() {
        return out.toByteArray();
    }

    /** Reads a whole message, and throws {@link IllegalArgumentException} if the message is malformed. */
    public static <T> T decode(byte[] bytes, Function<ByteBuffer, T> fields) {
        try {
            ByteBuffer in = fields(bytes);
            T message = fields.apply(in);
            if (in.hasRemaining()) {
                throw new IllegalArgumentException("the lock message has trailing bytes");
            }
            return message;
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("the lock message is truncated", e);
        }
    }

    /** Checks the format of a message, and returns a buffer that is positioned at the first field. */
    public static ByteBuffer fields(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (in.get() != FORMAT) {
            throw new IllegalArgumentException("the lock message has the unknown format " + bytes[0]);
        }
        return in;
    }

    public static UUID getId(ByteBuffer in) {
        return new UUID(in.getLong(), in.getLong());
    }

    public static String getText(ByteBuffer in) {
        byte[] bytes = new byte[Byte.toUnsignedInt(in.get())];
        in.get(bytes);
        String text = new String(bytes, UTF_8);
        if (!Arrays.equals(bytes, text.getBytes(UTF_8))) {
            throw new IllegalArgumentException("the lock message contains invalid UTF-8");
        }
        return text;
    }

    public static String checkText(String setting, String text) {
        int length = Objects.requireNonNull(text, setting).getBytes(UTF_8).length;
        if (length == 0 || length > TEXT_BYTES_MAX || !UTF_8.newEncoder().canEncode(text)) {
            throw new IllegalArgumentException(setting + " must be 1 to " + TEXT_BYTES_MAX
                    + " bytes of valid UTF-8, but has " + length + " bytes");
        }
        return text;
    }
}
