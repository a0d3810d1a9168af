package dev.multipaxos.sql.machine;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Lets callers wait until this member has applied a given batch of transactions. Thread-safe. */
final class AppliedBatches {
    private volatile long last = -1;
    private boolean closed;

    /** {@return the number of the last applied batch; negative before the upgrade to command format 2} */
    long last() {
        return last;
    }

    void applied(long batch) {
        if (batch != last) {
            synchronized (this) {
                last = batch;
                notifyAll();
            }
        }
    }

    /** Waits for a batch, until the timeout, an interrupt or {@link #close}. */
    void await(long batch, Duration timeout) {
        if (batch == 0 || last >= batch) {
            return;
        }
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        synchronized (this) {
            try {
                while (last < batch && !closed && deadlineNanos - System.nanoTime() > 0) {
                    TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    synchronized void close() {
        closed = true;
        notifyAll();
    }
}
