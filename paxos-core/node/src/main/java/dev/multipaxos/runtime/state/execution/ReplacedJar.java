package dev.multipaxos.runtime.state.execution;

import java.util.Objects;

/**
 * Explains why an application class may be missing at run time. Java loads a class from its jar only when the class is
 * first used. By then, a build or deployment may have replaced the jar.
 */
public final class ReplacedJar {

    private static final String REMEDY =
            "The application's jar may have been replaced while this member ran, or may be incomplete:"
                    + " restart the member from a complete jar. ";

    private ReplacedJar() {}

    /**
     * Suggests the first remedy to try.
     *
     * @param thrown the failure of a state machine, a codec or a snapshot
     * @return a sentence followed by a space; empty if no class is missing
     */
    public static String remedy(Throwable thrown) {
        Throwable lacking = thrown instanceof ExceptionInInitializerError ? thrown.getCause() : thrown;
        return lacking instanceof LinkageError ? REMEDY : "";
    }

    /**
     * {@return the text that describes a failure} If a class is missing, the text is the remedy followed by the
     * exception. Otherwise it is the exception's message.
     */
    public static String reason(Throwable thrown) {
        String remedy = remedy(thrown);
        return remedy.isEmpty() ? Objects.requireNonNullElse(thrown.getMessage(), thrown.toString()) : remedy + thrown;
    }
}
