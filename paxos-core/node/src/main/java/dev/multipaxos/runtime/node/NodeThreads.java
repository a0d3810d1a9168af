package dev.multipaxos.runtime.node;

import dev.multipaxos.runtime.base.loop.NodeThread;
import dev.multipaxos.runtime.state.execution.ApplicationCode;
import dev.multipaxos.util.CallOrigin;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.Threads;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Starts the threads of a node and waits for them to end. There is no time limit on waiting for disk operations, but
 * waiting for application code is limited by a timeout. A thread that has called {@link System#exit} is not awaited,
 * because it is itself waiting for the thread that closes the node. Thread-safe.
 */
public final class NodeThreads {
    private static final OneLineLog LOG = OneLineLog.of(NodeThreads.class);

    private static final long POLL_MILLIS = 50;

    /** A thread that has not started within this time is assumed to have failed for lack of resources. */
    private static final long START_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final int node;
    private final @Nullable ClassLoader loader;
    private final Set<Thread> applications = ConcurrentHashMap.newKeySet(); // threads that run only callbacks
    private final Set<Thread> closing = ConcurrentHashMap.newKeySet(); // threads inside awaitEnd
    private final Set<Thread> added = ConcurrentHashMap.newKeySet(); // jobs that were started later
    private volatile List<Thread> jobs = List.of();
    private volatile boolean isStarted;

    /**
     * Creates an empty set of threads.
     *
     * @param loader the context class loader for application code; null to inherit the class loader of the starting
     *     thread
     */
    public NodeThreads(int node, @Nullable ClassLoader loader) {
        this.node = node;
        this.loader = loader;
    }

    /** Starts the threads that run for the node's whole lifetime. Call it only once. */
    public void run(List<Thread> threads) {
        threads.forEach(this::prepare);
        jobs = threads;
        List<Thread> started = new ArrayList<>();
        try {
            for (Thread thread : threads) {
                thread.start();
                started.add(thread);
            }
        } catch (Throwable e) { // no more threads can be created; only the started ones are awaited
            jobs = started;
            throw e;
        }
        isStarted = true;
    }

    /** Starts a further thread like those of {@link #run}. One of those must still be running. */
    public void add(Thread thread) {
        prepare(thread);
        added.removeIf(other -> other.getState() == Thread.State.TERMINATED);
        added.add(thread);
        try {
            thread.start();
        } catch (Throwable e) {
            added.remove(thread);
            throw e;
        }
    }

    /** {@return whether all long-running threads have been started} */
    public boolean isStarted() {
        return isStarted;
    }

    /** {@return a factory for threads that run application callbacks} */
    public ThreadFactory forCallbacks(String name) {
        return work -> {
            Thread thread = new Thread(() -> CallOrigin.LISTENER.run(work), "paxos-" + node + "-" + name);
            prepare(thread);
            applications.removeIf(other -> other.getState() == Thread.State.TERMINATED);
            applications.add(thread);
            return thread;
        };
    }

    private void prepare(Thread thread) {
        thread.setDaemon(false);
        if (loader != null) {
            thread.setContextClassLoader(loader);
        }
    }

    /**
     * {@return whether the calling thread is one of the node's long-running threads, which take part in the node's
     * shutdown}
     */
    public boolean isJob() {
        return jobs.contains(Thread.currentThread()) || added.contains(Thread.currentThread());
    }

    /**
     * Waits until all threads except the calling one have ended.
     *
     * @param timeoutNanos how long to wait for application code
     * @return the threads that are still running application code
     */
    public List<Thread> awaitEnd(long timeoutNanos) {
        Thread self = Thread.currentThread();
        closing.add(self);
        List<Thread> left = new ArrayList<>();
        boolean interrupted = false;
        try {
            ShutdownWaitBudget shutdownWaitBudget = new ShutdownWaitBudget();
            shutdownWaitBudget.nanos = timeoutNanos;
            for (Thread thread : jobs) {
                interrupted |= join(thread, shutdownWaitBudget, left);
            }
            for (Thread thread : added) {
                interrupted |= join(thread, shutdownWaitBudget, left);
            }
            for (Thread thread = callback(left); thread != null; thread = callback(left)) {
                interrupted |= join(thread, shutdownWaitBudget, left);
            }
            return left;
        } finally {
            closing.remove(self);
            if (interrupted) {
                // the interrupt was deferred, because aborting the wait would leave the data directory locked
                self.interrupt();
            }
        }
    }

    /**
     * {@return the next callback thread to wait for, or null} A callback thread may create another callback thread
     * before it ends.
     */
    private @Nullable Thread callback(List<Thread> left) {
        for (Thread thread : applications) {
            if (thread.getState() != Thread.State.TERMINATED && !left.contains(thread) && !closing.contains(thread)) {
                return thread;
            }
        }
        return null;
    }

    /** The remaining time to wait for application code. */
    private static final class ShutdownWaitBudget {
        private long nanos;
    }

    /** {@return whether the calling thread was interrupted meanwhile} */
    private boolean join(Thread thread, ShutdownWaitBudget shutdownWaitBudget, List<Thread> left) {
        boolean interrupted = false;
        long startNanos = System.nanoTime();
        long looked = startNanos;
        while (thread.getState() != Thread.State.TERMINATED) { // a thread that was just created is not alive yet
            if (thread.getState() == Thread.State.NEW) {
                if (System.nanoTime() - startNanos > START_NANOS) {
                    applications.remove(thread);
                    break;
                }
                LockSupport.parkNanos(1_000_000);
            }
            try {
                thread.join(shutdownWaitBudget.nanos > 0 ? POLL_MILLIS : 1); // there may be many threads to wait for
            } catch (InterruptedException e) {
                interrupted = true;
            }
            long now = System.nanoTime();
            if (Threads.isExiting(thread)) {
                left.add(thread);
                break;
            }
            if (mayBeAbandoned(thread)) {
                shutdownWaitBudget.nanos -= now - looked;
                if (shutdownWaitBudget.nanos <= 0) {
                    StackTraceElement where = ApplicationCode.where(thread);
                    LOG.warn(
                            "node {} is closed without waiting any longer for its thread {}, which is {}",
                            node,
                            thread.getName(),
                            where == null ? "busy, while the process exits" : "in the application's code at " + where);
                    left.add(thread);
                    break;
                }
            }
            looked = now;
        }
        return interrupted;
    }

    /**
     * Returns whether the wait for a thread may time out. Normally the timeout applies only to a thread that is running
     * application code. While the process is exiting, the timeout applies to every thread. The next start then recovers
     * unfinished work as it would after a crash.
     */
    private static boolean mayBeAbandoned(Thread thread) {
        boolean disk = thread instanceof NodeThread job && !job.runsApplicationCode();
        return (!disk && ApplicationCode.where(thread) != null) || isProcessExiting();
    }

    private static boolean isProcessExiting() {
        Thread hook = new Thread(() -> {});
        try {
            Runtime.getRuntime().addShutdownHook(hook);
            Runtime.getRuntime().removeShutdownHook(hook);
            return false;
        } catch (IllegalStateException e) { // the JDK throws this once shutdown has begun
            return true;
        }
    }

    /** Releases the storage as soon as no thread can access it. */
    public void release(List<Thread> left, Runnable storage) {
        List<Thread> touching = left.stream()
                .filter(thread -> thread instanceof NodeThread job && job.mayTouchStorage())
                .toList();
        if (touching.isEmpty()) {
            storage.run();
            return;
        }
        LOG.info("node {} keeps its storage locked until the threads {} have ended", node, touching);
        Thread later = new Thread(
                () -> {
                    while (touching.stream().anyMatch(Thread::isAlive)) {
                        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS));
                    }
                    storage.run();
                },
                "paxos-" + node + "-release");
        later.setDaemon(true);
        later.start();
    }
}
