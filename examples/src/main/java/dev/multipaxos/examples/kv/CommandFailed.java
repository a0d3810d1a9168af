package dev.multipaxos.examples.kv;

/** Signals that a CLI command failed. The message is printed to standard error for the user. */
public final class CommandFailed extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final int exitCode;

    /**
     * Creates the exception.
     *
     * @param exitCode the exit code of the process, one of the constants in {@link Kv}
     * @param message a description of the problem and how to fix it
     */
    public CommandFailed(int exitCode, String message) {
        super(message);
        this.exitCode = exitCode;
    }

    int exitCode() {
        return exitCode;
    }
}
