package dev.multipaxos.tools;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** The base class of the programs. Each program consists only of subcommands, and reports a failure in one line. */
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the fields and reads the options
abstract class Program implements Runnable {

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "show help for the command")
    private boolean help;

    @Option(
            names = {"-V", "--version"},
            versionHelp = true,
            description = "print the version")
    private boolean version;

    @Spec
    private CommandSpec spec;

    @Override
    public final void run() {
        throw new ParameterException(
                spec.commandLine(),
                "specify a command: " + String.join(", ", spec.subcommands().keySet()) + "; see --help");
    }

    /** Runs a program and exits the process. */
    static void run(Program program, String[] arguments, Class<?>... moreCommands) {
        // Logging is deliberately off. The failure message contains all the information that the user needs.
        System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
        System.setProperty("slf4j.internal.verbosity", "ERROR");
        System.setProperty("io.netty.jfr.enabled", "false"); // Netty would start Flight Recorder during a backup.
        PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
        PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
        System.exit(commandLine(program, moreCommands).setOut(out).setErr(err).execute(arguments));
    }

    static CommandLine commandLine(Program program, Class<?>... moreCommands) {
        IParameterExceptionHandler wrong = (failure, arguments) -> {
            printError(failure.getCommandLine(), failure.getMessage() + advice(failure));
            return CommandFailed.USAGE;
        };
        IExecutionExceptionHandler failed = (failure, line, parsed) -> {
            CommandFailed known = CommandFailed.of(failure);
            printError(line, String.valueOf(known.getMessage()));
            return known.exitCode();
        };
        CommandLine root = new CommandLine(program);
        for (Class<?> command : moreCommands) {
            root.addSubcommand(command);
        }
        return root.setCaseInsensitiveEnumValuesAllowed(true)
                .setUsageHelpWidth(100)
                .setParameterExceptionHandler(wrong)
                .setExecutionExceptionHandler(failed);
    }

    /**
     * {@return a hint to append to an error that picocli itself reports} The hint is empty for this program's own
     * errors, because their messages already contain advice.
     */
    private static String advice(ParameterException failure) {
        if (failure.getClass() == ParameterException.class) {
            return "";
        }
        List<String> similar =
                failure instanceof UnmatchedArgumentException unknown ? unknown.getSuggestions() : List.of();
        return (similar.isEmpty() ? ". See '" : "; do you mean " + similar.get(0) + "? See '")
                + failure.getCommandLine().getCommandSpec().qualifiedName() + " --help'";
    }

    private static void printError(CommandLine line, String message) {
        if (!message.isEmpty()) {
            line.getErr().println(line.getCommandSpec().root().name() + ": " + Output.visible(message));
        }
    }

    /** Reads the version from the jar. */
    static final class Version implements IVersionProvider {
        @Override
        public String[] getVersion() {
            String version = Program.class.getPackage().getImplementationVersion();
            return new String[] {"Multipaxos " + (version == null ? "(not from a jar)" : version)};
        }
    }
}
