package dev.multipaxos.sql.jdbc;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Bounds the wait for a blocking call, by running the call on another thread. */
final class TimedCalls {
    private static final Executor THREADS =
            new ThreadPoolExecutor(0, Integer.MAX_VALUE, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), task -> {
                Thread thread = new Thread(task, "paxos-jdbc-call");
                thread.setDaemon(true);
                return thread;
            });

    private TimedCalls() {}

    /**
     * Runs a call. An interrupt does not end the wait. The thread's interrupt flag is preserved.
     *
     * @param timeoutMillis the longest wait; 0 runs the call on the caller's thread, without a limit
     * @throws TimeoutException if the call has not returned in time. It continues in the background
     */
    static <T extends @Nullable Object> T run(long timeoutMillis, Supplier<T> call) throws TimeoutException {
        if (timeoutMillis <= 0) {
            return call.get();
        }
        FutureTask<T> task = new FutureTask<>(call::get);
        THREADS.execute(task);
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    return task.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } catch (TimeoutException e) {
            throw new TimeoutException("the cluster has not responded within " + timeoutMillis + " ms");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    static void runInBackground(Runnable task) {
        THREADS.execute(task);
    }
}
