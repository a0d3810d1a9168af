package dev.multipaxos.examples.kv.demo;

import dev.multipaxos.MembershipChange;
import dev.multipaxos.MembershipChange.Stage;
import dev.multipaxos.examples.kv.CommandFailed;
import dev.multipaxos.examples.kv.Kv;
import dev.multipaxos.examples.kv.KvAnswer;
import dev.multipaxos.examples.kv.KvCodec;
import dev.multipaxos.examples.kv.KvCommand;
import dev.multipaxos.live.LivePage;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Runs three servers under load, kills and replaces the leader, and checks that no write was lost or applied twice. */
@Command(
        name = "demo",
        description = "Runs three servers on this machine, writes text to them, kills the leader halfway through,"
                + " replaces it with a new server, and checks that every acknowledged write was applied"
                + " exactly once on all three.",
        sortOptions = false)
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
public final class Demo implements Callable<Integer> {
    private static final long TIMEOUT_NANOS = Duration.ofMinutes(2).toNanos();
    private static final Duration WRITE_DEADLINE = Duration.ofSeconds(30);
    private static final long POLL_MILLIS = 20;
    /**
     * The maximum number of writes in addition to {@code --writes}. Extra writes may be needed because the clients keep
     * writing until the new server has replaced the killed server.
     */
    private static final int MORE_WRITES_MAX = 5_000_000;

    @Option(
            names = "--writes",
            defaultValue = "60000",
            description = "The minimum number of writes. Writing continues until the killed server is replaced"
                    + " (default: ${DEFAULT-VALUE}).")
    private int writes;

    @Option(names = "--clients", defaultValue = "4", description = "The number of clients (default: ${DEFAULT-VALUE}).")
    private int clients;

    @Option(
            names = "--outstanding",
            defaultValue = "128",
            description = "The number of outstanding writes per client (default: ${DEFAULT-VALUE}).")
    private int outstanding;

    @Option(
            names = "--file",
            paramLabel = "PATH",
            description = "The text to load, a file or a directory (default: this repository's documents and sources).")
    private @Nullable Path text;

    @Option(names = "--dir", paramLabel = "DIR", description = "Where the servers keep their data (default: target).")
    private @Nullable Path dir;

    @Option(names = "--keep", description = "Keep the data and the logs of the servers.")
    private boolean keep;

    @Option(
            names = "--stay",
            description = "Keep the servers running afterwards, with a few writes per second, so that you can"
                    + " watch their live page.")
    private boolean stay;

    @Spec
    private CommandSpec spec;

    /** The leaders before and after the kill, and the longest gap between acknowledgements. */
    private record Failover(int before, int after, long gapMillis) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        checkOptions();
        PrintWriter out = spec.commandLine().getOut();
        Path source = text != null ? text.toAbsolutePath() : DataDirectory.home();
        if (!Files.exists(source)) {
            throw new CommandFailed(Kv.USAGE, "--file " + source + " does not exist");
        }
        TextWorkload workload = read(source);
        Path directory = DataDirectory.make(dir, "kv-demo-");

