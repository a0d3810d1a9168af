package dev.multipaxos.ranges.client;

import dev.multipaxos.ranges.proto.RangesProto.Answer;
import dev.multipaxos.ranges.proto.RangesProto.Decision;
import dev.multipaxos.ranges.proto.RangesProto.Holder;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Brings transactions over several ranges to their end, whoever began them. Thread-safe. */
public final class Settlement {

    /** Its own client mostly finishes a transaction within so many pauses of one who waits for it. */
    private static final int PAUSES_BEFORE_ASKING = 2;

    /** Who has waited for so long moves the coordinator's clock on, so that the end can pass. */
    private static final Duration BEFORE_INSISTING = Duration.ofMillis(500);

    private final Caller caller;

    public Settlement(Caller caller) {
        this.caller = caller;
    }

    /** A transaction is in the way: finishes it, if its client seems not to. */
    public CompletableFuture<Void> onHindered(int range, Holder holder, Patience patience) {
        return patience.pauses() < PAUSES_BEFORE_ASKING
                ? Futures.done()
                : resolve(range, holder, patience.passed().compareTo(BEFORE_INSISTING) >= 0);
    }

    /**
     * Asks the coordinator, and finishes the transaction in a range if its outcome is known. A coordinator that was
     * removed had no commit left that was not finished everywhere.
     *
     * @param insists whether to ask by a command, which raises the coordinator's clock
     */
    public CompletableFuture<Void> resolve(int range, Holder holder, boolean insists) {
        Request.Builder ask = Request.newBuilder().setAsk(holder);
        CompletableFuture<Answer> asked = insists
                ? caller.proposeTimed(holder.getCoordinator(), ask)
                : caller.read(holder.getCoordinator(), Groups.Reach.LINEARIZABLE, ask);
        return asked.thenCompose(answer -> switch (answer.getStatus()) {
            case OK -> finish(List.of(range), holder.getTransaction(), answer.getTimestamp());
            case LATE, MOVED -> abort(List.of(range), holder.getTransaction());
            default -> Futures.done();
        });
    }

    /** Finishes a commit everywhere. Only then may its coordinator forget it (R5). */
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

    /** {@return for a message, who is in the way} */
    public static String describe(int range, Holder holder) {
        return "a transaction holds keys in range " + range + ", and range " + holder.getCoordinator()
                + " has not told its outcome";
    }
}
