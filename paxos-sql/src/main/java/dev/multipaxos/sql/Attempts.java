package dev.multipaxos.sql;

import dev.multipaxos.PaxosException;
import dev.multipaxos.retry.Backoff;
import dev.multipaxos.sql.proto.SqlProto.Answer;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Step;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs a transaction until nobody has changed what it relied on between its rehearsal and its turn in the log. */
final class Attempts {
    static final int MAX = 50;
    private static final long PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(100);
    private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(50);

    private static final int QUEUED_AFTER = 3; // attempts
    private static final long TURN_MILLIS = 2_000; // to wait for at most: whoever has it may wait for a leader

    private final LongAdder conflicts = new LongAdder();
    private final ReentrantLock turn = new ReentrantLock(true);

    /** {@return how often a transaction had to run again} */
    long conflicts() {
        return conflicts.sum();
    }

    /**
     * What one attempt found.
     *
     * @param result for the caller
     * @param commit what is to be written; null if there is nothing
     * @param answer what became of that
     */
    record Attempt<T extends @Nullable Object>(
            T result, @Nullable Commit commit, Answer answer) {
        Attempt(T result, @Nullable Commit commit) {
            this(result, commit, Answer.getDefaultInstance());
        }
    }

    <T extends @Nullable Object> T run(
            Supplier<CompletableFuture<Attempt<T>>> rehearse, Function<Request, CompletableFuture<Answer>> propose) {
        try {
            return runUntilDone(rehearse, propose);
        } finally {
            if (turn.isHeldByCurrentThread()) {
                turn.unlock();
            }
        }
    }

    private <T extends @Nullable Object> T runUntilDone(
            Supplier<CompletableFuture<Attempt<T>>> rehearse, Function<Request, CompletableFuture<Answer>> propose) {
        List<Step> refused = List.of();
        for (int attempt = 1; ; attempt++) {
            // The command leaves where the rehearsal ended: the caller wakes up once, and not twice.
            Attempt<T> ended = await(rehearse.get().thenCompose(found -> proposed(found, propose)));
            Answer answer = ended.answer();
            Commit commit = ended.commit();
            if (commit == null || answer.hasCommitted()) {
                return ended.result();
            } else if (answer.hasRefused() && commit.getStepsList().equals(refused)) {
                // The same rows held when they were tried out, twice. So it is not others who are in the way.
                throw new SqlException.Constraint(
                        answer.getRefused() + ". Each row is checked as it is written: if a statement writes several"
                                + " rows that refer to each other, write them one by one: insert the referred ones first, and delete them last",
                        null);
            } else if (attempt == MAX) {
                throw new SqlException.Conflict("others were quicker " + MAX + " times: " + answer.getConflict()
                        + answer.getRefused()
                        + ". Nothing has taken effect. Try again later, or touch fewer rows that others need");
            }
            conflicts.increment();
            refused = answer.hasRefused() ? commit.getStepsList() : List.of();
            if (attempt < QUEUED_AFTER || !hasTurn()) {
                pause(attempt);
            }
        }
    }

    private static <T extends @Nullable Object> CompletableFuture<Attempt<T>> proposed(
            Attempt<T> found, Function<Request, CompletableFuture<Answer>> propose) {
        Commit commit = found.commit();
        if (commit == null) {
            return CompletableFuture.completedFuture(found);
        }
        CompletableFuture<Answer> answer;
        try {
            answer = propose.apply(Request.newBuilder().setCommit(commit).build());
        } catch (IllegalArgumentException e) {
            throw new SqlException.Refused(
                    "the transaction changes too much at once: " + e.getMessage() + ". Cut it into several");
        }
        return answer.thenApply(said -> new Attempt<>(found.result(), commit, said));
    }

    /** Those who have lost several times go on one after the other, so that they do not disturb each other for ever. */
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

    /** Those who disturb each other come back at different times. */
    private static void pause(int attempt) {
        long most = Backoff.delay(PAUSE_NANOS, PAUSE_NANOS_MAX, attempt);
        LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(most));
    }

    /** Waits for an answer, which comes by its deadline. */
    static <T extends @Nullable Object> T await(CompletableFuture<T> answer) {
        try {
            return answer.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof PaxosException || e.getCause() instanceof SqlException) {
                throw (RuntimeException) e.getCause();
            }
            throw e;
        }
    }
}
