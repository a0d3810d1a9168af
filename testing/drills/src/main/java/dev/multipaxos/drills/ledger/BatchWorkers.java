package dev.multipaxos.drills.ledger;

import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.RangesException;
import java.io.PrintWriter;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a task for consecutive batches of {@link Documents} on a few threads. A failed request is reported and retried.
 * A batch that has succeeded is never repeated, because writing it again would hide the loss of the first write.
 * Thread-safe.
 */
final class BatchWorkers implements AutoCloseable {
    private static final int THREADS = 4;
    private static final long RETRY_MILLIS = 500;

    private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    private final LongConsumer task;
    private final PrintWriter out;
    private long next;
    private long end;
    private long pending;
    private long longestMillis;
    private @Nullable Throwable failure;

    private BatchWorkers(long first, long end, LongConsumer task, PrintWriter out) {
        this.next = first;
        this.end = end;
        this.task = task;
        this.out = out;
    }

    /** Starts the task for the batches from {@code first} to {@code end}, exclusive. */
    static BatchWorkers start(long first, long end, LongConsumer task, PrintWriter out) {
        BatchWorkers workers = new BatchWorkers(first, end, task, out);
        for (int i = 0; i < THREADS; i++) {
            workers.threads.execute(workers::work);
        }
        return workers;
    }

    private void work() {
        try {
            for (long batch = take(); batch >= 0; batch = take()) {
                long startNanos = System.nanoTime();
                while (!attempt(batch)) {
                    Thread.sleep(RETRY_MILLIS);
                }
                synchronized (this) {
                    pending--;
                    longestMillis =
                            Math.max(longestMillis, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
                }
            }
        } catch (InterruptedException | RuntimeException | Error e) {
            synchronized (this) {
                failure = e;
            }
        }
    }

    private synchronized long take() {
        if (next == end) {
            return -1;
        }
        pending++;
        return next++;
    }

    private boolean attempt(long batch) {
        try {
            task.accept(batch);
            return true;
        } catch (PaxosException | RangesException e) {
            if (!threads.isShutdown()) {
                out.println("       retrying batch " + batch + ": " + e.getMessage());
            }
            return false;
        }
    }

    /**
     * {@return the number of finished batches} The batches before {@code first} count as finished. Throws if the task
     * has failed.
     */
    synchronized long finished() {
        if (failure != null) {
            throw failure instanceof LedgerFailure known ? known : new LedgerFailure("a batch failed: " + failure);
        }
        return next - pending;
    }

    /** Starts no further batch, and returns the value that {@link #finished} will reach. */
    synchronized long drain() {
        end = next;
        return end;
    }

    /** {@return the longest time that a batch has needed, including its retries} */
    synchronized long longestMillis() {
        return longestMillis;
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
