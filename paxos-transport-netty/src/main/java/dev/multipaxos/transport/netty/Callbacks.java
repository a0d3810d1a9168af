package dev.multipaxos.transport.netty;

import io.netty.channel.EventLoop;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes the futures of a client's calls, and so runs what the application has chained to them. The event loop does that itself, as
 * every hand-over would cost more than all the rest; while it does, others may touch the calls. One thread watches: if a callback does
 * not come back, since it waits for something, it ends the calls whose deadline passes, and lets another thread go on with the callbacks
 * ({@code docs/decisions/0031}).
 */
final class Callbacks {
    private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);

    /** A call that has ended. */
    interface Ended {
        /** Completes its future, and so runs what is chained to that. */
        void tell();
    }

    private static final long LOOK_NANOS = 20_000_000;
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final EventLoop loop;
    private final BooleanSupplier anyOpen;
    private final Runnable expire;

    /** Held by who may touch the client's calls: by the event loop, but for the time in which it runs callbacks. */
    private final ReentrantLock calls = new ReentrantLock();

    private final Queue<Ended> ended = new ConcurrentLinkedQueue<>();
    private final AtomicLong taken = new AtomicLong();
    private final AtomicBoolean watched = new AtomicBoolean();
    private final ThreadPoolExecutor threads;
    private final List<Thread> made = new CopyOnWriteArrayList<>(); // for them
    private volatile @Nullable Thread loopThread;
    private volatile boolean finished;

    /**
     * Begins with none.
     *
     * @param loop the client's
     * @param anyOpen whether calls are open; any thread
     * @param expire ends the calls whose deadline has passed; by who holds the calls
     */
    Callbacks(EventLoop loop, BooleanSupplier anyOpen, Runnable expire) {
        this.loop = loop;
        this.anyOpen = anyOpen;
        this.expire = expire;
        this.threads = new ThreadPoolExecutor(
                0, Integer.MAX_VALUE, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), this::thread);
    }

    private Thread thread(Runnable work) {
        Thread thread = new Thread(work, "paxos-client-callbacks");
        thread.setDaemon(true);
        made.removeIf(other -> other.getState() == Thread.State.TERMINATED);
        made.add(thread);
        return thread;
    }

    EventLoop loop() {
        return loop;
    }

    /** {@return whether the calling thread is one that runs callbacks} */
    boolean isOnThread() {
        return loop.inEventLoop() || made.contains(Thread.currentThread());
    }

    /** The loop has the calls from now on. Its first act. */
    void begin() {
        calls.lock();
        loopThread = Thread.currentThread();
    }

    /** A call has ended. By who holds the calls. */
    void add(Ended call) {
        ended.add(call);
    }

    /** Runs the callbacks of what has ended. The loop's last act in whatever it does: the calls may be others when it returns. */
    void run() {
        if (!ended.isEmpty()) {
            calls.unlock();
            try {
                serve();
            } finally {
                calls.lock();
            }
        }
    }

    /** Runs them on this thread, beside the loop. */
    void serve() {
        boolean interrupted = Thread.interrupted(); // the thread that closes the client keeps its own flag
        for (Ended call = ended.poll(); call != null; call = ended.poll()) {
            taken.lazySet(taken.get() + 1); // whoever else counts at the same time changes it too
            try {
                call.tell();
            } catch (Throwable thrown) { // by a codec, for instance
                LOG.warn("a callback threw", thrown);
            }
            Thread.interrupted(); // a flag that one callback leaves set must not fail the next one
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Calls are open: somebody must see to their deadlines even if the loop cannot. Any thread. */
    void watch() {
        if (!watched.get() && watched.compareAndSet(false, true) && !begins(this::look)) {
            watched.set(false);
        }
    }

    /** {@return whether a thread does it; the machine may have no room for another one} */
    private boolean begins(Runnable work) {
        try {
            threads.execute(work);
            return true;
        } catch (OutOfMemoryError e) {
            LOG.warn("no thread could be started for callbacks: {}", e.getMessage());
            return false;
        }
    }

    private void look() {
        long openNanos = System.nanoTime();
        while (System.nanoTime() - openNanos < IDLE_NANOS && !finished) {
            long before = taken.get();
            LockSupport.parkNanos(this, LOOK_NANOS);
            endInPlaceOfLoop(expire);
            if (taken.get() == before && !ended.isEmpty()) {
                begins(this::serve);
            }
            if (anyOpen.getAsBoolean()) {
                openNanos = System.nanoTime();
            }
        }
        watched.set(false);
        if (anyOpen.getAsBoolean() && !finished) {
            watch();
        }
    }

    /** Ends calls if the loop is in a callback; else it does so itself. Any thread but the loop's. */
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
     * Waits for the end of the loop and of these threads. None of them.
     *
     * @param endLoop ends the loop and waits for that
     */
    void close(Runnable endLoop) {
        LoopEnd end = new LoopEnd();
        Thread closing = new Thread(endLoop, "paxos-client-close"); // which may never come back from that
        closing.setDaemon(true);
        closing.start();
        end.await(closing, Objects.requireNonNullElse(loopThread, closing));
        finished = true;
        threads.setKeepAliveTime(0, TimeUnit.SECONDS);
        made.forEach(thread -> end.await(thread, thread));
        serve();
    }
}
