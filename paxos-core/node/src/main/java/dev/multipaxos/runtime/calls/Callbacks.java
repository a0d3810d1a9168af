package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.loop.NodeThread;
import dev.multipaxos.util.OneLineLog;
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

/**
 * Runs the application's callbacks when the event loop completes a call. The callbacks are the stages that the
 * application has chained to the call's future. The callbacks run in order on a separate thread. If a callback blocks
 * for more than a moment, another thread runs the remaining callbacks. These threads exist only while there is work
 * ({@code docs/decisions/0031}).
 *
 * <p>Until {@link #begin} is called, each callback runs on the thread that submits it. A node that has no threads of
 * its own never calls that method. Thread-safe.
 */
public final class Callbacks {
    private static final OneLineLog LOG = OneLineLog.of(Callbacks.class);

    private static final long STALL_NANOS = 10_000_000;
    private static final long IDLE_SECONDS = 1;

    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean served = new AtomicBoolean(); // a thread is draining the queue or running a callback
    private final AtomicBoolean watched = new AtomicBoolean(); // a watchdog thread checks that the queue makes progress
    private final AtomicLong taken = new AtomicLong();
    final BooleanSupplier endingCalls = this::isEndingCalls; // allocated once, not per call
    final BooleanSupplier endingSnapshots = this::isEndingSnapshots;
    private final Job apply;
    private final Job snapshots;
    private volatile @Nullable ThreadPoolExecutor threads;

    /**
     * Creates an instance that has no threads yet.
     *
     * @param apply the job that runs the state machine
     * @param snapshots the job that writes snapshots
     */
    public Callbacks(Job apply, Job snapshots) {
        this.apply = apply;
        this.snapshots = snapshots;
    }

    /** {@return whether the calling thread is the one that completes commands and reads} */
    boolean isEndingCalls() {
        return NodeThread.isDoing(apply);
    }

    /** {@return whether the calling thread is needed to take a snapshot} */
    private boolean isEndingSnapshots() {
        return NodeThread.isDoing(apply) || NodeThread.isDoing(snapshots);
    }

    /** Makes all later callbacks run on separate threads. Must be called before the node's threads start. */
    public void begin(ThreadFactory factory) {
        threads = new ThreadPoolExecutor(
                0, Integer.MAX_VALUE, IDLE_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(), factory);
    }

    /** Schedules a callback to run after all previously submitted callbacks. */
    public void execute(Runnable callback) {
        ThreadPoolExecutor by = threads;
        if (by == null) {
            InterruptFlag.isolate(callback);
            return;
        }
        waiting.add(callback);
        if (served.compareAndSet(false, true) && !tryStart(by, this::serve)) {
            serve(); // no thread could be started, so run the callbacks here
        }
        if (watched.compareAndSet(false, true) && !tryStart(by, () -> watch(by))) {
            watched.set(false);
        }
    }

    /**
     * Starts work on a thread, and returns whether that succeeded. A failure to create a thread does not stop the node.
     */
    private static boolean tryStart(ThreadPoolExecutor by, Runnable work) {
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
                } catch (Throwable thrown) { // for example from an overridden method of a future
                    LOG.warn("a callback threw", thrown);
                }
            }
            served.set(false);
        } while (!waiting.isEmpty() && served.compareAndSet(false, true));
    }

    /** Starts another thread whenever callbacks are waiting and the queue makes no progress. */
    private void watch(ThreadPoolExecutor by) {
        do {
            while (!waiting.isEmpty()) {
                long before = taken.get();
                LockSupport.parkNanos(this, STALL_NANOS);
                if (taken.get() == before && !waiting.isEmpty()) {
                    tryStart(by, this::serve);
                }
            }
            watched.set(false);
        } while (!waiting.isEmpty() && watched.compareAndSet(false, true));
    }

    /** Prepares for shutdown: idle threads end immediately from now on. */
    public void finish() {
        ThreadPoolExecutor by = threads;
        if (by != null) {
            by.setKeepAliveTime(0, TimeUnit.SECONDS);
        }
    }
}
