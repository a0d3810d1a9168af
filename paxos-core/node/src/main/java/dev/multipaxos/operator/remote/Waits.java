package dev.multipaxos.operator.remote;

import dev.multipaxos.PaxosException;
import dev.multipaxos.util.Completions;
import dev.multipaxos.util.Delays;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Blocking waits. On an interrupt, each method throws {@link InterruptedIOException} and leaves the interrupt flag set.
 */
public final class Waits {

    private Waits() {}

    /** {@return the result of the future} A {@link PaxosException} is rethrown unchanged. */
    public static <T> T await(CompletableFuture<T> response) throws IOException {
        try {
            return response.get();
        } catch (InterruptedException e) {
            throw interrupted();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof PaxosException cause) {
                throw cause;
            }
            throw new IOException(e.getCause());
        }
    }

    /** Waits until a future has completed, with any outcome, or until the time is up. */
    public static void awaitAtMost(CompletableFuture<?> future, long nanos) throws IOException {
        await(Delays.completeOnTimeout(future.handle((result, failure) -> true), false, nanos, TimeUnit.NANOSECONDS));
    }

    /** {@return the next element; null if none arrives before the deadline} */
    public static <T> @Nullable T poll(BlockingQueue<T> queue, long deadlineNanos) throws IOException {
        try {
            return queue.poll(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            throw interrupted();
        }
    }

    public static void pause(long millis) throws IOException {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            throw interrupted();
        }
    }

    public static IOException interrupted() {
        Thread.currentThread().interrupt();
        return new InterruptedIOException("interrupted");
    }

    /**
     * {@return the error message of a failed request} If the message starts with the member's address, the address is
     * removed.
     */
    public static String reason(String member, Throwable failure) {
        String message = String.valueOf(Completions.unwrap(failure).getMessage());
        return message.startsWith(member + ": ") ? message.substring(member.length() + 2) : message;
    }

    public static String text(Duration time) {
        return time.toMillis() % 1_000 == 0 ? time.toSeconds() + " s" : time.toMillis() + " ms";
    }
}
