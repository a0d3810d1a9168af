package dev.multipaxos.tools;

import picocli.CommandLine.Command;

/**
 * The command {@code bin/paxos-log}. It offers only the subcommands of {@link Paxos} that read directories.
 */
@Command(
        name = "paxos-log",
        versionProvider = Program.Version.class,
        subcommands = {InspectCommand.class, VerifyCommand.class, DumpCommand.class},
        description = "Inspects the storage directory of a stopped node, without modifying it.",
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:the requested data was found and is intact",
            "1:data is missing or damaged",
            "2:the command line is invalid, the path is not a storage directory, or a node is using it"
        })
public final class PaxosLog extends Program {

    /** Instantiated by {@link #main}. */
    PaxosLog() {}

    /**
     * Runs the command and exits the process.
     *
     * @param arguments the command line, as described by {@code --help}
     */
    public static void main(String[] arguments) {
        run(new PaxosLog(), arguments);
    }
}
