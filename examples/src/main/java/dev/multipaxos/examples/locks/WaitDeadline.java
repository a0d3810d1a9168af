package dev.multipaxos.examples.locks;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A deadline that several consecutive waits share. */
final class WaitDeadline {
    private final long untilNanos;

    WaitDeadline(Duration patience) {
        this.untilNanos = System.nanoTime() + TimeUnit.NANOSECONDS.convert(patience);
    }

    boolean isOver() {
        return untilNanos - System.nanoTime() <= 0;
    }

    /**
     * Waits for a future until the deadline.
     *
     * @return the future's result, or {@code otherwise} if the deadline passes first
     * @throws CompletionException if the future failed, with that failure as its cause
     */
    <T> T await(CompletableFuture<T> future, T otherwise) throws InterruptedException {
        try {
            return future.get(Math.max(0, untilNanos - System.nanoTime()), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return otherwise;
        } catch (ExecutionException e) {
            throw new CompletionException(e.getCause());
        }
    }
}
