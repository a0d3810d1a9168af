package dev.multipaxos.tools;

import dev.multipaxos.transport.netty.Tls;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code paxos token}. */
@Command(
        name = "token",
        sortOptions = false,
        description = "Prints the token of a client, which is derived from the cluster's secret. It contacts no member."
                + " For a list of secrets, it prints a list of tokens in the same order.",
        footer = {"", "Example: ${ROOT-COMMAND-NAME} token billing --secret-file /etc/orders/secret"})
@SuppressWarnings({"UnusedVariable", "NullAway.Init"}) // picocli sets the fields
final class TokenCommand implements Runnable {

    @Parameters(paramLabel = "NAME", description = "the client's name: lower-case letters, digits, '.', '_' and '-'")
    private String name;

    @Option(names = "--operator", description = "also allow changing the members, backups and all other operations")
    private boolean isOperator;

    @Option(
            names = "--secret-file",
            paramLabel = "FILE",
            description = "a file with the cluster's secret; the default is the environment variable PAXOS_SECRET")
    private @Nullable String secretFile;

    @Spec
    private CommandSpec spec;

    /** Instantiated by picocli. */
    TokenCommand() {}

    @Override
    public void run() {
        Tls secret = secretFile == null
                ? KeySource.SECRET.fromEnvironment()
                : KeySource.SECRET.fromFile(Setting.ofOption("--secret-file", secretFile));
        if (secret == null) {
            throw new CommandFailed(
                    CommandFailed.USAGE,
                    "a token needs the cluster's secret: set PAXOS_SECRET, or specify --secret-file");
        }
        try {
            spec.commandLine().getOut().println(isOperator ? secret.operatorToken(name) : secret.clientToken(name));
        } catch (IllegalArgumentException e) {
            throw new CommandFailed(CommandFailed.USAGE, String.valueOf(e.getMessage()));
        }
    }
}
