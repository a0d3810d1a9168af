package dev.multipaxos.tools;

import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code paxos sql serve}. */
@Command(
        name = "serve",
        sortOptions = false,
        description = "Runs one member until the process is stopped. By default, the cluster has only this member.",
        footer = {"", "Example: paxos sql serve /var/lib/sql --node 1 --members 1=db1:7001,2=db2:7001,3=db3:7001"})
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class SqlServeCommand implements Callable<Integer> {
    @Parameters(paramLabel = "DIRECTORY", description = "The member's data directory.")
    private Path directory;

    @Option(
            names = "--node",
            paramLabel = "N",
            description = "This member's id. Required if there are several members.")
    private @Nullable Integer node;

    @Option(
            names = "--members",
            split = ",",
            paramLabel = "N=HOST:PORT",
            defaultValue = "1=127.0.0.1:7001",
            description = "All initial members (default: ${DEFAULT-VALUE}).")
    private String[] members;

    @Option(
            names = "--import",
            paramLabel = "FILE",
            description = "A SQLite file to start from. It is ignored once the cluster has imported a file.")
    private @Nullable Path imported;

    @Option(
            names = "--client-names",
            paramLabel = "PATTERN",
            split = ",",
            description = "For TLS: patterns for the clients' DNS names or SPIFFE ids.")
    private String[] clientNames = {};

    @Option(
            names = "--operators",
            paramLabel = "NAME",
            split = ",",
            description = "For TLS: the clients that may also change the members and take backups.")
    private String[] operators = {};

    @ParentCommand
    private SqlCommand sql;

    @Spec
    private CommandSpec spec;

    /** Instantiated by picocli. */
    SqlServeCommand() {}

    @Override
    public Integer call() throws IOException {
        Membership membership = Membership.of(members);
        if (node == null && members.length != 1) {
            throw new ParameterException(spec.commandLine(), "specify this member's id with --node");
        }
        int id = node != null ? node : membership.members().get(0).id();
        Protection protection = protection();
        protection.check(membership.members().stream().map(Member::address).toList());
        PrintWriter out = spec.commandLine().getOut();
        BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
        NodeListener listener = new NodeListener() {
            @Override
            public void stopped(Throwable cause) {
                failures.add(cause);
            }
        };
        try (SqlDatabase database = SqlDatabase.builder(directory)
                .member(id, membership)
                .node(settings -> settings.transport(protection.transport(NettyOptions.defaults())))
                .node(settings -> settings.listener(listener))
                .start()) {
            Runtime.getRuntime().addShutdownHook(new Thread(database::close, "sql-shutdown"));
            if (imported != null && database.importDatabase(imported)) {
                out.println("imported " + imported);
            }
            out.println("member " + id + " of " + String.join(",", members) + " is running; press Ctrl-C to stop it");
            Throwable cause = failures.take();
            throw new IOException("member " + id + " has stopped: " + cause.getMessage(), cause);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return 0;
    }

    private Protection protection() {
        Protection chosen = sql.protection(KeySource.SECRET);
        Tls tls = chosen.tls();
        if (clientNames.length == 0 && operators.length == 0) {
            return chosen;
        } else if (tls == null) {
            throw new ParameterException(
                    spec.commandLine(),
                    "TLS needs either --certificate, --key and --trust, or --key-store and --password-file");
        }
        try {
            Tls withClients = clientNames.length == 0 ? tls : tls.withClients(stripped(clientNames));
            return new Protection(withClients.withOperators(stripped(operators)), false);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        }
    }

    private static String[] stripped(String[] names) {
        return Stream.of(names).map(String::strip).toArray(String[]::new);
    }
}
