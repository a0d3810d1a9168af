package dev.multipaxos.util;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.spi.StorageException;
import org.jspecify.annotations.Nullable;

/**
 * Reports that the application's code has thrown while it handled commands or state. The message of such an exception
 * may quote the user's data, so only the log and the cause have it.
 *
 * <p>The message of this exception reaches health, status and other callers. They are free of the user's data as long
 * as they never show the cause of a failure.
 */
public final class ApplicationFailure extends IllegalStateException {
    private static final long serialVersionUID = 1;
    private static final int CAUSES_MAX = 32;

    /**
     * Creates an exception whose message is "{@code what}: {@linkplain #describe the cause}. {@code advice}".
     *
     * @param what the code that failed and its position in the log, without the content of a command
     * @param advice empty if there is none
     */
    public ApplicationFailure(String what, Throwable cause, String advice) {
        super(what + ": " + describe(cause) + (advice.isEmpty() ? "" : ". " + advice), cause);
    }

    /**
     * {@return the text that anybody may read about an exception from the application's code} That is only its class,
     * unless the JVM, the library or a store wrote the message.
     */
    public static String describe(Throwable thrown) {
        Throwable next = thrown;
        for (int depth = 0; next != null && depth < CAUSES_MAX; depth++, next = next.getCause()) {
            if (next instanceof ApplicationFailure
                    || next instanceof StoreFailedException
                    || next instanceof StorageException) {
                return String.valueOf(next.getMessage());
            }
        }
        return isOfJvm(thrown) ? thrown.toString() : thrown.getClass().getName() + " (details in the member's log)";
    }

    /** {@return the exception to throw in place of an error} An error of the JVM is rethrown as it is. */
    public static ApplicationFailure ofError(String what, Error error) {
        if (isOfJvm(error)) {
            throw error;
        }
        return new ApplicationFailure(what, error, "Correct the state machine, and restart the member");
    }

    private static boolean isOfJvm(Throwable thrown) {
        return thrown instanceof VirtualMachineError || thrown instanceof LinkageError;
    }

    /** {@return a failure for a library that would also write out its causes, as Jackson does} */
    public static @Nullable Throwable withoutCause(@Nullable Throwable failure) {
        if (failure == null || failure.getCause() == null) {
            return failure;
        }
        Throwable copy = new Exception(failure.getMessage());
        copy.setStackTrace(failure.getStackTrace());
        return copy;
    }
}
