package dev.multipaxos.ranges;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.client.ClientTransaction;
import dev.multipaxos.ranges.client.Futures;
import dev.multipaxos.util.Completions;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs the attempts of one {@link Ranges#transactAsync} call, one after another. */
final class AsyncRetryLoop<T extends @Nullable Object> {

    private final Ranges ranges;
    private final ClientTransaction transaction;
    private final Function<? super AsyncTransaction, ? extends CompletionStage<T>> work;
    private final CallbackFuture<T> result = new CallbackFuture<>();

    AsyncRetryLoop(Ranges ranges, Function<? super AsyncTransaction, ? extends CompletionStage<T>> work) {
        this.ranges = ranges;
        this.transaction = ranges.client.transaction();
        this.work = work;
    }

    CompletableFuture<T> start() {
        var unused = attempt().whenComplete((value, failure) -> {
            transaction.end();
            result.finish(value, failure);
        });
        return result;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The nested future is flattened.
    private CompletableFuture<T> attempt() {
        AsyncTransaction attempt = new AsyncTransaction(ranges, transaction.attempt());
        return Futures.done()
                .thenCompose(nothing -> call(attempt))
                .handle((value, failure) -> {
                    attempt.end();
                    return failure == null ? commit(attempt, value) : onFailure(Completions.unwrap(failure));
                })
                .thenCompose(outcome -> outcome);
    }

    private CompletionStage<T> call(AsyncTransaction attempt) {
        ranges.checkOpen();
        return CallbackFuture.asCallback(() ->
                requireNonNull(work.apply(attempt), "the function of transactAsync must return a stage, not null"));
    }

    private CompletableFuture<T> commit(AsyncTransaction attempt, T value) {
        if (result.isDone()) {
            return result; // The application has cancelled the transaction.
        } else if (attempt.hasPendingReads()) {
            throw new IllegalStateException(
                    "the function of transactAsync has completed while one of its reads was still running, so writes that follow that read would be lost. Nothing was written. Return a stage that depends on all reads");
        }
        return transaction.commit().thenCompose(isCommitted -> isCommitted ? completedFuture(value) : attempt());
    }

    /**
     * Reports the function's exception if the attempt's reads were consistent. Otherwise those reads might have caused
     * the exception, so a new attempt starts.
     */
    private CompletableFuture<T> onFailure(Throwable thrown) {
        if (thrown instanceof PaxosException || result.isDone()) {
            return failedFuture(thrown);
        }
        transaction.attempt().discardWrites();
        return transaction.commit().thenCompose(wasConsistent -> wasConsistent ? failedFuture(thrown) : attempt());
    }
}
