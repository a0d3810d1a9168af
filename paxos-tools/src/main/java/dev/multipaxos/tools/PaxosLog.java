package dev.multipaxos.tools;

import picocli.CommandLine.Command;

/**
 * The command {@code bin/paxos-log}: the subcommands of {@link Paxos} that read directories, under their original
 * program name.
 */
@Command(
        name = "paxos-log",
        versionProvider = Program.Version.class,
        subcommands = {InspectCommand.class, VerifyCommand.class, DumpCommand.class},
        description = "Looks into the directory of a storage whose node is stopped. It never writes.",
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:what was asked for was found, whole",
            "1:something is missing or damaged",
            "2:the command line is wrong, this is no directory of a storage, or a node uses it"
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
