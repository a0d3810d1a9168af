package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandFailed.FAILED;
import static dev.multipaxos.tools.CommandFailed.UNAVAILABLE;
import static dev.multipaxos.tools.CommandFailed.USAGE;
import static java.util.Objects.requireNonNull;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.SqlException;
import dev.multipaxos.sql.machine.SqlCodec;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.session.RemoteEndpoint;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.ByteArrayInputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/**
 * {@code paxos sql}. It has its own command line, because its arguments are SQL and it reads standard input.
 *
 * <p>The classes {@code Sql*} also run from {@code examples.jar}, so they must not use RocksDB or Jackson.
 */
@Command(
        name = "sql",
        sortOptions = false,
        description = "A shell for the replicated SQL database. Without SQL arguments, it reads standard input.",
        synopsisSubcommandLabel = "[COMMAND]",
        subcommands = {SqlServeCommand.class, SqlExportBackupCommand.class},
        footer = {"", "Example: paxos sql 127.0.0.1:7001 'SELECT count(*) FROM album'"},
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:success",
            "1:a statement or command failed",
            "2:the command line is invalid",
            "3:no member responded, or the outcome is unknown"
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
public final class SqlCommand implements Callable<Integer> {
    @Parameters(index = "0", arity = "0..1", paramLabel = "HOST:PORT,...", description = "Some or all members.")
    private @Nullable String servers;

    @Parameters(index = "1..*", paramLabel = "SQL", description = "Statements or dot commands to run in order.")
    private @Nullable List<String> statements;

    @Option(names = "--csv", description = "Print rows as CSV instead of a table.")
    private boolean csv;

    @Mixin
    private TlsOptions tlsOptions;

    @Spec
    private CommandSpec spec;

    private final InputStream in;
    private final boolean isTerminal;

    /** Instantiated by picocli. */
    SqlCommand() {
        this(System.in, false);
    }

    private SqlCommand(InputStream in, boolean isTerminal) {
        this.in = in;
        this.isTerminal = isTerminal;
    }

    @Override
    public Integer call() throws IOException {
        if (servers == null) {
            throw new ParameterException(
                    spec.commandLine(),
                    "specify the members as HOST:PORT,..., or start one with: " + spec.qualifiedName()
                            + " serve DIRECTORY");
        }
        if (statements != null && String.join("", statements).indexOf('\uFFFD') >= 0) {
            throw new ParameterException(
                    spec.commandLine(),
                    "the SQL has characters that Java cannot decode in this locale: set LC_ALL=C.UTF-8, or pass the SQL on"
                            + " standard input");
        }
        String[] addresses = servers.strip().split("\\s*,\\s*", -1);
        Protection protection = protection(KeySource.TOKEN, KeySource.SECRET);
        protection.check(List.of(addresses));
        PaxosClient.Builder<Request, Reply> settings =
                PaxosClient.builder(SqlCodec.REQUESTS, SqlCodec.RESULTS).servers(addresses);
        protection.configure(settings::tls, settings::insecure);
        try (PaxosClient<Request, Reply> client = settings.start();
                SqlShell shell = new SqlShell(
                        new Sessions(new RemoteEndpoint(client)),
                        csv ? SqlRowFormat.CSV : SqlRowFormat.TABLE,
                        spec.commandLine().getOut(),
                        spec.commandLine().getErr())) {
            if (statements != null) {
                byte[] script = String.join("\n;\n", statements).getBytes(StandardCharsets.UTF_8);
                shell.run("the command line", new ByteArrayInputStream(script));
            } else if (isTerminal) {
                return shell.interact(in) ? 0 : FAILED;
            } else {
                shell.run("standard input", in);
            }
            return 0;
        }
    }

    /** {@return the choice of the options, or else of the first of these environment variables that is set} */
    Protection protection(KeySource... variables) {
        if (tlsOptions.mixesKeyStoreAndPem()) {
            throw new CommandFailed(
                    USAGE, "TLS needs either --certificate, --key and --trust, or --key-store and --password-file");
        }
        return tlsOptions.over(Map.of(), variables);
    }

    /** Creates the command line. If the input is a terminal, the shell prompts, and continues after errors. */
    static CommandLine commandLine(String name, InputStream in, boolean isTerminal, PrintWriter out, PrintWriter err) {
        CommandLine line = new CommandLine(new SqlCommand(in, isTerminal)).setCommandName(name);
        CommandSpec export =
                requireNonNull(line.getSubcommands().get("export-backup")).getCommandSpec();
        export.options().stream().filter(OptionSpec::inherited).toList().forEach(export::remove); // It needs no TLS.
        // An annotation would clash with the option that this command inherits when Paxos lists it.
        line.getCommandSpec()
                .addOption(OptionSpec.builder("-h", "--help")
                        .usageHelp(true)
                        .scopeType(ScopeType.INHERIT)
                        .description("Show this help and exit.")
                        .build());
        return line.setOut(out)
                .setErr(err)
                .setExpandAtFiles(false)
                .setUsageHelpWidth(100)
                .setParameterExceptionHandler((failure, arguments) -> reportUsage(failure, failure.getCommandLine()))
                .setExecutionExceptionHandler((failure, command, parsed) -> {
                    out.flush();
                    return failure instanceof CommandFailed ? reportUsage(failure, command) : report(failure, err);
                });
    }

    private static int reportUsage(Exception failure, CommandLine command) {
        String name = command.getCommandSpec().qualifiedName();
        command.getErr().println("sql: " + failure.getMessage() + ". See '" + name + " --help'");
        return USAGE;
    }

    private static int report(Exception failure, PrintWriter err) throws Exception {
        if (failure instanceof PaxosException known) {
            err.println("sql: " + known.getMessage());
            boolean unavailable = known instanceof PaxosException.Unavailable || known.mayHaveBeenApplied();
            return known instanceof PaxosException.InvalidConfiguration ? USAGE : unavailable ? UNAVAILABLE : FAILED;
        } else if (failure instanceof SqlFailure || failure instanceof SqlException || failure instanceof IOException) {
            String cause = failure instanceof NoSuchFileException
                    ? "no such file: "
                    : failure instanceof AccessDeniedException ? "permission denied: " : "";
            err.println("sql: " + cause + failure.getMessage());
            return FAILED;
        }
        throw failure;
    }

    /**
     * Runs the command line and exits.
     *
     * @param name the name of the command in its help
     * @param arguments the command line, as described by {@code --help}
     */
    public static void run(String name, String[] arguments) {
        // Unlike System.out, this stream reports errors such as a full disk.
        PrintWriter out = new PrintWriter(new FileOutputStream(FileDescriptor.out), true, StandardCharsets.UTF_8);
        PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
        System.exit(commandLine(name, System.in, Boolean.getBoolean("sql.terminal"), out, err)
                .execute(arguments));
    }
}
