package dev.multipaxos.work;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Pending calls whose callers can all be made to stop waiting. The calls themselves continue. Thread-safe. */
// The callback cannot fail, and futures are compared by identity.
@SuppressWarnings({"FutureReturnValueIgnored", "CollectionUndefinedEquality"})
public final class AbortableCalls {
    private final Set<CompletableFuture<?>> pending = ConcurrentHashMap.newKeySet();
    private volatile @Nullable RuntimeException reason;

    /** {@return a future that completes like the call, or fails at {@link #abort}} */
    public <T> CompletableFuture<T> add(CompletableFuture<T> call) {
        CompletableFuture<T> result = call.copy();
        pending.add(result);
        result.whenComplete((value, failure) -> pending.remove(result));
        RuntimeException aborted = reason;
        if (aborted != null) {
            result.completeExceptionally(aborted);
        }
        return result;
    }

    /** Fails the pending calls, and those that are added later. */
    public void abort(RuntimeException why) {
        reason = why;
        pending.forEach(call -> call.completeExceptionally(why));
    }
}
