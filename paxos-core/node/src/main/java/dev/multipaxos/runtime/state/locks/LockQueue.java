package dev.multipaxos.runtime.state.locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.locks.Encoding;
import dev.multipaxos.wire.locks.LockReply;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The record of one lock: a queue of claims, one per caller. The first claim holds the lock. The stored form is the
 * format, the index, the token and the claims. Not thread-safe.
 */
abstract sealed class LockQueue permits EncodedQueue, IndexedQueue {
    static final int HEADER_BYTES = 1 + 2 * Long.BYTES;

    /** A caller's place in the queue. Each renewal gives the claim a higher version. The owner is in UTF-8. */
    record Claim(UUID id, Bytes owner, long timeoutMillis, long version) {
        private static final int ID_BYTES = 2 * Long.BYTES;
        private static final int FIXED_BYTES = ID_BYTES + 1 + 2 * Long.BYTES;

        static Claim read(ByteBuffer in) {
            UUID id = Encoding.getId(in);
            byte[] owner = new byte[Byte.toUnsignedInt(in.get())];
            in.get(owner);
            return new Claim(id, Bytes.wrap(owner), in.getLong(), in.getLong());
        }

        /** {@return the size of the stored claim at an offset} */
        static int bytesAt(byte[] stored, int offset) {
            return FIXED_BYTES + Byte.toUnsignedInt(stored[offset + ID_BYTES]);
        }

        int bytes() {
            return FIXED_BYTES + owner.length();
        }

        void write(ByteBuffer out) {
            out.putLong(id.getMostSignificantBits())
                    .putLong(id.getLeastSignificantBits())
                    .put((byte) owner.length())
                    .put(owner.array(), owner.offset(), owner.length())
                    .putLong(timeoutMillis)
                    .putLong(version);
        }
    }

    final String name;
    long index = -1; // The position in the list of all locks, or -1 if the record is not stored.
    long token;

    LockQueue(String name) {
        this.name = name;
    }

    /** {@return the claim that holds the lock; null if the queue is empty} */
    abstract @Nullable Claim first();

    abstract @Nullable Claim find(UUID id);

    abstract int size();

    /** Replaces the claim that has the same id, or appends the claim if there is none. */
    abstract void put(Claim claim);

    /** Removes a claim that is in the queue. */
    abstract void remove(Claim claim);

    /** {@return the stored form} The queue never changes the array afterwards. */
    abstract byte[] encode();

    final LockReply reply(long number) {
        Claim first = first();
        return first == null
                ? LockReply.of(number)
                : new LockReply(name, first.id(), new String(first.owner().toArray(), UTF_8), token, number);
    }

    /** Writes the header, and returns a buffer that is positioned after it. */
    final ByteBuffer writeHeader(byte[] stored) {
        return ByteBuffer.wrap(stored).put(Encoding.FORMAT).putLong(index).putLong(token);
    }
}
