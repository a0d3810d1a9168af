package dev.multipaxos.locks;

import java.util.List;
import java.util.UUID;

/**
 * A command or query for a lock. A claim is one caller's place in the queue of the lock, and each renewal gives the
 * claim a higher version. The meaning of {@code number} depends on the kind.
 */
record LockRequest(Kind kind, String name, UUID claim, long number, String owner) {
    static final UUID NO_CLAIM = new UUID(0, 0);

    /** The operations. Their ordinals are stored in the log, so new ones go at the end. */
    enum Kind {
        /** Renews the claim, or appends it to the queue. The number is the timeout in milliseconds. */
        JOIN,
        /** Renews the claim if it exists. */
        RENEW,
        /** Removes the claim. */
        RELEASE,
        /** Removes a claim that has timed out, unless it was renewed meanwhile. The number is the expected version. */
        EXPIRE,
        /** Makes all later fencing tokens higher than the number. */
        RAISE,
        /** Queries the holder. */
        HOLDER,
        /** Queries the holder. If the holder's claim has timed out, the reply's number is that claim's version. */
        INSPECT,
        /** Like {@link #INSPECT}, but selects the lock by its index, which is the number modulo the count of locks. */
        SAMPLE,
        /** Queries for how many nanoseconds the replica has been running. */
        UPTIME
    }

    private static final List<Kind> KINDS = List.of(Kind.values());

    static LockRequest of(Kind kind, String name) {
        return of(kind, name, NO_CLAIM);
    }

    static LockRequest of(Kind kind, String name, UUID claim) {
        return new LockRequest(kind, name, claim, 0, "");
    }

    static LockRequest of(Kind kind, long number) {
        return new LockRequest(kind, "", NO_CLAIM, number, "");
    }

    byte[] encode() {
        return new Encoding()
                .putByte(KINDS.indexOf(kind))
                .putText(name)
                .putId(claim)
                .putLong(number)
                .putText(owner)
                .toArray();
    }

    static LockRequest decode(byte[] bytes) {
        return Encoding.decode(bytes, in -> {
            int kind = Byte.toUnsignedInt(in.get());
            if (kind >= KINDS.size()) {
                throw new IllegalArgumentException("the lock request has the unknown kind " + kind);
            }
            return new LockRequest(
                    KINDS.get(kind), Encoding.getText(in), Encoding.getId(in), in.getLong(), Encoding.getText(in));
        });
    }
}
