package dev.multipaxos.wire.locks;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A command or query for a lock. A claim is one caller's place in the queue of the lock, and each renewal gives the
 * claim a higher version. The meaning of {@code number} depends on the kind.
 */
public record LockRequest(Kind kind, String name, UUID claim, long number, String owner) {
    public static final UUID NO_CLAIM = new UUID(0, 0);

    /** The operations. Their ordinals are stored in the log, so new ones go at the end. */
    public enum Kind {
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
        /**
         * Queries a lower bound of the nanoseconds since the cluster was restored from a backup. A table in a state
         * machine knows only for how long its replica has been running. For the table of the group, the number is the
         * bound that the caller needs.
         */
        UPTIME
    }

    private static final List<Kind> KINDS = List.of(Kind.values());

    public static LockRequest of(Kind kind, String name) {
        return of(kind, name, NO_CLAIM);
    }

    public static LockRequest of(Kind kind, String name, UUID claim) {
        return new LockRequest(kind, name, claim, 0, "");
    }

    public static LockRequest of(Kind kind, long number) {
        return new LockRequest(kind, "", NO_CLAIM, number, "");
    }

    /** {@return whether the request changes the locks} */
    public boolean isCommand() {
        return kind.compareTo(Kind.RAISE) <= 0;
    }

    public byte[] encode() {
        return new Encoding()
                .putByte(KINDS.indexOf(kind))
                .putText(name)
                .putId(claim)
                .putLong(number)
                .putText(owner)
                .toArray();
    }

    /** {@return the request; null if the bytes are malformed} An application's codec may decode a field to null. */
    public static @Nullable LockRequest parse(byte @Nullable [] bytes) {
        try {
            return bytes == null || bytes.length == 0 ? null : decode(bytes);
        } catch (IllegalArgumentException malformed) {
            return null;
        }
    }

    public static LockRequest decode(byte[] bytes) {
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
