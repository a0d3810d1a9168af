package dev.multipaxos.runtime.state.locks;

import dev.multipaxos.wire.locks.Encoding;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A queue in its stored form. It decodes only the claims that a request needs, and a change copies the record once. An
 * instance lives for one command or query.
 */
final class EncodedQueue extends LockQueue {
    private byte[] stored; // The header may be outdated.
    private boolean isShared; // Whether the store has the array, which must then not change.

    /** Creates a queue from a value of the store, or an empty queue if the value is null. */
    EncodedQueue(String name, byte @Nullable [] value) {
        super(name);
        stored = value == null ? new byte[HEADER_BYTES] : value;
        isShared = value != null;
        if (value != null) {
            ByteBuffer in = Encoding.fields(value);
            index = in.getLong();
            token = in.getLong();
        }
    }

    @Override
    @Nullable
    Claim first() {
        return claimAt(HEADER_BYTES);
    }

    @Override
    @Nullable
    Claim find(UUID id) {
        return claimAt(offsetOf(id));
    }

    private @Nullable Claim claimAt(int offset) {
        return offset == stored.length
                ? null
                : Claim.read(ByteBuffer.wrap(stored).position(offset));
    }

    /** {@return the offset of a claim; the end of the record if there is none} */
    private int offsetOf(UUID id) {
        ByteBuffer in = ByteBuffer.wrap(stored);
        int offset = HEADER_BYTES;
        while (offset < stored.length
                && (in.getLong(offset) != id.getMostSignificantBits()
                        || in.getLong(offset + Long.BYTES) != id.getLeastSignificantBits())) {
            offset += Claim.bytesAt(stored, offset);
        }
        return offset;
    }

    @Override
    int size() {
        int size = 0;
        for (int offset = HEADER_BYTES; offset < stored.length; offset += Claim.bytesAt(stored, offset)) {
            size++;
        }
        return size;
    }

    @Override
    void put(Claim claim) {
        int offset = offsetOf(claim.id());
        replace(offset, offset == stored.length ? 0 : Claim.bytesAt(stored, offset), claim.bytes());
        claim.write(ByteBuffer.wrap(stored).position(offset));
    }

    @Override
    void remove(Claim claim) {
        replace(offsetOf(claim.id()), claim.bytes(), 0);
    }

    private void replace(int offset, int oldBytes, int newBytes) {
        byte[] copy = new byte[stored.length - oldBytes + newBytes];
        System.arraycopy(stored, 0, copy, 0, offset);
        System.arraycopy(stored, offset + oldBytes, copy, offset + newBytes, stored.length - offset - oldBytes);
        stored = copy;
        isShared = false;
    }

    @Override
    byte[] encode() {
        stored = isShared ? stored.clone() : stored;
        writeHeader(stored);
        isShared = true;
        return stored;
    }
}
