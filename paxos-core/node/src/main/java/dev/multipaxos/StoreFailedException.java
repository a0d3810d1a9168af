package dev.multipaxos;

import org.jspecify.annotations.Nullable;

/**
 * Reports that a state machine's own store has failed on this member, for example because its disk is full or a file is
 * corrupt. Unlike other exceptions from a state machine, this one means that the command or query is not at fault. The
 * member stops with the exception's message, and clients retry on another member. If only the writing of a snapshot
 * fails, the member keeps running and reports {@code STORAGE_DAMAGED}, because a peer may have asked for it.
 */
public final class StoreFailedException extends RuntimeException {
    private static final long serialVersionUID = 1;
    private static final int CAUSES_MAX = 32;

    /**
     * Creates an exception.
     *
     * @param message states the store, the problem and the remedy
     * @param cause the storage engine's error, if any
     */
    public StoreFailedException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /**
     * Finds a {@code StoreFailedException} that other code has wrapped in another exception.
     *
     * @param thrown any exception
     * @return the first {@code StoreFailedException} in the chain of causes; {@code thrown} if there is none
     */
    public static Throwable unwrap(Throwable thrown) {
        Throwable next = thrown;
        for (int depth = 0; next != null && depth < CAUSES_MAX; depth++, next = next.getCause()) {
            if (next instanceof StoreFailedException) {
                return next;
            }
        }
        return thrown;
    }
}
