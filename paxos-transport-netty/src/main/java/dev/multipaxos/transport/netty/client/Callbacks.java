package dev.multipaxos.transport.netty.client;

import dev.multipaxos.util.Delays;
import dev.multipaxos.util.OneLineLog;
import io.netty.channel.EventLoop;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Completes the futures of a client's calls, and thereby runs the application's callbacks. The event loop completes the
 * futures itself, because a handoff to another thread would cost more than all the other work for a call. While the
 * event loop runs callbacks, it releases its lock on the pending calls, so other threads may access them. If a callback
 * blocks, a watchdog fails the calls whose deadline passes, and starts another thread to run the remaining callbacks
 * ({@code docs/decisions/0031}). The watchdog is a periodic task that exists only while callbacks run.
 */
public final class Callbacks {
    private static final OneLineLog LOG = OneLineLog.of(Callbacks.class);

    /** Runs a watchdog's next check. All clients of a process share its thread, which runs no callback of theirs. */
    static final Executor WATCHDOG = Delays.executor(20, TimeUnit.MILLISECONDS, Runnable::run);

    private final EventLoop loop;
    private final Executor watchdog;
    private final Runnable expire;

    /** Guards the client's calls. The event loop holds this lock except while it runs callbacks. */
    private final ReentrantLock calls = new ReentrantLock();

    private final Queue<PendingCall<?>> ended = new ConcurrentLinkedQueue<>();
    private final AtomicLong taken = new AtomicLong();
    private final AtomicBoolean watched = new AtomicBoolean();
    private final ThreadPoolExecutor threads;
    private final List<Thread> createdThreads = new CopyOnWriteArrayList<>(); // the threads of the `threads` pool
    private volatile @Nullable Thread loopThread;
    private volatile boolean isLoopInCallbacks;
    private volatile boolean finished;

    /**
     * Creates an instance with no pending callbacks.
     *
     * @param loop the client's event loop
     * @param watchdog runs a task on another thread after a short delay
     * @param expire fails the calls whose deadline has passed; called with the {@code calls} lock held
     */
    public Callbacks(EventLoop loop, Executor watchdog, Runnable expire) {
        this.loop = loop;
        this.watchdog = watchdog;
        this.expire = expire;
        this.threads = new ThreadPoolExecutor(
                0, Integer.MAX_VALUE, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), this::thread);
    }

    private Thread thread(Runnable work) {
        Thread thread = new Thread(work, "paxos-client-callbacks");
        thread.setDaemon(true);
        createdThreads.removeIf(other -> other.getState() == Thread.State.TERMINATED);
        createdThreads.add(thread);
        return thread;
    }

    public EventLoop loop() {
        return loop;
    }

    /** {@return whether the calling thread is one that runs callbacks} */
    boolean isOnThread() {
        return loop.inEventLoop() || createdThreads.contains(Thread.currentThread());
    }

    /** Acquires the {@code calls} lock for the event loop. This must be the loop's first action. */
    public void begin() {
        calls.lock();
        loopThread = Thread.currentThread();
    }

    /** Queues a finished call. The caller must hold the {@link #calls} lock. */
    void add(PendingCall<?> call) {
        ended.add(call);
    }

    /**
     * Runs the callbacks of the finished calls. This must be the last action of an event loop task, because other
     * threads may change the pending calls while the callbacks run.
     */
    public void run() {
        if (!ended.isEmpty()) {
            calls.unlock();
            isLoopInCallbacks = true;
            try {
                watch();
                serve();
            } finally {
                isLoopInCallbacks = false;
                calls.lock();
            }
        }
    }

    /** Runs the queued callbacks on the current thread, possibly concurrently with the event loop. */
    public void serve() {
        boolean interrupted = Thread.interrupted(); // restored below, for the thread that closes the client
        for (PendingCall<?> call = ended.poll(); call != null; call = ended.poll()) {
            // The increment is not atomic. A lost increment is harmless, because the watchdog only checks whether the
            // counter has changed.
            taken.lazySet(taken.get() + 1);
            try {
                call.completeFuture();
            } catch (Throwable thrown) { // for example from a codec
                LOG.warn("a callback threw", thrown);
            }
            Thread.interrupted(); // one callback's interrupt flag must not make the next callback fail
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Schedules the watchdog's next check, unless one is scheduled. */
    private void watch() {
        if (!watched.get() && watched.compareAndSet(false, true)) {
            long before = taken.get();
            if (!tryExecute(watchdog, () -> check(before))) {
                watched.set(false);
            }
        }
    }

    /** {@return whether a thread accepted the task} It is rejected if the machine cannot create another thread. */
    private static boolean tryExecute(Executor executor, Runnable work) {
        try {
            executor.execute(work);
            return true;
        } catch (OutOfMemoryError e) {
            LOG.warn("no thread could be started for callbacks: {}", e.getMessage());
            return false;
        }
    }

    private void check(long takenBefore) {
        try {
            endInPlaceOfLoop(expire);
            if (taken.get() == takenBefore && !ended.isEmpty() && !finished) {
                tryExecute(threads, this::serve);
            }
        } finally {
            watched.set(false); // Cleared first, so that either this thread or the loop schedules the next check.
            if (isLoopInCallbacks && !finished) {
                watch();
            }
        }
    }

    /**
     * Fails pending calls on behalf of an event loop that is busy in a callback, by running the given task. Has no
     * effect if the loop is not in a callback, because the loop then fails the calls itself. Must not be called from
     * the event loop.
     */
    void endInPlaceOfLoop(Runnable end) {
        if (calls.tryLock()) {
            try {
                end.run();
            } finally {
                calls.unlock();
            }
        }
    }

    /**
     * Waits for the event loop and the callback threads to terminate. Must not be called from any of these threads.
     *
     * @param endLoop shuts down the event loop and waits for its termination
     * @param timeoutNanos how long to wait for application code
     */
    void close(Runnable endLoop, long timeoutNanos) {
        ClientShutdown end = new ClientShutdown(timeoutNanos);
        Thread closing = new Thread(endLoop, "paxos-client-close"); // endLoop may never return
        closing.setDaemon(true);
        closing.start();
        end.await(closing, Objects.requireNonNullElse(loopThread, closing));
        finished = true;
        threads.setKeepAliveTime(0, TimeUnit.SECONDS);
        createdThreads.forEach(thread -> end.await(thread, thread));
        serve();
    }
}
