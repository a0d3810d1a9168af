package dev.multipaxos.locks;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A candidate that runs a task whenever it holds a lock. Create one with {@link Locks#elect}. Thread-safe. */
@SuppressWarnings("FutureReturnValueIgnored") // The callback only interrupts the task.
public final class LeaderElection implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Locks.class);
    private static final long REJOIN_MILLIS = 1_000;

    /** The work of a leader. */
    @FunctionalInterface
    public interface Task {
        /**
         * Leads until the thread is interrupted, which happens when the lock is lost or the election is closed. When
         * this method ends, the lock is released. One second later, the candidate joins the end of the queue again.
         *
         * @param lock the lock, with the fencing token of this term
         * @throws Exception if the work fails; the exception is logged
         */
        void lead(FencedLock lock) throws Exception;
    }

    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final Object monitor = new Object(); // Keeps the interrupt for one term from reaching the next term.
    private final Thread thread;
    private volatile @Nullable FencedLock term;
    private volatile boolean closed;

    LeaderElection(Locks locks, String name, Task task) {
        this.thread = LockSession.daemon("paxos-locks-election-" + name, () -> run(locks, name, task));
    }

    void start() {
        thread.start();
    }

    boolean isCurrentThread() {
        return thread.equals(Thread.currentThread());
    }

    /** {@return whether this candidate leads, with the guarantee of {@link FencedLock#isHeld}} */
    public boolean isLeader() {
        FencedLock lock = term;
        return lock != null && lock.isHeld();
    }

    /**
     * {@return a future that completes once the election is closed and its task has returned} The future fails if the
     * candidate cannot continue, for example because its node or client was closed.
     */
    public CompletableFuture<Void> ended() {
        return ended.copy();
    }

    /** Leaves the election without blocking. A running task is interrupted, and keeps the lock until it returns. */
    @Override
    public void close() {
        synchronized (monitor) {
            if (!closed) {
                closed = true;
                thread.interrupt();
            }
        }
    }

    private void run(Locks locks, String name, Task task) {
        try {
            while (!closed) {
                try {
                    lead(locks.acquire(name), task);
                    if (!closed) {
                        Thread.sleep(REJOIN_MILLIS);
                    }
                } catch (InterruptedException e) {
                    LOG.debug("the candidate for '{}' was interrupted", name);
                }
            }
        } catch (RuntimeException | Error e) {
            if (!closed || e instanceof Error) {
                LOG.error("left the election '{}' after an error", name, e);
                ended.completeExceptionally(e);
            }
        }
        ended.complete(null);
    }

    private void lead(FencedLock lock, Task task) {
        try (lock) {
            term = lock;
            lock.lost().thenRun(() -> {
                synchronized (monitor) {
                    if (lock.equals(term)) {
                        thread.interrupt();
                    }
                }
            });
            task.lead(lock);
        } catch (InterruptedException e) {
            LOG.debug("the leader's task for '{}' was interrupted", lock.name());
        } catch (Exception e) {
            LOG.error("gave up the leadership of '{}', because the task failed", lock.name(), e);
        } finally {
            synchronized (monitor) {
                term = null;
                Thread.interrupted();
            }
        }
    }
}
