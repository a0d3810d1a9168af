package dev.multipaxos.tools;

import java.util.Arrays;
import picocli.CommandLine.Command;

/** The {@code paxos} command. Each subcommand is a separate class that is registered here. */
@Command(
        name = "paxos",
        description = "Operates a Multipaxos cluster and inspects the directories of its members.",
        synopsisSubcommandLabel = "COMMAND",
        versionProvider = Program.Version.class,
        subcommands = {
            InitCommand.class,
            StatusCommand.class,
            SafeToStopCommand.class,
            MembersCommand.class,
            TransferCommand.class,
            SnapshotCommand.class,
            CursorsCommand.class,
            TokenCommand.class,
            RotateKeysCommand.class,
            BackupCommand.class,
            RestoreCommand.class,
            RecoverCommand.class,
            RangesCommand.class,
            SqlCommand.class,
            InspectCommand.class,
            VerifyCommand.class,
            DumpCommand.class
        },
        footer = {"", "'paxos COMMAND --help' explains a command, with an example."},
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:success",
            "1:data is missing or damaged, or the cluster refused the request",
            "2:the command line or a settings file is invalid, or the directory cannot be used",
            "3:no member responded, or the outcome is unknown"
        })
public final class Paxos extends Program {

    /** Instantiated by {@link #main} and by the generator of the shell completion script. */
    Paxos() {}

    /**
     * Runs the command and exits the process.
     *
     * @param arguments the command line, as described by {@code --help}
     */
    public static void main(String[] arguments) {
        String first = arguments.length == 0 ? "" : arguments[0];
        if (first.equals("sql")) {
            SqlCommand.run("paxos sql", Arrays.copyOfRange(arguments, 1, arguments.length));
        } else {
            Class<?>[] named = Arrays.stream(
                            Paxos.class.getAnnotation(Command.class).subcommands())
                    .filter(command ->
                            command.getAnnotation(Command.class).name().equals(first))
                    .toArray(Class<?>[]::new);
            run(named.length == 0 ? new Paxos() : new WithoutCommands(), arguments, named);
        }
    }

    /** The parent of one named command. Reading the options of all commands would delay its start. */
    @Command(name = "paxos", versionProvider = Program.Version.class)
    static final class WithoutCommands extends Program {}
}
