package dev.multipaxos.examples.kv;

import dev.multipaxos.examples.kv.demo.Demo;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The key-value store's command line: a server, a client and a demo. */
@Command(
        name = "kv",
        description = "A key-value store that is replicated by Multipaxos.",
        versionProvider = Kv.Version.class,
        synopsisSubcommandLabel = "COMMAND",
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:success",
            "1:the key is absent or not in the expected state, or the command failed for another reason",
            "2:the command line or the configuration is invalid",
            "3:no server responded, or the outcome of a write is unknown"
        },
        subcommands = {
            KvServer.class,
            WriteCommands.Put.class,
            WriteCommands.Append.class,
            WriteCommands.Cas.class,
            WriteCommands.Delete.class,
            ReadCommands.Get.class,
            ReadCommands.ListKeys.class,
            ReadCommands.Watch.class,
            ReadCommands.Status.class,
            MembersCommands.class,
            Demo.class,
            SoakPlaceholder.class
        })
@SuppressWarnings("UnusedVariable") // picocli reads the options.
public final class Kv {

    /** The command succeeded. */
    public static final int OK = 0;

    /** The key is absent or not as expected, or a server or the demo failed. */
    public static final int FAILED = 1;

    /** The command line or the configuration is invalid. */
    public static final int USAGE = 2;

    /** No server responded, or the outcome of a write is unknown. */
    public static final int UNAVAILABLE = 3;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "Show this help and exit.")
    private boolean help;

    @Option(
            names = {"-V", "--version"},
            versionHelp = true,
            description = "Print the version and exit.")
    private boolean version;

    private Kv() {}

    /** Reads the version from the JAR's manifest. There is no version when running from class files. */
    static final class Version implements IVersionProvider {
        @Override
        public String[] getVersion() {
            String version = Kv.class.getPackage().getImplementationVersion();
            return new String[] {"kv " + (version == null ? "(not from a jar)" : version)};
        }
    }

    /**
     * Creates the command line.
     *
     * @param out the stream for results
     * @param err the stream for errors
     * @return the command line
     */
    public static CommandLine commandLine(PrintWriter out, PrintWriter err) {
        return new CommandLine(new Kv())
                .setOut(out)
                .setErr(err)
                .setExecutionExceptionHandler((failure, command, parsed) -> {
                    if (failure instanceof CommandFailed failed) {
                        command.getErr().println("kv: " + failed.getMessage());
                        return failed.exitCode();
                    }
                    throw failure;
                });
    }

    /**
     * Runs the command line and exits.
     *
     * @param args the command-line arguments
     */
    public static void main(String[] args) {
        PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
        PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
        System.exit(commandLine(out, err).execute(args));
    }
}
