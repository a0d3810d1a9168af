package dev.multipaxos.sql.session;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** Waits for the futures of a node or client. */
public final class Futures {
    private Futures() {}

    /**
     * Waits for a future like {@link #await(CompletableFuture)}. If the thread is interrupted, {@code onInterrupt} runs
     * and the wait continues, because only the response tells whether the request took effect. The interrupt flag is
     * preserved.
     */
    public static <T> T await(CompletableFuture<T> answer, Runnable onInterrupt) {
        boolean interrupted = Thread.interrupted();
        try {
            return answer.get();
        } catch (InterruptedException e) {
            interrupted = true;
            onInterrupt.run();
            return await(answer);
        } catch (ExecutionException e) {
            return await(answer);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Waits for a future, and throws its failure unwrapped. The wait needs no timeout, because the future completes by
     * its call's deadline.
     */
    public static <T extends @Nullable Object> T await(CompletableFuture<T> answer) {
        try {
            return answer.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            throw e;
        }
    }
}
