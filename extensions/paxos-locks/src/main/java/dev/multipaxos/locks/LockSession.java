package dev.multipaxos.locks;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** The clock, timer and timeouts that the locks of one {@link Locks} instance share. Thread-safe. */
final class LockSession {
    private final LongSupplier clock;
    private final Duration timeout;
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(
            1, task -> daemon("paxos-locks-timer", task), new ThreadPoolExecutor.DiscardPolicy());

    LockSession(LongSupplier clock, Duration timeout) {
        this.clock = clock;
        this.timeout = timeout;
        timer.setRemoveOnCancelPolicy(true);
    }

    long nowNanos() {
        return clock.getAsLong();
    }

    Duration timeout() {
        return timeout;
    }

    /**
     * {@return for how long after a renewal the holder may assume that it still holds the lock} This is three quarters
     * of the timeout. The last quarter allows for clock drift, and gives the application time to stop its work.
     */
    long leaseNanos() {
        return timeout.toNanos() / 4 * 3;
    }

    /** {@return the interval between renewals} */
    long intervalNanos() {
        return timeout.toNanos() / 8;
    }

    /** Runs a task that does not block. After {@link #close}, the task is dropped. */
    Future<?> schedule(long delayNanos, Runnable task) {
        return timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }

    void close() {
        timer.shutdownNow();
    }

    static Thread daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }
}
