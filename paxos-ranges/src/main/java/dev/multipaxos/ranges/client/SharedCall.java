package dev.multipaxos.ranges.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A call that all share who need it while it is under way. Thread-safe.
 *
 * @param <T> its result
 */
final class SharedCall<T> {

    private final AtomicReference<@Nullable CompletableFuture<T>> open = new AtomicReference<>();

    /** {@return the call that is under way, which may have begun before this one; or else a new one} */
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
