package dev.multipaxos.runtime.base.memory;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Ensures that a node or host that runs out of memory stops and notifies its listener. The ordinary shutdown needs
 * memory and new threads. If that shutdown does not reach the listener in time, the guard's thread calls the listener
 * without allocating. That thread also checks for a full heap, because other libraries and futures may catch an
 * {@link OutOfMemoryError} and so hide it. Thread-safe.
 */
public final class OutOfMemoryGuard {
    private static final long POLL_NANOS = 500_000_000;
    private static final long SHUTDOWN_NANOS = 2_000_000_000;
    private static final int ATTEMPTS_MAX = 60;
    private static final int CAUSES_MAX = 16;

    private final Consumer<Throwable> stop;
    private final Consumer<Throwable> listener;
    private volatile @Nullable Thread thread;
    private volatile @Nullable Throwable failure;
    private volatile boolean finished;
    private volatile boolean notified; // An AtomicBoolean may allocate when it is first used.

    /**
     * Creates a guard without a thread.
     *
     * @param stop begins the shutdown; may be called repeatedly
     * @param listener the application's method that receives the cause
     */
    public OutOfMemoryGuard(Consumer<Throwable> stop, Consumer<Throwable> listener) {
        this.stop = stop;
        this.listener = listener;
    }

    /** {@return whether the exception or one of its causes is an {@link OutOfMemoryError}} */
    public static boolean isOutOfMemory(Throwable thrown) {
        Throwable cause = thrown;
        for (int i = 0; i < CAUSES_MAX && cause != null; i++) {
            if (cause instanceof OutOfMemoryError) {
                return true;
            }
            cause = cause.getCause();
        }
        return false;
    }

    /** Runs a step of the shutdown, and retries it for a while if it runs out of memory. */
    public static <T> void retry(Consumer<T> step, T argument) {
        for (int attempt = 1; ; attempt++) {
            try {
                step.accept(argument);
                return;
            } catch (OutOfMemoryError e) {
                if (attempt == ATTEMPTS_MAX) {
                    throw e;
                }
                HeapReserve.release(HeapReserve.FOR_SHUTDOWN);
                pause(POLL_NANOS);
            }
        }
    }

    /** Starts the guard's thread, which runs until the listener is notified or {@link #finish} is called. */
    public void begin(ThreadFactory factory) {
        HeapReserve.fill();
        HeapReserve.probe();
        // The first use of a class calls the class loader, which allocates. So use the classes now.
        retry(OutOfMemoryGuard::isOutOfMemory, new Throwable());
        awaitNotification(0);
        pause(0);
        Thread started = factory.newThread(this::run);
        thread = started;
        started.start();
    }

    /** Stops the node or host because of a failure of any kind. */
    public void fail(Throwable thrown) {
        if (isOutOfMemory(thrown)) {
            onOutOfMemory(thrown);
        }
        try {
            stop.accept(thrown);
        } catch (OutOfMemoryError e) {
            onOutOfMemory(thrown); // The guard's thread tries again.
        }
    }

    private synchronized void onOutOfMemory(Throwable cause) {
        if (failure == null) {
            failure = cause;
            HeapReserve.release(HeapReserve.FOR_SHUTDOWN);
            LockSupport.unpark(thread);
        }
    }

    /** Passes the cause of the stop to the listener, unless another thread has done so. */
    public void notifyListener(Throwable cause) {
        synchronized (this) {
            if (notified) {
                return;
            }
            notified = true;
        }
        finish();
        if (failure != null) {
            HeapReserve.release(HeapReserve.FOR_LISTENER);
        }
        retry(listener, cause);
    }

    /** Ends the guard's thread, after it has handled any failure that was already reported. */
    public void finish() {
        finished = true;
        LockSupport.unpark(thread);
    }

    private void run() {
        watchHeap();
        Throwable cause = failure;
        if (cause != null) {
            try {
                fail(cause);
                awaitNotification(SHUTDOWN_NANOS);
            } finally {
                notifyListener(cause);
            }
            retry(stop, cause);
        }
    }

    private void watchHeap() {
        // Two checks in a row must fail. A single failure may be due to a large query, which is about to fail and free
        // its memory.
        boolean wasFull = false;
        while (!finished && failure == null) {
            try {
                HeapReserve.probe();
                wasFull = false;
            } catch (OutOfMemoryError e) {
                if (wasFull) {
                    onOutOfMemory(e);
                }
                wasFull = true;
            }
            pause(POLL_NANOS);
        }
    }

    private void awaitNotification(long nanos) {
        long startNanos = System.nanoTime();
        while (!notified && System.nanoTime() - startNanos < nanos) {
            pause(POLL_NANOS);
        }
    }

    private static void pause(long nanos) {
        LockSupport.parkNanos(nanos);
        Thread.interrupted(); // An interrupt would end the next pause.
    }
}
