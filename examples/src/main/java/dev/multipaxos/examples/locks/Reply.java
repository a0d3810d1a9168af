package dev.multipaxos.examples.locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.Codec;
import java.nio.ByteBuffer;

/**
 * A response of the {@link LockService}.
 *
 * @param number the number of a place or an item, or 0 if there is none
 * @param item the item that was taken from a queue, the fencing token if a query requested one, or an empty string
 */
public record Reply(long number, String item) {

    /** Indicates that a member still runs a library version that cannot detect the end of a client's session. */
    static final Reply NOT_YET = new Reply(-1, "");

    static final Reply NONE = new Reply(0, "");

    /** The codec for replies. */
    public static final Codec<Reply> CODEC = Codec.of(Reply::encode, Reply::decode);

    static Reply of(long number) {
        return new Reply(number, "");
    }

    /** {@return this reply, after checking that the cluster supports sessions} */
    Reply checked() {
        if (equals(NOT_YET)) {
            throw new IllegalStateException(
                    "a member of the lock service runs a library version that cannot detect the end of a"
                            + " client's session: update all members first");
        }
        return this;
    }

    private byte[] encode() {
        byte[] text = item.getBytes(UTF_8);
        return ByteBuffer.allocate(Long.BYTES + text.length)
                .putLong(number)
                .put(text)
                .array();
    }

    private static Reply decode(byte[] bytes) {
        return new Reply(
                ByteBuffer.wrap(bytes).getLong(), new String(bytes, Long.BYTES, bytes.length - Long.BYTES, UTF_8));
    }
}
