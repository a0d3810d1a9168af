package dev.multipaxos.spring;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Keeps events, in their order, until their listeners exist. While the events are delivered, a thread that adds one
 * waits for two deliveries, so the queue shrinks however fast the events are published.
 *
 * <p>A delivery may itself wait for that thread, for example if it creates a lazy bean that calls the cluster. Nobody
 * therefore waits for a delivery that is overdue. The time limit then doubles, so that a listener that is merely slow
 * soon meets it. Thread-safe.
 */
final class Backlog {
    private volatile boolean isDrained;

    // These fields are guarded by this.
    private final Queue<Runnable> deliveries = new ArrayDeque<>();
    private @Nullable Thread deliverer;
    private long startedCount;
    private long awaitedCount;
    private long limitNanos = SECONDS.toNanos(1);
    private long dueNanos;

    boolean isDrained() {
        return isDrained;
    }

    /** {@return whether the delivery was queued} Otherwise all earlier events have been delivered. */
    synchronized boolean offer(Runnable delivery) {
        if (isDrained) {
            return false;
        }
        deliveries.add(delivery);
        if (mustWait()) {
            awaitedCount = Math.max(awaitedCount, startedCount) + 2;
            awaitDeliveries(awaitedCount);
        }
        return true;
    }

    private boolean mustWait() {
        return deliverer != null && !deliverer.equals(Thread.currentThread()) && dueNanos - System.nanoTime() > 0;
    }

    private void awaitDeliveries(long count) {
        try {
            while (startedCount < count && mustWait()) {
                NANOSECONDS.timedWait(this, dueNanos - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Runs the deliveries on the calling thread, including those that are queued meanwhile. */
    void drain() {
        try {
            for (Runnable delivery = next(); delivery != null; delivery = next()) {
                delivery.run();
            }
        } finally {
            synchronized (this) {
                deliverer = null;
                notifyAll();
            }
        }
    }

    private synchronized @Nullable Runnable next() {
        long nowNanos = System.nanoTime();
        if (deliverer != null && nowNanos - dueNanos > 0) {
            limitNanos *= 2;
        }
        deliverer = Thread.currentThread();
        dueNanos = nowNanos + limitNanos;
        startedCount++;
        notifyAll();
        isDrained = deliveries.isEmpty();
        return deliveries.poll();
    }
}
