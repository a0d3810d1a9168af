package dev.multipaxos.ranges;

import dev.multipaxos.util.Completions;
import dev.multipaxos.util.GuardedFuture;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A future that is handed to the application. Its dependent stages run on the client's threads, where waiting for
 * another result would deadlock the client. Such a wait therefore fails at once.
 */
final class CallbackFuture<T extends @Nullable Object> extends GuardedFuture<T> {

    private static final ThreadLocal<Boolean> IS_IN_CALLBACK = ThreadLocal.withInitial(() -> false);

    /** {@return a future with the outcome of the given one} */
    static <T extends @Nullable Object> CompletableFuture<T> of(CompletableFuture<T> source) {
        CallbackFuture<T> future = new CallbackFuture<>();
        var unused = source.whenComplete(future::finish);
        return future;
    }

    void finish(T result, @Nullable Throwable failure) {
        asCallback(() -> failure == null ? complete(result) : completeExceptionally(Completions.unwrap(failure)));
    }

    /** Runs application code that must not block. */
    static <R> R asCallback(Supplier<R> code) {
        Boolean before = IS_IN_CALLBACK.get();
        IS_IN_CALLBACK.set(true);
        try {
            return code.get();
        } finally {
            IS_IN_CALLBACK.set(before);
        }
    }

    static void checkMayBlock() {
        if (IS_IN_CALLBACK.get()) {
            throw new IllegalStateException(
                    "the function and the stages of transactAsync must not block, because they run on the client's threads: use thenCompose, or a method such as thenApplyAsync with your own executor");
        }
    }

    @Override
    protected void checkMayWait() {
        checkMayBlock();
    }

    @Override
    public <U extends @Nullable Object> CompletableFuture<U> newIncompleteFuture() {
        return new CallbackFuture<>();
    }
}
