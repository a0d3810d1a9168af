package dev.multipaxos.tools;

import java.io.PrintWriter;
import java.io.StringWriter;

/**
 * The result of a command. Its lines end with a line feed on every platform.
 *
 * @param code the exit code
 * @param out the standard output, which contains the results
 * @param err the standard error, which contains errors and progress messages
 */
record CommandOutput(int code, String out, String err) {

    static CommandOutput run(Program program, String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = Program.commandLine(program)
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(err, true))
                .execute(arguments);
        return new CommandOutput(code, text(out), text(err));
    }

    private static String text(StringWriter printed) {
        return printed.toString().replace(System.lineSeparator(), "\n");
    }

    static CommandOutput paxos(String... arguments) {
        return run(new Paxos(), arguments);
    }
}
