package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.SqlException;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Step;
import dev.multipaxos.sql.session.Futures;
import dev.multipaxos.util.Backoff;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Retries a transaction until it commits without a conflict. Each attempt first runs on one member and is rolled back
 * (its trial run). The changed rows are then proposed. The attempt conflicts if data that it relied on has changed by
 * the time the proposal is applied.
 */
public final class TransactionRetry {
    public static final int MAX = 50;
    private static final long PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(100);
    private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(50);

    private static final int QUEUED_AFTER = 3; // failed attempts
    // How long a transaction that keeps conflicting waits for the lock that serializes such transactions. The wait is
    // bounded, because the lock holder may be waiting for a leader.
    private static final long TURN_MILLIS = 2_000;

    private final LongAdder conflicts = new LongAdder();
    private final ReentrantLock turn = new ReentrantLock(true);

    /** {@return the number of transaction retries} */
    public long conflicts() {
        return conflicts.sum();
    }

    /**
     * The outcome of one attempt.
     * @param result the result for the caller
     * @param commit the command to propose; null if there are no writes
     * @param response the result of that command
     */
    public record Attempt<T extends @Nullable Object>(
            T result, @Nullable Commit commit, Reply response) {
        public Attempt(T result, @Nullable Commit commit) {
            this(result, commit, Reply.getDefaultInstance());
        }
    }

    public <T extends @Nullable Object> T run(
            Supplier<CompletableFuture<Attempt<T>>> rehearse, Function<Request, CompletableFuture<Reply>> propose) {
        try {
            return runUntilDone(rehearse, propose);
        } finally {
            if (turn.isHeldByCurrentThread()) {
                turn.unlock();
            }
        }
    }

    private <T extends @Nullable Object> T runUntilDone(
            Supplier<CompletableFuture<Attempt<T>>> rehearse, Function<Request, CompletableFuture<Reply>> propose) {
        List<Step> refused = List.of();
        for (int attempt = 1; ; attempt++) {
            // The command is proposed on the thread that finished the trial run, so the caller wakes up only once.
            Attempt<T> ended = Futures.await(rehearse.get().thenCompose(found -> proposed(found, propose)));
            Reply response = ended.response();
            Commit commit = ended.commit();
            if (commit == null || response.hasCommitted()) {
                return ended.result();
            } else if (response.hasRefused() && commit.getStepsList().equals(refused)) {
                // Twice in a row, the same row changes passed the trial run but were refused when they were applied.
                // Concurrent transactions are therefore not the cause.
                throw new SqlException.Constraint(
                        response.getRefused()
                                + ". Each row is checked as it is written: if a statement writes several rows that"
                                + " refer to each other, write them one by one: insert the referenced rows first, and"
                                + " delete them last",
                        null);
            } else if (attempt == MAX) {
                throw new SqlException.Conflict("the transaction conflicted with others " + MAX + " times: "
                        + response.getConflict() + response.getRefused()
                        + ". Nothing has taken effect. Try again later, or access fewer contended rows");
            }
            conflicts.increment();
            refused = response.hasRefused() ? commit.getStepsList() : List.of();
            if (attempt < QUEUED_AFTER || !hasTurn()) {
                pause(attempt);
            }
        }
    }

    private static <T extends @Nullable Object> CompletableFuture<Attempt<T>> proposed(
            Attempt<T> found, Function<Request, CompletableFuture<Reply>> propose) {
        Commit commit = found.commit();
        if (commit == null) {
            return CompletableFuture.completedFuture(found);
        }
        CompletableFuture<Reply> future;
        try {
            future = propose.apply(Request.newBuilder().setCommit(commit).build());
        } catch (IllegalArgumentException e) {
            throw new SqlException.Refused("the transaction changes too much data: " + e.getMessage()
                    + ". Split it into several transactions");
        }
        return future.thenApply(response -> new Attempt<>(found.result(), commit, response));
    }

    /**
     * Tries to acquire the retry lock, and returns whether this thread holds it. Transactions take this lock after
     * several conflicts. They then run one at a time, so they cannot keep conflicting with each other.
     */
    private boolean hasTurn() {
        if (turn.isHeldByCurrentThread()) {
            return true;
        }
        try {
            return turn.tryLock(TURN_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Backs off for a random time, so that conflicting transactions retry at different times. */
    private static void pause(int attempt) {
        long most = Backoff.delay(PAUSE_NANOS, PAUSE_NANOS_MAX, attempt);
        LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(most));
    }
}
