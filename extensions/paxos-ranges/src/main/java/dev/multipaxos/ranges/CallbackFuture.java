package dev.multipaxos.ranges;

import dev.multipaxos.ranges.client.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A future that is handed to the application. Its dependent stages run on the client's threads, where waiting for
 * another result would deadlock the client. Such a wait therefore fails at once.
 */
final class CallbackFuture<T extends @Nullable Object> extends CompletableFuture<T> {

    private static final ThreadLocal<Boolean> IS_IN_CALLBACK = ThreadLocal.withInitial(() -> false);

    /** {@return a future with the outcome of the given one} */
    static <T extends @Nullable Object> CompletableFuture<T> of(CompletableFuture<T> source) {
        CallbackFuture<T> future = new CallbackFuture<>();
        var unused = source.whenComplete(future::finish);
        return future;
    }

    void finish(T result, @Nullable Throwable failure) {
        asCallback(() -> failure == null ? complete(result) : completeExceptionally(Futures.cause(failure)));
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

    private void checkMayWait() {
        if (!isDone()) {
            checkMayBlock();
        }
    }

    @Override
    public <U extends @Nullable Object> CompletableFuture<U> newIncompleteFuture() {
        return new CallbackFuture<>();
    }

    @Override
    public T join() {
        checkMayWait();
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        checkMayWait();
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        checkMayWait();
        return super.get(timeout, unit);
    }
}
