package dev.multipaxos.tools;

import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.wire.RefusalTexts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/**
 * Aborts a command. The user sees only the message, so the message must describe the failure, name the affected option
 * or file, and give advice. An empty message is not printed.
 */
final class CommandFailed extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Data is missing or corrupt, an I/O operation failed, or a request was refused. */
    static final int FAILED = 1;

    /** The command line or a settings file is invalid, or a directory cannot be used. */
    static final int USAGE = 2;

    /** No member was reachable, or the outcome is unknown. */
    static final int UNAVAILABLE = 3;

    private final int exitCode;

    CommandFailed(int exitCode, String message) {
        super(message);
        this.exitCode = exitCode;
    }

    /** {@return the user-facing message and exit code for a failure} */
    static CommandFailed of(Throwable failure) {
        Throwable cause = failure.getCause();
        boolean isShell = failure instanceof CompletionException
                || failure instanceof ExecutionException
                || failure instanceof UncheckedIOException;
        if (isShell && cause != null) {
            return of(cause);
        } else if (failure instanceof CommandFailed known) {
            return known;
        } else if (failure instanceof IOException io) {
            return new CommandFailed(FAILED, text(io));
        } else if (failure instanceof RangesException) {
            return new CommandFailed(FAILED, String.valueOf(failure.getMessage()));
        } else if (failure instanceof PaxosException known) {
            boolean isOpen = known instanceof PaxosException.Unavailable || known.mayHaveBeenApplied();
            int code = known instanceof PaxosException.InvalidConfiguration ? USAGE : isOpen ? UNAVAILABLE : FAILED;
            return new CommandFailed(code, String.valueOf(known.getMessage()));
        }
        return new CommandFailed(FAILED, "unexpected error: " + failure);
    }

    /** {@return the failure of a command that has got no status from a member} A denial is no outage. */
    static CommandFailed withoutStatus(String message) {
        return new CommandFailed(RefusalTexts.isDenial(message) ? FAILED : UNAVAILABLE, message);
    }

    /** {@return the predicate of a sentence that says why a member has given no status} */
    static String whyNoStatus(String failure) {
        return (RefusalTexts.isDenial(failure) ? "denies the request: " : "does not respond: ") + failure;
    }

    /** {@return a readable message for an I/O failure} Some of Java's messages contain only the file name. */
    static String text(IOException failure) {
        if (failure instanceof NoSuchFileException) {
            return "no such file or directory: " + failure.getMessage();
        } else if (failure instanceof AccessDeniedException) {
            return "permission denied: " + failure.getMessage();
        }
        return failure.getMessage() == null ? failure.toString() : failure.getMessage();
    }

    int exitCode() {
        return exitCode;
    }
}
