package dev.multipaxos.sql.shell;

/** Runs {@code paxos sql} for scripts that start this class from {@code examples.jar}. */
public final class SqlCommand {
    private SqlCommand() {}

    /**
     * Runs the command line and exits.
     *
     * @param arguments the command line, as described by {@code --help}
     */
    public static void main(String[] arguments) {
        dev.multipaxos.tools.SqlCommand.run("sql", arguments);
    }
}