        DemoCluster cluster = new DemoCluster(directory);
        Thread cleaner = new Thread(cluster::close, "kv-demo-cleaner"); // Also runs on Ctrl-C.
        Runtime.getRuntime().addShutdownHook(cleaner);
        boolean verified = false;
        try (cluster;
                LivePage page = LivePage.ofMembers("0", cluster.pages());
                Survey survey = new Survey(cluster.addresses(), cluster::isRunning)) {
            out.printf(
                    Locale.ROOT,
                    "Three servers on %s; their data is in %s%n",
                    String.join(", ", cluster.founders()),
                    directory);
            out.println("Watch them in a browser: " + page.address());
            cluster.start();
            verified = run(out, workload, cluster, survey);
            if (stay) {
                out.println("The servers keep running, with five writes per second, until you press Enter: "
                        + page.address());
                SlowWrites.untilEnter(cluster.addresses().values());
            }
        } finally {
            if (verified && !keep) {
                DataDirectory.delete(directory);
            } else {
                out.println("The data and the logs of the servers are kept in " + directory);
            }
        }
        return verified ? Kv.OK : Kv.FAILED;
    }

    private void checkOptions() {
        List<String> problems = new ArrayList<>();
        if (writes < 1 || writes > 50_000_000) {
            problems.add("--writes " + writes + " must be 1 to 50000000");
        }
        if (clients < 1 || clients > 64) {
            problems.add("--clients " + clients + " must be 1 to 64");
        }
        if (outstanding < 1 || outstanding > 1_024) {
            problems.add("--outstanding " + outstanding + " must be 1 to 1024");
        }
        if (!problems.isEmpty()) {
            throw new CommandFailed(Kv.USAGE, String.join("; ", problems));
        }
    }

    private TextWorkload read(Path source) {
        try {
            return TextWorkload.of(source, writes + MORE_WRITES_MAX);
        } catch (IOException e) {
            throw new CommandFailed(Kv.USAGE, "the text cannot be read: " + e.getMessage());
        }
    }

    private boolean run(PrintWriter out, TextWorkload workload, DemoCluster cluster, Survey survey)
            throws InterruptedException {
        int first = await("the servers elected a leader", cluster, () -> leader(survey));
        out.printf(
                Locale.ROOT,
                "Server %d leads. %d clients send at least %,d writes, cycling through %,d files with %,d lines%n",
                first,
                clients,
                writes,
                workload.files(),
                workload.lines());
        Progress progress = new Progress(out, Boolean.getBoolean("kv.terminal"), writes);
        Ledger ledger = new Ledger(workload.size());
        Meter meter = new Meter();
        long begun = System.nanoTime();
        Failover failover;
        Replacement replacement;
        long replacementGapMillis;
        TextWorkload written;
        try (Load load = new Load(cluster.founders(), workload, ledger, meter, clients, outstanding, WRITE_DEADLINE)) {
            showUntil(progress, ledger, load, writes / 2);
            failover = failOver(progress, ledger, load, meter, cluster, survey);
            meter.watchForGap();
            replacement = replace(failover.before(), progress, ledger, cluster);
            replacementGapMillis = meter.gapNanos() / 1_000_000;
            showUntil(progress, ledger, load, writes);
            load.stop();
            showUntil(progress, ledger, load, Integer.MAX_VALUE);
            written = workload.withSize(load.begun());
        }
        double seconds = (System.nanoTime() - begun) / 1e9;
        progress.printMessage("All writes have completed; waiting until all three servers have executed them");
        List<String> problems = new ArrayList<>();
        List<KvAnswer.ServerStatus> statuses = verify(written, ledger, cluster, survey, problems);

        out.printf(Locale.ROOT, "%nReport%n");
        line(out, "writes", "%,d acknowledged, %,d of unknown outcome", ledger.acknowledged(), ledger.unknown());
        line(out, "duration", "%.1f s, %,.0f writes/s", seconds, ledger.acknowledged() / seconds);
        line(
                out,
                "latency",
                "p50 %.1f ms, p99 %.1f ms, longest %.0f ms",
                meter.latencyMillis(50),
                meter.latencyMillis(99),
                meter.latencyMillis(100));
        line(out, "gap", "%d ms without a response when the leader was killed", failover.gapMillis());
        line(out, "leader", "server %d before the kill, server %d after it", failover.before(), failover.after());
        line(out, "replaced", "%s", replacement);
        line(out, "", "at most %d ms without a response during the replacement", replacementGapMillis);
        for (KvAnswer.ServerStatus status : statuses) {
            line(
                    out,
                    "server " + status.member().node(),
                    "revision %,d, %,d keys, content %016x",
                    status.revision(),
                    status.keys(),
                    status.contentHash());
        }
        line(
                out,
                "verified",
                "%s",
                problems.isEmpty() ? "every acknowledged write is on all three, none twice" : "NO, see below");
        problems.forEach(problem -> out.println("  - " + problem));
        return problems.isEmpty();
    }

    private static void line(PrintWriter out, String name, String format, Object... values) {
        out.printf(
                Locale.ROOT,
                "  %-10s " + format + "%n",
                Stream.concat(Stream.of(name), Stream.of(values)).toArray());
    }

    private static Failover failOver(
            Progress progress, Ledger ledger, Load load, Meter meter, DemoCluster cluster, Survey survey)
            throws InterruptedException {
        int before = await("a leader was found to kill", cluster, () -> leader(survey));
        int acknowledged = ledger.acknowledged();
        meter.watchForGap();
        cluster.kill(before);
        progress.printMessage(String.format(
                Locale.ROOT, "Killed server %d, the leader, with SIGKILL after %,d writes", before, acknowledged));
        int after = await(
                "the remaining servers elected a leader",
                null,
                () -> leader(survey).filter(now -> now != before));
        progress.printMessage("Server " + after + " leads");
        showUntil(progress, ledger, load, ledger.acknowledged() + 1);
        return new Failover(before, after, meter.gapNanos() / 1_000_000);
    }

    /** Replaces the dead server while the clients write, as an operator would after permanently losing a machine. */
    private static Replacement replace(int dead, Progress progress, Ledger ledger, DemoCluster cluster)
            throws InterruptedException {
        try (PaxosClient<KvCommand, KvAnswer> client = PaxosClient.builder(KvCodec.commands(), KvCodec.answers())
                .servers(cluster.founders().toArray(String[]::new))
                .start()) {
            int added = cluster.startNew();
            Replacement replacement = new Replacement(dead, added, System.nanoTime());
            progress.printMessage("Started server " + added + " with an empty directory, to replace server " + dead);
            MembershipChange change = client.members()
                    .withDeadline(Duration.ofNanos(TIMEOUT_NANOS))
                    .replace(dead, added);
            while (!change.future().isDone()) {
                replacement.recordStage(change.progress().stage(), System.nanoTime());
                progress.show(ledger.acknowledged());
                requireRunning(cluster, "server " + dead + " was replaced");
                Thread.sleep(POLL_MILLIS);
            }
            change.future().join();
            replacement.recordStage(Stage.SETTLED, System.nanoTime());
            progress.printMessage("Replaced " + replacement);
            return replacement;
        } catch (CompletionException e) {
            throw new CommandFailed(
                    Kv.FAILED, "server " + dead + " was not replaced: " + e.getCause() + "; see the servers' logs");
        }
    }

    private static void showUntil(Progress progress, Ledger ledger, Load load, int acknowledged)
            throws InterruptedException {
        while (!load.isDone() && ledger.acknowledged() < acknowledged) {
            progress.show(ledger.acknowledged());
            Thread.sleep(POLL_MILLIS);
        }
    }

    private static List<KvAnswer.ServerStatus> verify(
            Workload workload, Ledger ledger, DemoCluster cluster, Survey survey, List<String> problems)
            throws InterruptedException {
        List<KvAnswer.ServerStatus> statuses =
                await("all three servers reached the same revision", cluster, () -> agreed(survey));
        for (KvAnswer.ServerStatus status : statuses) {
            int node = status.member().node();
            Survey.Content content =
                    await("server " + node + " returned its content", cluster, () -> survey.content(node));
            Verification outcome = Verification.of(workload, ledger, content.items());
            outcome.problems().forEach(problem -> problems.add("server " + node + ": " + problem));
            if (outcome.applied() != content.status().revision()) {
                problems.add("server " + node + ": " + outcome.applied() + " writes are visible, but "
                        + content.status().revision() + " were executed");
            }
            if (content.status().contentHash() != statuses.get(0).contentHash()) {
                problems.add("the content of server " + node + " differs from that of server "
                        + statuses.get(0).member().node());
            }
        }
        return statuses;
    }

    private static Optional<List<KvAnswer.ServerStatus>> agreed(Survey survey) {
        List<KvAnswer.ServerStatus> statuses = survey.statuses();
        boolean same = statuses.stream()
                        .mapToLong(KvAnswer.ServerStatus::revision)
                        .distinct()
                        .count()
                == 1;
        return same && statuses.size() == DemoCluster.SERVERS ? Optional.of(statuses) : Optional.empty();
    }

    private static Optional<Integer> leader(Survey survey) {
        OptionalInt leader = survey.leader();
        return leader.isPresent() ? Optional.of(leader.getAsInt()) : Optional.empty();
    }

    /** Polls until there is a result. Fails after two minutes, or if a server of the cluster exits unexpectedly. */
    private static <T> T await(String what, @Nullable DemoCluster cluster, Supplier<Optional<T>> question)
            throws InterruptedException {
        long begun = System.nanoTime();
        while (true) {
            Optional<T> answer = question.get();
            if (answer.isPresent()) {
                return answer.get();
            }
            if (cluster != null) {
                requireRunning(cluster, what);
            }
            if (System.nanoTime() - begun > TIMEOUT_NANOS) {
                throw new CommandFailed(
                        Kv.FAILED, "timed out after two minutes, before " + what + "; see the servers' logs");
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    private static void requireRunning(DemoCluster cluster, String what) {
        int ended = cluster.ended();
        if (ended != 0) {
            throw new CommandFailed(
                    Kv.FAILED, "server " + ended + " exited unexpectedly before " + what + "; see its log");
        }
    }
}
