package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.loop.InterruptFlag;
import dev.multipaxos.runtime.loop.Job;
import dev.multipaxos.runtime.loop.NodeThread;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs what an application has chained to its calls where the event loop ends them: one after the other on a thread of its own, and if
 * one does not come back for a moment, as it waits for something, the rest on another. There are such threads only while there is
 * something for them ({@code docs/decisions/0031}).
 *
 * <p>Before {@link #begin}, and so in a node without threads, everything runs on the thread that brings it. Thread-safe.
 */
public final class Callbacks {
    private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);

    private static final long PATIENCE_NANOS = 10_000_000;
    private static final long IDLE_SECONDS = 1;

    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean served = new AtomicBoolean(); // a thread takes what waits, or is in what it took
    private final AtomicBoolean watched = new AtomicBoolean(); // a thread sees to it that one does
    private final AtomicLong taken = new AtomicLong();
    final BooleanSupplier endingCalls = this::isEndingCalls; // one object, not one for each call
    final BooleanSupplier endingSnapshots = this::isEndingSnapshots;
    private final Job apply;
    private final Job snapshots;
    private volatile @Nullable ThreadPoolExecutor threads;

    /**
     * Begins without threads.
     *
     * @param apply what runs the state machine
     * @param snapshots what writes snapshots
     */
    public Callbacks(Job apply, Job snapshots) {
        this.apply = apply;
        this.snapshots = snapshots;
    }

    /** {@return whether this is the thread that answers commands and reads} */
    boolean isEndingCalls() {
        return NodeThread.isDoing(apply);
    }

    /** {@return whether this is one of the threads without which no snapshot is taken} */
    private boolean isEndingSnapshots() {
        return NodeThread.isDoing(apply) || NodeThread.isDoing(snapshots);
    }

    /** From now on callbacks have threads. Before the node has any. */
    public void begin(ThreadFactory factory) {
        threads = new ThreadPoolExecutor(
                0, Integer.MAX_VALUE, IDLE_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(), factory);
    }

    /** Has something run soon, behind what came before it. */
    public void execute(Runnable callback) {
        ThreadPoolExecutor by = threads;
        if (by == null) {
            InterruptFlag.isolate(callback);
            return;
        }
        waiting.add(callback);
        if (served.compareAndSet(false, true) && !begins(by, this::serve)) {
            serve(); // late answers are better than none
        }
        if (watched.compareAndSet(false, true) && !begins(by, () -> watch(by))) {
            watched.set(false);
        }
    }

    /** {@return whether a thread does it; the machine may have no room for another one, which is no reason to stop a node} */
    private static boolean begins(ThreadPoolExecutor by, Runnable work) {
        try {
            by.execute(work);
            return true;
        } catch (OutOfMemoryError e) {
            LOG.warn("no thread could be started for callbacks: {}", e.getMessage());
            return false;
        }
    }

    private void serve() {
        do {
            for (Runnable next = waiting.poll(); next != null; next = waiting.poll()) {
                taken.incrementAndGet();
                try {
                    InterruptFlag.isolate(next);
                } catch (Throwable thrown) { // by what overrides a future's methods, for instance
                    LOG.warn("a callback threw", thrown);
                }
            }
            served.set(false);
        } while (!waiting.isEmpty() && served.compareAndSet(false, true));
    }

    /** Lets another thread go on whenever nothing is taken though something waits. */
    private void watch(ThreadPoolExecutor by) {
        do {
            while (!waiting.isEmpty()) {
                long before = taken.get();
                LockSupport.parkNanos(this, PATIENCE_NANOS);
                if (taken.get() == before && !waiting.isEmpty()) {
                    begins(by, this::serve);
                }
            }
            watched.set(false);
        } while (!waiting.isEmpty() && watched.compareAndSet(false, true));
    }

    /** Little more will come: threads with nothing to do end at once. */
    public void finish() {
        ThreadPoolExecutor by = threads;
        if (by != null) {
            by.setKeepAliveTime(0, TimeUnit.SECONDS);
        }
    }
}
