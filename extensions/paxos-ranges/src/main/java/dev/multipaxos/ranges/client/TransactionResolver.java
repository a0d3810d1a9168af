package dev.multipaxos.ranges.client;

import dev.multipaxos.ranges.proto.RangesProto.Decision;
import dev.multipaxos.ranges.proto.RangesProto.Holder;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Resolves transactions that span several ranges, regardless of which client started them. To resolve a transaction is
 * to learn its outcome and finish it, which unlocks its keys. Thread-safe.
 */
public final class TransactionResolver {

    /**
     * The number of backoff pauses before a blocked client queries the coordinator. Usually, the client that started
     * the blocking transaction finishes that transaction before then.
     */
    private static final int PAUSES_BEFORE_RESOLVING = 2;

    /** After waiting this long, a client advances the coordinator's clock so that the transaction can expire. */
    private static final Duration ADVANCE_CLOCK_AFTER = Duration.ofMillis(500);

    private static final long CLOCK_STEP_MICROS = 200_000;

    private final Caller caller;

    public TransactionResolver(Caller caller) {
        this.caller = caller;
    }

    /** Resolves a blocking transaction if the client that started it does not appear to be finishing it. */
    public CompletableFuture<Void> onBlocked(int range, Holder holder, RetryBackoff retryBackoff) {
        return retryBackoff.pauses() < PAUSES_BEFORE_RESOLVING
                ? Futures.done()
                : resolve(range, holder, retryBackoff.passed().compareTo(ADVANCE_CLOCK_AFTER) >= 0);
    }

    /**
     * Queries the coordinator, and finishes the transaction in a range if the outcome is known. If the coordinator no
     * longer exists, the transaction counts as aborted. That is safe, because a coordinator's group is not removed
     * while any of its commits is unfinished in any range.
     *
     * @param advancesClock whether to send a command instead of a query; a command advances the coordinator's clock
     */
    public CompletableFuture<Void> resolve(int range, Holder holder, boolean advancesClock) {
        return resolve(range, holder, advancesClock, 0);
    }

    /**
     * An undecided transaction expires when the coordinator's clock passes the transaction's deadline. That clock might
     * be far ahead of real time. With bounded clocks, it would then stand still until real time catches up. This method
     * therefore advances that clock in small steps, slightly slower than real time, so that the transaction still
     * expires.
     */
    private CompletableFuture<Void> resolve(int range, Holder holder, boolean advancesClock, long clock) {
        Request.Builder request = Request.newBuilder().setAsk(holder).setSeen(clock);
        CompletableFuture<Response> pending = advancesClock
                ? caller.proposeTimed(holder.getCoordinator(), request)
                : caller.read(holder.getCoordinator(), Groups.Reach.LINEARIZABLE, request);
        return pending.thenCompose(response -> switch (response.getStatus()) {
            case OK -> finish(List.of(range), holder.getTransaction(), response.getTimestamp());
            case LATE, MOVED -> abort(List.of(range), holder.getTransaction());
            case UNDECIDED ->
                advancesClock && caller.time.isFromWrongClock(response.getClock())
                        ? caller.groups
                                .sleep(CLOCK_STEP_MICROS * 1_100)
                                .thenCompose(
                                        slept -> resolve(range, holder, true, response.getClock() + CLOCK_STEP_MICROS))
                        : Futures.done();
            default -> Futures.done();
        });
    }

    /**
     * Finishes a commit in all participating ranges. Only then may the coordinator forget the commit (rule R5 in {@code
     * docs/internals/ranges.md}).
     */
    public CompletableFuture<Void> complete(int coordinator, Decision commit) {
        return finish(commit.getParticipantsList(), commit.getTransaction(), commit.getTimestamp())
                .thenCompose(finished ->
                        caller.propose(coordinator, Request.newBuilder().setForget(commit.getTransaction())))
                .thenAccept(forgotten -> {});
    }

    CompletableFuture<Void> abort(List<Integer> ranges, long transaction) {
        return finish(ranges, transaction, 0);
    }

    private CompletableFuture<Void> finish(List<Integer> ranges, long transaction, long timestamp) {
        Decision decision = Decision.newBuilder()
                .setTransaction(transaction)
                .setTimestamp(timestamp)
                .build();
        return CompletableFuture.allOf(ranges.stream()
                .map(range -> caller.propose(range, Request.newBuilder().setFinish(decision)))
                .toArray(CompletableFuture<?>[]::new));
    }

    /** {@return a description of the blocking transaction, for an error message} */
    public static String describe(int range, Holder holder) {
        return "a transaction holds keys in range " + range + ", and range " + holder.getCoordinator()
                + " has not reported its outcome";
    }
}
