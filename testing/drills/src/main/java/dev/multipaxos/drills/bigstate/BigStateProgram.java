package dev.multipaxos.drills.bigstate;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/**
 * Demonstrates a replicated state that is larger than memory, and measures the transfer of that state to a member that
 * was offline.
 */
@Command(
        name = "bigstate",
        description = "A replicated state that is larger than memory.",
        sortOptions = false,
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {BigStateServer.class, SnapshotLatency.class})
@SuppressWarnings("UnusedVariable") // picocli reads the option.
public final class BigStateProgram {

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "Show this help and exit.")
    private boolean help;

    private BigStateProgram() {}

    /**
     * Runs the command line and exits.
     *
     * @param args the command-line arguments
     */
    public static void main(String[] args) {
        System.exit(new CommandLine(new BigStateProgram())
                .setOut(new PrintWriter(System.out, true, StandardCharsets.UTF_8))
                .setErr(new PrintWriter(System.err, true, StandardCharsets.UTF_8))
                .execute(args));
    }
}
