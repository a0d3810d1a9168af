package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.multipaxos.PaxosException;
import dev.multipaxos.util.Completions;
import dev.multipaxos.util.OneLineLog;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Utilities for asynchronous steps. */
public final class Futures {

    private static final OneLineLog LOG = OneLineLog.of(Futures.class);

    private static final int WINDOW = 256;

    private Futures() {}

    public static CompletableFuture<Void> done() {
        return CompletableFuture.allOf();
    }

    /** {@return the results of all futures, once all have completed} */
    public static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        ended -> futures.stream().map(CompletableFuture::join).toList());
    }

    /** {@return the results of one call per item, in order} A limited number of the calls run concurrently. */
    public static <T, R> CompletableFuture<List<R>> inWindows(List<T> items, Function<T, CompletableFuture<R>> call) {
        CompletableFuture<List<R>> results = completedFuture(new ArrayList<>(items.size()));
        for (int from = 0; from < items.size(); from += WINDOW) {
            List<T> window = items.subList(from, Math.min(items.size(), from + WINDOW));
            results = results.thenCompose(
                    before -> all(window.stream().map(call).toList()).thenApply(more -> {
                        before.addAll(more);
                        return before;
                    }));
        }
        return results;
    }

    /** Logs the failure of background work that no caller waits for and that is retried later. */
    public static void logFailure(CompletableFuture<?> work) {
        var unused = work.exceptionally(failure -> {
            Throwable cause = Completions.unwrap(failure);
            if (cause instanceof PaxosException) {
                LOG.debug("a background task failed and will be retried: {}", cause.toString());
            } else {
                LOG.warn("a background task of the ranges failed and will be retried", cause);
            }
            return null;
        });
    }
}
