package dev.multipaxos.util;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the timed methods of {@link CompletableFuture}. Those share a thread that never ends, and that keeps the
 * class loaders of the code that happened to start it. The thread of this class ends when no task is waiting, so an
 * application that has closed the library can be unloaded. Thread-safe.
 */
public final class Delays {
    private static final ScheduledThreadPoolExecutor TIMER = timer();

    private Delays() {}

    private static ScheduledThreadPoolExecutor timer() {
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, work -> {
            Thread thread = new Thread(work, "multipaxos-delays");
            thread.setDaemon(true);
            return thread;
        });
        timer.setRemoveOnCancelPolicy(true);
        timer.setKeepAliveTime(1, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
        return timer;
    }

    /**
     * Like {@link CompletableFuture#delayedExecutor(long, TimeUnit)}, but each task gets a virtual thread. The common
     * pool has only two threads on a small machine, and the application may block both.
     */
    public static Executor executor(long delay, TimeUnit unit) {
        return executor(delay, unit, Thread::startVirtualThread);
    }

    /** Like {@link CompletableFuture#delayedExecutor(long, TimeUnit, Executor)}. */
    public static Executor executor(long delay, TimeUnit unit, Executor then) {
        return task -> {
            Future<?> unused = TIMER.schedule(() -> then.execute(task), delay, unit);
        };
    }

    /** Like {@link CompletableFuture#orTimeout}. */
    public static <T extends @Nullable Object> CompletableFuture<T> orTimeout(
            CompletableFuture<T> future, long timeout, TimeUnit unit) {
        return onTimeout(future, () -> future.completeExceptionally(new TimeoutException()), timeout, unit);
    }

    /** Like {@link CompletableFuture#completeOnTimeout}. */
    public static <T extends @Nullable Object> CompletableFuture<T> completeOnTimeout(
            CompletableFuture<T> future, T value, long timeout, TimeUnit unit) {
        return onTimeout(future, () -> future.complete(value), timeout, unit);
    }

    private static <T extends @Nullable Object> CompletableFuture<T> onTimeout(
            CompletableFuture<T> future, Runnable complete, long timeout, TimeUnit unit) {
        if (!future.isDone()) {
            Future<?> scheduled = TIMER.schedule(complete, timeout, unit);
            CompletableFuture<?> unused = future.whenComplete((result, failure) -> scheduled.cancel(false));
        }
        return future;
    }
}
