package dev.multipaxos.transport.netty.io;

import dev.multipaxos.util.Threads;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Runs calls to Netty on a thread that ends afterwards. Netty leaves a thread-local on each thread that creates a
 * channel, a buffer or a TLS context. On an application server's thread, that value would keep the class loader of the
 * application after it was undeployed.
 */
public final class OwnThread {

    /** Work that may throw a checked exception. */
    @FunctionalInterface
    public interface Task<T, E extends Exception> {
        T run() throws E;
    }

    private OwnThread() {}

    /** Runs a task, and returns its result or throws its exception. An interrupt is preserved, and ends no wait. */
    @SuppressWarnings({"unchecked", "NullAway"}) // The task has returned a T, or has thrown an E or an unchecked one.
    public static <T, E extends Exception> T call(String threadName, Task<T, E> task) throws E {
        AtomicReference<@Nullable T> result = new AtomicReference<>();
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        Thread thread = new Thread(
                () -> {
                    try {
                        result.set(task.run());
                    } catch (Throwable thrown) {
                        failure.set(thrown);
                    }
                },
                threadName);
        thread.setDaemon(true);
        try {
            thread.start();
        } catch (OutOfMemoryError e) { // A transport must be able to close even if no thread can be created.
            return task.run();
        }
        Threads.join(thread);
        Throwable thrown = failure.get();
        if (thrown instanceof Error error) {
            throw error;
        } else if (thrown != null) {
            throw (E) thrown;
        }
        return result.get();
    }
}
