package dev.multipaxos.util;

import java.util.concurrent.CompletionException;

/** Inspects the failures of futures. */
public final class Completions {
    private Completions() {}

    /** {@return the failure without the {@link CompletionException} that a dependent stage or a join has added} */
    public static Throwable unwrap(Throwable failure) {
        Throwable cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }
}
