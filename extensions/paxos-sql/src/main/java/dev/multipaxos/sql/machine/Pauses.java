package dev.multipaxos.sql.machine;

import java.io.IOException;
import java.sql.SQLException;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Lets one background thread have a short task run by the apply thread, at a moment when no transaction is open. A task
 * never interrupts a transaction, and its failure is reported only to the background thread. Thread-safe.
 */
final class Pauses {
    private static final long WAKE_MILLIS = 200;

    private final Runnable wakeUp;
    private final AtomicReference<@Nullable FutureTask<?>> pending = new AtomicReference<>();
    private volatile boolean closed;

    /** Creates an instance. {@code wakeUp} asks an idle apply thread to call {@link #runPending}. */
    Pauses(Runnable wakeUp) {
        this.wakeUp = wakeUp;
    }

    /**
     * Waits until the apply thread has run a task, and returns its result.
     *
     * @throws CancellationException after {@link #close}, if the task has not begun
     */
    <T> T await(Callable<T> work) throws SQLException, IOException {
        FutureTask<T> task = new FutureTask<>(work);
        pending.set(task);
        while (true) {
            if (closed) {
                close();
            } else {
                wakeUp.run();
            }
            try {
                return task.get(WAKE_MILLIS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                // A transaction is open, so ask again.
            } catch (InterruptedException e) {
                closed = true;
            } catch (ExecutionException e) {
                if (e.getCause() instanceof SQLException failure) {
                    throw failure;
                } else if (e.getCause() instanceof CancellationException cancellation) {
                    throw cancellation;
                }
                throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
            }
        }
    }

    boolean isPending() {
        return pending.get() != null;
    }

    void runPending() {
        FutureTask<?> task = pending.getAndSet(null);
        if (task != null) {
            task.run();
        }
    }

    boolean isClosed() {
        return closed;
    }

    void close() {
        closed = true;
        FutureTask<?> task = pending.getAndSet(null);
        if (task != null) {
            task.cancel(false);
        }
    }
}
