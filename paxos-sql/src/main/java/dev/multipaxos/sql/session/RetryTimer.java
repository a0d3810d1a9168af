package dev.multipaxos.sql.session;

import dev.multipaxos.retry.Backoff;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Paces the retries of one request. The timeout starts at the first failure, and not when the request is sent, because
 * the request itself may run for a long time.
 */
final class RetryTimer {
    private static final long PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(500);
    private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(50);

    private final Duration timeout;
    private int failures;
    private long deadlineNanos;

    RetryTimer(Duration timeout) {
        this.timeout = timeout;
    }

    /** Waits before the next attempt, and returns false if the timeout has passed. */
    boolean awaitRetry() {
        if (failures++ == 0) {
            deadlineNanos = System.nanoTime() + timeout.toNanos();
            return true;
        }
        boolean interrupted = Thread.interrupted();
        LockSupport.parkNanos(Backoff.delay(PAUSE_NANOS, PAUSE_NANOS_MAX, failures));
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return System.nanoTime() - deadlineNanos < 0;
    }
}
