package dev.multipaxos.tools;

import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.Tls;
import dev.multipaxos.util.AddressParts;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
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
        footer = {
            "",
            "Beyond loopback, a new cluster waits for 'paxos init'.",
            "",
            "Example: paxos sql serve /var/lib/sql --node 1 --members 1=db1:7001,2=db2:7001,3=db3:7001"
        })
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

    @Option(
            names = "--allow-ephemeral-storage",
            description = "Beyond loopback, accept a directory on tmpfs, ramfs or overlay.")
    private boolean allowEphemeralStorage;

    @ParentCommand
    private SqlCommand sql;

    @Spec
    private CommandSpec spec;

    /** Instantiated by picocli. */
    SqlServeCommand() {}

    @Override
    public Integer call() throws IOException {
        System.getProperties().putIfAbsent("kv.log", "INFO"); // logback.xml reads this, so set it before any logging.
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
        try (SqlDatabase database = builder(id, membership)
                .node(settings -> settings.transport(protection.transport(NettyOptions.defaults())))
                .node(settings -> settings.listener(listener).allowEphemeralStorage(allowEphemeralStorage))
                .start()) {
            Runtime.getRuntime().addShutdownHook(new Thread(database::close, "sql-shutdown"));
            // Only an operator ends the wait for a new cluster, so the import must not time out meanwhile.
            String reported = "";
            for (NodeStatus status = database.node().status();
                    status.node() == 0;
                    status = database.node().status()) {
                String reason = status.membership().joining();
                if (!reason.equals(reported) && !reason.isEmpty()) {
                    out.println(Output.visible("waiting: " + reason));
                    reported = reason;
                }
                failIfStopped(id, failures.poll(1, TimeUnit.SECONDS));
            }
            if (imported != null && database.importDatabase(imported)) {
                out.println("imported " + imported);
            }
            out.println("member " + id + " of " + String.join(",", members) + " is running; press Ctrl-C to stop it");
            failIfStopped(id, failures.take());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return 0;
    }

    /** Members with fixed ids cannot wait for {@code init}, so only loopback addresses get them. */
    private SqlDatabase.Builder builder(int id, Membership membership) {
        SqlDatabase.Builder builder = SqlDatabase.builder(directory);
        List<String> addresses =
                membership.members().stream().map(Member::address).toList();
        if (addresses.stream().allMatch(AddressParts::isLoopback)) {
            return builder.member(id, membership);
        }
        Member self = membership.members().stream()
                .filter(member -> member.id() == id)
                .findFirst()
                .orElseThrow(() -> new ParameterException(spec.commandLine(), "--members does not list --node " + id));
        return builder.cluster("sql", addresses, self.address());
    }

    private static void failIfStopped(int id, @Nullable Throwable cause) throws IOException {
        if (cause != null) {
            throw new IOException("member " + id + " has stopped: " + cause.getMessage(), cause);
        }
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
