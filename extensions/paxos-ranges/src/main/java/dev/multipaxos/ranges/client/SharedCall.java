package dev.multipaxos.ranges.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Coalesces concurrent calls into a single call in flight. Thread-safe.
 *
 * @param <T> the result type
 */
final class SharedCall<T> {

    private final AtomicReference<@Nullable CompletableFuture<T>> open = new AtomicReference<>();

    /** {@return the call in flight, which may have started earlier, or else a new call} */
    CompletableFuture<T> join(Supplier<CompletableFuture<T>> call) {
        CompletableFuture<T> own = new CompletableFuture<>();
        CompletableFuture<T> other = open.compareAndExchange(null, own);
        if (other != null) {
            return other;
        }
        var unused = Futures.done().thenCompose(nothing -> call.get()).whenComplete((result, failure) -> {
            open.set(null);
            if (failure == null) {
                own.complete(result);
            } else {
                own.completeExceptionally(failure);
            }
        });
        return own;
    }
}
