package dev.multipaxos.wire.locks;

import java.util.UUID;

/**
 * The reply to a lock request, which describes the holder of the lock. {@code token} is the holder's fencing token, or
 * 0 if the lock is free. If {@code number} is negative, it is an error code. Otherwise its meaning depends on the
 * {@link LockRequest.Kind}. Errors have no text, because replicas compare their replies to detect divergence, and the
 * wording could differ between versions.
 */
public record LockReply(String name, UUID claim, String owner, long token, long number) {
    public static final long INVALID = -1;
    public static final long QUEUE_FULL = -2;
    public static final long TABLE_FULL = -3;

    public static LockReply of(long number) {
        return new LockReply("", LockRequest.NO_CLAIM, "", 0, number);
    }

    public byte[] encode() {
        return new Encoding()
                .putText(name)
                .putId(claim)
                .putText(owner)
                .putLong(token)
                .putLong(number)
                .toArray();
    }

    public static LockReply decode(byte[] bytes) {
        return Encoding.decode(
                bytes,
                in -> new LockReply(
                        Encoding.getText(in), Encoding.getId(in), Encoding.getText(in), in.getLong(), in.getLong()));
    }
}
