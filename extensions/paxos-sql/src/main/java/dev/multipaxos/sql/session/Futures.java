package dev.multipaxos.sql.session;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Waits for the futures of a node or client. */
public final class Futures {
    private Futures() {}

    /**
     * Waits for a future, and throws its failure unwrapped. The wait needs no timeout, because the future completes by
     * its call's deadline.
     */
    public static <T extends @Nullable Object> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            throw e;
        }
    }
}
