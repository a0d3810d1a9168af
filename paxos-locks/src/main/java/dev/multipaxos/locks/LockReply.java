package dev.multipaxos.locks;

import dev.multipaxos.PaxosException;
import java.util.Optional;
import java.util.UUID;

/**
 * Describes the holder of a lock. The token is 0 if the lock is free. A negative number is an error code, and the kind
 * of the request defines any other number. Errors have no text, because replicas compare their replies.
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
