package dev.multipaxos.locks;

import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.runtime.state.locks.LockRules;
import dev.multipaxos.util.Completions;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/** Sends lock requests to a lock table. Commands and queries report all failures in their futures. Thread-safe. */
abstract class LockChannel {

    /** Sends a command or a linearizable query. This method may throw. */
    abstract CompletableFuture<LockReply> transmit(LockRequest request);

    /** Reports the holder of a lock, and each change. */
    abstract Watch watch(String name, Consumer<LockReply> listener);

    /**
     * {@return a lower bound of the nanoseconds since the cluster was restored from a backup} The caller has no use for
     * a bound above {@code neededNanos}.
     */
    abstract CompletableFuture<Long> ageNanos(long neededNanos);

    final CompletableFuture<LockReply> send(LockRequest request) {
        try {
            return transmit(request).thenApply(LockChannel::checked);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Removes the callers that have timed out from the head of a lock's queue, and returns the holder that remains. */
    final CompletableFuture<LockReply> liveHolder(String name) {
        return send(LockRequest.of(Kind.INSPECT, name)).thenCompose(this::expireIfDue);
    }

    /** Like {@link #liveHolder}, for the periodic check of an observer. */
    final CompletableFuture<LockReply> checkObserved(String name) {
        return inspectForObserver(name).thenCompose(this::expireIfDue);
    }

    /** Sends an {@code INSPECT} query in such a way that thousands of them leave room for the application's calls. */
    abstract CompletableFuture<LockReply> inspectForObserver(String name);

    private CompletableFuture<LockReply> expireIfDue(LockReply first) {
        return first.number() == 0 ? CompletableFuture.completedFuture(first) : expire(first);
    }

    /**
     * Cleans up abandoned locks. Picks random locks and removes their timed-out holders, until it picks a lock whose
     * holder has not timed out, or no lock is left.
     */
    final CompletableFuture<LockReply> removeAbandoned() {
        return send(LockRequest.of(Kind.SAMPLE, ThreadLocalRandom.current().nextLong()))
                .thenCompose(first -> first.number() == 0
                        ? CompletableFuture.completedFuture(first)
                        : expire(first).thenCompose(next -> removeAbandoned()));
    }

    private CompletableFuture<LockReply> expire(LockReply first) {
        return send(new LockRequest(Kind.EXPIRE, first.name(), first.claim(), first.number(), ""))
                .thenCompose(next -> liveHolder(first.name()));
    }

    /** {@return whether a retry may succeed} All lock commands are safe to repeat. */
    static boolean isTransient(Throwable failure) {
        Throwable cause = Completions.unwrap(failure);
        return cause instanceof PaxosException.Unavailable
                || cause instanceof PaxosException.OutcomeUnknown
                || cause instanceof PaxosException.SessionExpired
                || cause instanceof PaxosException.Overloaded
                || cause instanceof PaxosException.DiskFull;
    }

    static LockReply checked(LockReply reply) {
        if (reply.number() == LockReply.QUEUE_FULL) {
            throw new PaxosException.Overloaded("the queue of lock '" + PeerText.oneLine(reply.name())
                    + "' has reached its limit of " + LockRules.CLAIMS_MAX + " callers");
        } else if (reply.number() == LockReply.TABLE_FULL) {
            throw new PaxosException.Overloaded("the group's locks have reached their limit of "
                    + (LockRules.TABLE_BYTES_MAX >> 20) + " MiB: hold fewer locks at once, or use several groups");
        } else if (reply.number() < 0) {
            throw new PaxosException.NotExecuted("the cluster rejected a lock request as invalid: check that the state"
                    + " machine passes lock commands to apply and lock queries to query, without changing them");
        }
        return reply;
    }
}
