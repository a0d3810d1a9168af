package dev.multipaxos.storage.io;

import java.io.Closeable;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A thread that runs tasks sequentially. The thread starts when the first task is submitted, and ends when {@link
 * #close} is called.
 */
public final class BackgroundThread implements Executor, Closeable {
    private final ExecutorService executor;
    private volatile @Nullable Thread thread; // Null until the first task.

    public BackgroundThread(String name) {
        executor = Executors.newSingleThreadExecutor(work -> {
            Thread made = new Thread(work, name);
            thread = made;
            return made;
        });
    }

    @Override
    public void execute(Runnable work) {
        executor.execute(work);
    }

    /** Waits for all tasks and the thread to end, even if the caller is interrupted. Tasks must therefore be short. */
    @Override
    public void close() {
        executor.shutdown();
        boolean interrupted = false;
        boolean ended = false;
        while (!ended) {
            try {
                ended = executor.awaitTermination(1, TimeUnit.HOURS);
                Thread last = thread;
                if (ended && last != null) {
                    last.join(); // The thread of a terminated executor may still be exiting.
                }
            } catch (InterruptedException e) {
                ended = false;
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
