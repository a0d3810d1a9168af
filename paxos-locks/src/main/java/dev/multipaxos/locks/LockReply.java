package dev.multipaxos.locks;

import dev.multipaxos.PaxosException;
import java.util.Optional;
import java.util.UUID;

/**
 * The reply to a lock request, which describes the holder of the lock. {@code token} is the holder's fencing token, or
 * 0 if the lock is free. If {@code number} is negative, it is an error code. Otherwise its meaning depends on the
 * {@link LockRequest.Kind}. Errors have no text, because replicas compare their replies to detect divergence, and the
 * wording could differ between versions.
 */
record LockReply(String name, UUID claim, String owner, long token, long number) {
    static final long INVALID = -1;
    static final long QUEUE_FULL = -2;

    static LockReply of(long number) {
        return new LockReply("", LockRequest.NO_CLAIM, "", 0, number);
    }

    Optional<LockHolder> holder() {
        return token == 0 ? Optional.empty() : Optional.of(new LockHolder(owner, token));
    }

    LockReply checked() {
        if (number == QUEUE_FULL) {
            throw new PaxosException.Overloaded(
                    "the queue of lock '" + name + "' has reached its limit of " + LockQueue.CLAIMS_MAX + " callers");
        } else if (number < 0) {
            throw new PaxosException.NotExecuted("the cluster rejected a lock request as invalid: check that the state"
                    + " machine passes lock commands to apply and lock queries to query, without changing them");
        }
        return this;
    }

    byte[] encode() {
        return new Encoding()
                .putText(name)
                .putId(claim)
                .putText(owner)
                .putLong(token)
                .putLong(number)
                .toArray();
    }

    static LockReply decode(byte[] bytes) {
        return Encoding.decode(
                bytes,
                in -> new LockReply(
                        Encoding.getText(in), Encoding.getId(in), Encoding.getText(in), in.getLong(), in.getLong()));
    }
}
