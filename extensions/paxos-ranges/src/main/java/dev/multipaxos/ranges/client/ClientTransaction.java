package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.CheckFailedException;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Span;
import dev.multipaxos.util.Completions;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * A transaction across all its attempts. No keys are locked before {@link #commit}. However, if earlier attempts have
 * lost conflicts, the keys may be reserved, which gives this transaction priority on them. Only one asynchronous step
 * at a time may use an instance.
 */
public final class ClientTransaction {

    // A transaction reserves its keys after this many conflicts, or after one conflict in an attempt that took long.
    // The reservation gives it priority over other transactions on those keys.
    private static final int CONFLICTS_BEFORE_RESERVING = 4;
    private static final long LONG_ATTEMPT_NANOS = 100_000_000;

    private static final long SLOWDOWN_NANOS_MIN = 200_000;

    private final RangeClient client;
    private final RetryBackoff retryBackoff;

    private Attempt attempt;
    private long attemptNanos; // when the current attempt started
    private int conflicts;
    private volatile @Nullable KeyReservation reservation;
    private volatile boolean hasEnded;
    // The transaction's result depends on versions of keys. This is the highest timestamp of those versions.
    private long newestRead;
    private long timestamp;

    ClientTransaction(RangeClient client) {
        this.client = client;
        this.retryBackoff = client.caller.retryBackoff();
        this.attempt = new Attempt(client, true);
        this.attemptNanos = client.caller.groups.nanoTime();
    }

    /** {@return the commit timestamp; 0 before the commit, or for a read-only transaction} */
    public long timestamp() {
        return timestamp;
    }

    /** {@return the current attempt} */
    public Attempt attempt() {
        return attempt;
    }

    /**
     * Commits the attempt.
     *
     * @return true if it committed; false if it did not commit, in which case the next attempt should start now
     */
    public CompletableFuture<Boolean> commit() {
        return attempt.operations().thenCompose(this::send).exceptionallyCompose(failure -> {
            if (!(Completions.unwrap(failure) instanceof CheckFailedException)) {
                return failedFuture(failure);
            }
            // A failed require or add may be the result of inconsistent reads. Commit without the writes to find out,
            // and retry the transaction if the reads were inconsistent.
            attempt.discardWrites();
            return commit().thenCompose(
                            wasConsistent -> wasConsistent ? failedFuture(failure) : completedFuture(false));
        });
    }

    /** Releases any reserved keys. The caller must call this method when it makes no further attempt. */
    public void end() {
        hasEnded = true;
        KeyReservation reserved = reservation;
        if (reserved != null) {
            client.finishLater(reserved.release());
        }
    }

    private CompletableFuture<Boolean> send(Attempt.Operations operations) {
        KeyReservation reserved = reservation;
        Commit commit = new Commit(client, operations, reserved == null ? 0 : reserved.id);
        operations.reads().forEach(read -> newestRead = Math.max(newestRead, read.newest()));
        return commit.run()
                .whenComplete((outcome, failure) -> attempt.forgetCached(
                        outcome != null && outcome.response().getStatus() == Status.OK))
                .thenCompose(outcome -> switch (outcome.response().getStatus()) {
                    case OK ->
                        acknowledge(outcome.response().getTimestamp())
                                .thenCompose(past -> slowDown(commit.pauseNanos()));
                    case FAILED -> {
                        Version found = outcome.response().getVersions(0);
                        newestRead = Math.max(newestRead, found.getTimestamp());
                        throw attempt.failure(found);
                    }
                    default ->
                        prepareAnother(commit, outcome.range(), outcome.response())
                                .thenApply(paused -> false);
                });
    }

    /**
     * Pauses after a commit if a range has asked its writers to slow down. The transaction has committed, so the result
     * is true even if the client is closed during the pause.
     */
    private CompletableFuture<Boolean> slowDown(long nanos) {
        return nanos < SLOWDOWN_NANOS_MIN
                ? completedFuture(true)
                : client.caller.groups.sleep(nanos).handle((slept, closed) -> true);
    }

    private CompletableFuture<Void> acknowledge(long committedAt) {
        // Release the reserved keys now. This transaction may still have to wait until its timestamp is certainly in
        // the past, and must not block others meanwhile.
        end();
        timestamp = committedAt;
        long newest = Math.max(committedAt, newestRead);
        if (newest == 0) {
            return Futures.done();
        }
        return client.caller
                .time
                .awaitPast(newest, client.caller.retryBackoff())
                .exceptionally(failure -> {
                    Throwable cause = Completions.unwrap(failure);
                    throw committedAt == 0
                            ? new CompletionException(cause)
                            : new PaxosException.OutcomeUnknown(
                                    "the transaction is committed, but views may not see it yet: "
                                            + cause.getMessage());
                });
    }

    private CompletableFuture<Void> prepareAnother(Commit failed, int range, Response refusal) {
        attempt = new Attempt(client, false);
        if (retryBackoff.isExpired()) {
            return failedFuture(giveUp(range, refusal));
        }
        if (refusal.hasHolder()) {
            Futures.logFailure(client.transactionResolver.onBlocked(range, refusal.getHolder(), retryBackoff));
        }
        Groups groups = client.caller.groups;
        return pause(failed, refusal, groups.nanoTime() - attemptNanos).thenRun(() -> attemptNanos = groups.nanoTime());
    }

    private CompletableFuture<Void> pause(Commit failed, Response refusal, long tookNanos) {
        if (refusal.getStatus() == Status.MOVED) {
            return retryBackoff.pauseForMove();
        }
        boolean isConflict = refusal.getStatus() == Status.CHANGED || refusal.getStatus() == Status.HELD;
        conflicts += isConflict ? 1 : 0;
        boolean mayStarve =
                conflicts >= CONFLICTS_BEFORE_RESERVING || tookNanos >= LONG_ATTEMPT_NANOS || refusal.getAhead() > 0;
        if (!isConflict || !mayStarve || !client.caller.hasFormat2()) {
            return retryBackoff.pauseAfterConflict(tookNanos);
        }
        KeyReservation before = reservation;
        KeyReservation reserved = before == null ? new KeyReservation(client.caller) : before;
        reservation = reserved;
        if (hasEnded) { // The caller was interrupted during the commit.
            return Futures.done();
        }
        return reserved.acquire(failed.keys(), retryBackoff).thenCompose(isReserved -> {
            if (!isReserved) {
                return retryBackoff.pauseAfterConflict(tookNanos);
            } else if (before != null && refusal.hasHolder()) {
                return retryBackoff.pause(); // A reservation does not remove the locks of a crashed client.
            }
            retryBackoff.countPause();
            return Futures.done();
        });
    }

    private RuntimeException giveUp(int range, Response refusal) {
        if (refusal.getAhead() > 0) {
            return new RangesException.Conflict(
                    retryBackoff.giveUp(
                            "the transaction was still waiting for earlier transactions that have reserved "
                                    + Span.show(refusal.getKeys(0)) + " in range " + range
                                    + ". Nothing was written. Make the transactions on this key shorter or fewer, or use add if it is a counter"));
        }
        return switch (refusal.getStatus()) {
            case CHANGED, HELD ->
                new RangesException.Conflict(
                        retryBackoff.giveUp("the transaction conflicted with others, most recently at "
                                + Span.show(refusal.getKeys(0)) + " in range " + range
                                + ". Nothing was written. Make the transaction shorter, or use a view if it only"
                                + " reads"));
            case AHEAD -> Caller.ahead(range, refusal, retryBackoff);
            case MOVED ->
                new PaxosException.Unavailable(
                        retryBackoff.giveUp(RangeClient.moved(range, "a key of the transaction")));
            default ->
                new PaxosException.Unavailable(
                        retryBackoff.giveUp("the two-phase commit across the transaction's ranges took more than 2 s"));
        };
    }
}
