package dev.multipaxos.util;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A future that rejects a wait that would deadlock. Subclasses override {@link #newIncompleteFuture}, so that the
 * stages that are chained to the future are guarded too.
 *
 * @param <T> the result type
 */
public abstract class GuardedFuture<T extends @Nullable Object> extends CompletableFuture<T> {

    /**
     * Called before a thread waits for this future, unless the future is done.
     *
     * @throws IllegalStateException if the calling thread must not wait
     */
    protected abstract void checkMayWait();

    @Override
    public final T join() {
        guard();
        return super.join();
    }

    @Override
    public final T get() throws InterruptedException, ExecutionException {
        guard();
        return super.get();
    }

    @Override
    public final T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        guard();
        return super.get(timeout, unit);
    }

    private void guard() {
        if (!isDone()) {
            checkMayWait();
        }
    }
}
