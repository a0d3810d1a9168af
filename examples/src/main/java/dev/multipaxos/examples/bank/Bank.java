package dev.multipaxos.examples.bank;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.examples.kv.demo.DataDirectory;
import dev.multipaxos.examples.kv.demo.FreePorts;
import dev.multipaxos.examples.kv.demo.ServerProcess;
import dev.multipaxos.sql.SqlClient;
import dev.multipaxos.sql.SqlException;
import dev.multipaxos.sql.SqlRow;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Runs transfers on three members and kills the leader, to show that every member keeps the same total balance. */
@Command(
        name = "bank",
        description = "Moves money between 1,000 accounts in a replicated SQL database of three processes, kills"
                + " and restarts the leader, and compares the members' data.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
public final class Bank implements Callable<Integer> {
    private static final String TOTAL = "1000000";
    private static final int KILLED_AFTER = 5;
    private static final int STARTED_AFTER = 8;
    private static final int TIMEOUT_SECONDS = 120;

    @Option(
            names = "--seconds",
            defaultValue = "15",
            description = "How long the clients run, in seconds (default: ${DEFAULT-VALUE}).")
    private int seconds;

    @Option(
            names = "--clients",
            defaultValue = "16",
            description = "The number of clients (default: ${DEFAULT-VALUE}).")
    private int clients;

    @Option(names = "--dir", paramLabel = "DIR", description = "Where the members keep their data (default: target).")
    private @Nullable Path dir;

    @Option(
            names = "--stay",
            description = "Keep the members running until you press Enter, so that bin/bank sql can query them.")
    private boolean stay;

    @Spec
    private CommandSpec spec;

    private final List<ServerProcess> members = new ArrayList<>();

    private Bank() {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (seconds <= STARTED_AFTER || clients < 1 || clients > 1_000) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(),
                    "--seconds " + seconds + " must be more than " + STARTED_AFTER + ", and --clients " + clients
                            + " must be 1 to 1000");
        }
        PrintWriter out = spec.commandLine().getOut();
        Path directory = DataDirectory.make(dir, "bank-");
        List<String> addresses =
                FreePorts.find(3).stream().map(port -> "127.0.0.1:" + port).toList();
        for (int id = 1; id <= addresses.size(); id++) {
            List<String> program = new ArrayList<>(List.of(
                    BankMember.class.getName(),
                    String.valueOf(id),
                    directory.resolve("member-" + id).toString()));
            for (int other = 1; other <= addresses.size(); other++) {
                program.add(other + "=" + addresses.get(other - 1));
            }
            members.add(new ServerProcess(
                    List.of("-Xmx256m", "-XX:FreqInlineSize=60"),
                    program,
                    directory,
                    directory.resolve("member-" + id + ".log")));
        }
        // Also runs on Ctrl-C.
        Thread cleaner = new Thread(() -> members.forEach(ServerProcess::close), "bank-cleaner");
        Runtime.getRuntime().addShutdownHook(cleaner);
        members.forEach(ServerProcess::start);
        out.printf("Three members on %s; their data is in %s%n", String.join(", ", addresses), directory);
        awaitEqual(out, "the accounts are created");
        work(out, addresses);
        boolean equal = awaitEqual(out, "all members hold the same data");
        if (stay) {
            out.printf(
                    "The members keep running until you press Enter. Query them with: bin/bank sql"
                            + " --servers %s \"SELECT * FROM account LIMIT 3\"%n",
                    String.join(",", addresses));
            System.in.read();
        }
        members.forEach(ServerProcess::close);
        if (equal) {
            DataDirectory.delete(directory);
        }
        out.println(equal ? "OK" : "FAILED: see " + directory);
        return equal ? 0 : 1;
    }

    private void work(PrintWriter out, List<String> addresses) throws InterruptedException {
        ServerProcess killed = null;
        try (Tellers tellers = new Tellers(clients, addresses)) {
            long before = 0;
            for (int second = 1; second <= seconds; second++) {
                Thread.sleep(1_000);
                long now = tellers.paid.get();
                out.printf(Locale.ROOT, "%3d s  %,7d transfers  totals %s%n", second, now - before, totals());
                before = now;
                if (second == KILLED_AFTER) {
                    killed = leader();
                    killed.kill();
                    out.printf(Locale.ROOT, "       killed the leader, member %d%n", members.indexOf(killed) + 1);
                } else if (second == STARTED_AFTER && killed != null) {
                    killed.start();
                    out.printf(Locale.ROOT, "       restarted member %d%n", members.indexOf(killed) + 1);
                }
            }
            tellers.stop();
            out.printf(
                    Locale.ROOT,
                    "%,d transfers, %,d declined for insufficient funds, %,d failed%n",
                    tellers.paid.get(),
                    tellers.refused.get(),
                    tellers.failed.get());
        }
    }

    private ServerProcess leader() {
        return members.stream()
                .filter(member -> lastReport(member).endsWith(" leads"))
                .findFirst()
                .orElse(members.get(0));
    }

    /** {@return the total that each member last reported for its own replica} */
    private String totals() {
        return members.stream()
                .map(member -> member.isAlive() ? lastReport(member).replaceAll("total (\\d+).*", "$1") : "-")
                .collect(Collectors.joining(" "));
    }

    private static String lastReport(ServerProcess member) {
        List<String> lines = member.output()
                .lines()
                .filter(line -> line.startsWith("total "))
                .toList();
        return lines.isEmpty() ? "?" : lines.get(lines.size() - 1);
    }

    /** Waits until all replicas report the same data and their balances add up to the expected total. */
    private boolean awaitEqual(PrintWriter out, String what) throws InterruptedException {
        for (int i = 0; i < TIMEOUT_SECONDS; i++) {
            List<String> copies = members.stream()
                    .map(member -> lastReport(member).replaceAll(" (leads|follows)$", ""))
                    .distinct()
                    .toList();
            if (copies.size() == 1 && copies.get(0).startsWith("total " + TOTAL)) {
                out.println(what + ": " + copies.get(0));
                return true;
            }
            Thread.sleep(1_000);
        }
        members.forEach(member -> out.println("member " + (members.indexOf(member) + 1) + ": " + lastReport(member)));
        return false;
    }

    @Command(
            name = "sql",
            description = "Queries the members of a bank that was started with --stay.",
            mixinStandardHelpOptions = true)
    int sql(
            @Option(names = "--servers", required = true, split = ",", paramLabel = "HOST:PORT") String[] servers,
            @Parameters(paramLabel = "SELECT") String query) {
        try (SqlClient client = SqlClient.connect(servers)) {
            for (SqlRow row : client.query(Consistency.LINEARIZABLE, query)) {
                spec.commandLine().getOut().println(row);
            }
            return 0;
        } catch (SqlException | PaxosException e) {
            spec.commandLine().getErr().println("bank: " + e.getMessage());
            return 1;
        }
    }

    /**
     * Creates the command line.
     *
     * @param out the stream for results
     * @param err the stream for errors
     * @return the command line
     */
    static CommandLine commandLine(PrintWriter out, PrintWriter err) {
        return new CommandLine(new Bank()).setOut(out).setErr(err);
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
