package dev.multipaxos.runtime;

import dev.multipaxos.runtime.execution.ApplicationCode;
import dev.multipaxos.runtime.loop.NodeThread;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads of a running node, and the wait for their end. What the disk is at is waited for however long it takes, code of the
 * application only for a while, and a thread that has called {@link System#exit} not at all: it waits for who closes the node.
 * Thread-safe.
 */
public final class NodeThreads {
    private static final Logger LOG = LoggerFactory.getLogger(NodeThreads.class);

    /** So long altogether the end of a node is held up by the application's code. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long LOOK_MILLIS = 50;

    /** A thread that was made and does not run by then never will: the machine had no room for it. */
    private static final long START_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final int node;
    private final @Nullable ClassLoader loader;
    private final Set<Thread> applications = ConcurrentHashMap.newKeySet(); // that run nothing but its callbacks
    private final Set<Thread> closing = ConcurrentHashMap.newKeySet(); // each waits for the others
    private volatile List<Thread> jobs = List.of();

    /**
     * Begins without any.
     *
     * @param node the node's id
     * @param loader by which the application's code finds its classes; null for that of whoever starts the node
     */
    public NodeThreads(int node, @Nullable ClassLoader loader) {
        this.node = node;
        this.loader = loader;
    }

    /** Lets the threads run that a node has from its start to its end. Once. */
    public void run(List<Thread> threads) {
        threads.forEach(this::prepare);
        jobs = threads;
        List<Thread> started = new ArrayList<>();
        try {
            for (Thread thread : threads) {
                thread.start();
                started.add(thread);
            }
        } catch (Throwable e) { // the machine has no room for another thread: the end of those that run is waited for
            jobs = started;
            throw e;
        }
    }

    /** {@return what makes threads for callbacks of the application} */
    public ThreadFactory forCallbacks(String name) {
        return work -> {
            Thread thread = new Thread(work, "paxos-" + node + "-" + name);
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

    /** {@return whether the calling thread has something to do for the node's end} */
    public boolean isJob() {
        return jobs.contains(Thread.currentThread());
    }

    /**
     * Waits until all have ended, but for the calling one.
     *
     * @return those that have not, as they are in the application's code
     */
    public List<Thread> awaitEnd() {
        Thread self = Thread.currentThread();
        closing.add(self);
        List<Thread> left = new ArrayList<>();
        boolean interrupted = false;
        try {
            Patience patience = new Patience();
            for (Thread thread : jobs) {
                interrupted |= join(thread, patience, left);
            }
            for (Thread thread = callback(left); thread != null; thread = callback(left)) {
                interrupted |= join(thread, patience, left);
            }
            return left;
        } finally {
            closing.remove(self);
            if (interrupted) {
                self.interrupt(); // told to the caller at the end: a node half closed would keep its storage
            }
        }
    }

    /** {@return a thread that runs callbacks, and is to be waited for; the last of them may make another} */
    private @Nullable Thread callback(List<Thread> left) {
        for (Thread thread : applications) {
            if (thread.getState() != Thread.State.TERMINATED && !left.contains(thread) && !closing.contains(thread)) {
                return thread;
            }
        }
        return null;
    }

    /** How much longer the application's code is waited for. */
    private static final class Patience {
        private long nanos = PATIENCE_NANOS;
    }

    /** {@return whether the calling thread was interrupted meanwhile} */
    private boolean join(Thread thread, Patience patience, List<Thread> left) {
        boolean interrupted = false;
        long begun = System.nanoTime();
        long looked = begun;
        while (thread.getState() != Thread.State.TERMINATED) { // one that was just made is not alive yet
            if (thread.getState() == Thread.State.NEW) {
                if (System.nanoTime() - begun > START_NANOS) {
                    applications.remove(thread);
                    break;
                }
                LockSupport.parkNanos(1_000_000);
            }
            try {
                thread.join(patience.nanos > 0 ? LOOK_MILLIS : 1); // there may be many
            } catch (InterruptedException e) {
                interrupted = true;
            }
            long now = System.nanoTime();
            if (ApplicationCode.isExiting(thread)) {
                left.add(thread);
                break;
            }
            if (mayBeLeft(thread)) {
                patience.nanos -= now - looked;
                if (patience.nanos <= 0) {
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

    /** While the process exits nothing is waited for without end: what is not finished is as after a crash. */
    private static boolean mayBeLeft(Thread thread) {
        boolean disk = thread instanceof NodeThread job && !job.runsApplicationCode();
        return (!disk && ApplicationCode.where(thread) != null) || isProcessExiting();
    }

    private static boolean isProcessExiting() {
        Thread hook = new Thread(() -> {});
        try {
            Runtime.getRuntime().addShutdownHook(hook);
            Runtime.getRuntime().removeShutdownHook(hook);
            return false;
        } catch (IllegalStateException e) { // says the JDK then
            return true;
        }
    }

    /** Gives the storage back as soon as nobody can touch it any more. */
    public void release(List<Thread> left, Runnable storage) {
        List<Thread> touching = left.stream()
                .filter(thread -> thread instanceof NodeThread job && job.mayTouchStorage())
                .toList();
        if (touching.isEmpty()) {
            storage.run();
            return;
        }
        LOG.info("node {} keeps its storage locked until {} have ended", node, touching);
        Thread later = new Thread(
                () -> {
                    while (touching.stream().anyMatch(Thread::isAlive)) {
                        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(LOOK_MILLIS));
                    }
                    storage.run();
                },
                "paxos-" + node + "-release");
        later.setDaemon(true);
        later.start();
    }
}
