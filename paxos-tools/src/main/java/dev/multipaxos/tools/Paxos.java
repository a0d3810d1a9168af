package dev.multipaxos.tools;

import picocli.CommandLine.Command;

/** The command {@code paxos}. A new command of it is a class of its own, and registers here. */
@Command(
        name = "paxos",
        description = "Operates a cluster of Multipaxos, and looks into the directories of its members.",
        synopsisSubcommandLabel = "COMMAND",
        versionProvider = Program.Version.class,
        subcommands = {
            StatusCommand.class,
            SafeToStopCommand.class,
            MembersCommand.class,
            TransferCommand.class,
            SnapshotCommand.class,
            RotateKeysCommand.class,
            BackupCommand.class,
            RestoreCommand.class,
            RecoverCommand.class,
            InspectCommand.class,
            VerifyCommand.class,
            DumpCommand.class
        },
        footer = {"", "'paxos COMMAND --help' explains a command, with an example."},
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:all went well",
            "1:something is missing or damaged, or the cluster has refused",
            "2:the command line or a file of settings is wrong, or the directory cannot be used",
            "3:no member answered, or it is not known what came of it"
        })
public final class Paxos extends Program {

    /** Made by {@link #main}, and by what writes the completion for shells. */
    Paxos() {}

    /**
     * Runs the command and ends the process.
     *
     * @param arguments as {@code --help} says
     */
    public static void main(String[] arguments) {
        run(new Paxos(), arguments);
    }
}
