package dev.multipaxos.locks;

import dev.multipaxos.GroupHandle;
import dev.multipaxos.util.Delays;
import dev.multipaxos.work.Attempt;
import dev.multipaxos.work.Failures;
import dev.multipaxos.work.ScopedCarrier;
import dev.multipaxos.work.Supervisor;
import dev.multipaxos.work.Work;
import dev.multipaxos.work.WorkOwner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A candidate that runs a task whenever it holds a lock. Create one with {@link Locks#elect}. Thread-safe. */
@SuppressWarnings("FutureReturnValueIgnored") // The callback only interrupts the task.
public final class LeaderElection implements AutoCloseable {
    private static final long REJOIN_MILLIS = 1_000;

    /** The work of a leader. */
    @FunctionalInterface
    public interface Task {
        /**
         * Leads until the lock is lost or the election is closed. Either interrupts the thread, and makes {@link
         * FencedLock#isHeld} false. When
         * this method ends, the lock is released. One second later, the candidate joins the end of the queue again.
         *
         * @param lock the lock, with the fencing token of this term
         * @throws Exception if the work fails; the exception is logged, unless the lock was lost or the election closed
         */
        void lead(FencedLock lock) throws Exception;
    }

    private final Supervisor supervisor;
    private volatile @Nullable FencedLock term;

    LeaderElection(Locks locks, GroupHandle<?, ?> group, String name, Task task) {
        this.supervisor = new Supervisor(ScopedCarrier.scopeOf(group), new Candidacy(locks, name, task));
    }

    void start() {
        supervisor.start();
    }

    boolean isCurrentThread() {
        return supervisor.isCurrentThread();
    }

    /** {@return whether this candidate leads, with the guarantee of {@link FencedLock#isHeld}} */
    public boolean isLeader() {
        FencedLock lock = term;
        return lock != null && lock.isHeld();
    }

    /**
     * {@return a future that completes once the election is closed and its task has returned} The future fails if the
     * candidate cannot continue, for example because its node or client was closed, its group was removed, or its
     * cluster was replaced.
     */
    public CompletableFuture<Void> ended() {
        return supervisor.ended().copy();
    }

    /** Leaves the election without blocking. A running task is interrupted, and keeps the lock until it returns. */
    @Override
    public void close() {
        supervisor.close();
    }

    /** Each attempt waits for the lock, and runs the task for one term. */
    private final class Candidacy implements Work {
        private final Locks locks;
        private final String name;
        private final Task task;
        private CompletableFuture<Boolean> released = CompletableFuture.completedFuture(true);

        Candidacy(Locks locks, String name, Task task) {
            this.locks = locks;
            this.name = name;
            this.task = task;
        }

        @Override
        public String name() {
            return "the election '" + name + "'";
        }

        @Override
        public String threadName() {
            return "paxos-locks-election-" + name;
        }

        @Override
        public long pauseMillis() {
            return REJOIN_MILLIS;
        }

        @Override
        public boolean waitsThroughOutages() {
            return true;
        }

        @Override
        public CompletableFuture<?> start(Attempt attempt) {
            attempt.interruptOnEnd();
            return attempt.run(() -> {
                FencedLock lock = locks.acquire(name);
                try {
                    lead(attempt, lock);
                } finally {
                    released = lock.release();
                }
            });
        }

        /** The next leader need not wait for the lock's timeout if the release reaches the cluster. */
        @Override
        public CompletableFuture<?> finish(boolean isOrderly) {
            return Delays.completeOnTimeout(released, false, WorkOwner.WRITE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        }

        private void lead(Attempt attempt, FencedLock lock) {
            term = lock;
            attempt.activeWhile(lock::isHeld);
            attempt.onEnd(lock::resign);
            lock.lost().thenRun(attempt::end);
            try {
                task.lead(lock);
            } catch (Exception e) {
                attempt.fail(new Failures.Retried("the task failed", e));
            } finally {
                term = null;
            }
        }
    }
}
