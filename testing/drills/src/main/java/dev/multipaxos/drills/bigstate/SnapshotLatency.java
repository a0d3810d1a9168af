package dev.multipaxos.drills.bigstate;

import dev.multipaxos.MembershipChange;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.examples.kv.demo.Replacement;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Measures write latency in three phases, starting with two members online and one offline. In the first phase, there
 * is no snapshot activity. In the second, both online members write a snapshot. In the third, one of these members
 * sends its snapshot to the member that was offline.
 */
@Command(
        name = "measure",
        description = "Measures the latency of writes while snapshots are written, and while one is sent.",
        sortOptions = false)
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class SnapshotLatency implements Callable<Integer> {
    private static final int COMMAND_BYTES = 128;
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final String TAKEN = "took a snapshot of slot";
    private static final String FETCHING = "fetches a snapshot of slot";
    private static final String INSTALLED = "restored a snapshot of slot";

    @Option(
            names = "--directory",
            required = true,
            paramLabel = "DIR",
            description = "The directory for the files. It must not exist yet.")
    private Path directory;

    @Option(
            names = "--state-mib",
            defaultValue = "2048",
            description = "The size of the state in MiB (default: ${DEFAULT-VALUE}).")
    private long stateMib;

    @Option(
            names = "--heap-mib",
            defaultValue = "256",
            description = "The heap size of each member in MiB (default: ${DEFAULT-VALUE}).")
    private int heapMib;

    @Option(
            names = "--transfer-mib-per-second",
            defaultValue = "64",
            description = "The rate limit of the snapshot transfer (default: ${DEFAULT-VALUE}).")
    private long transferMibPerSecond;

    @Option(names = "--rate", defaultValue = "500", description = "Writes per second (default: ${DEFAULT-VALUE}).")
    private int rate;

    @Option(
            names = "--seconds",
            defaultValue = "20",
            description = "How long to measure the baseline without snapshots (default: ${DEFAULT-VALUE}).")
    private int seconds;

    @Option(names = "--replace", description = "Replace the offline member with a new one instead of restarting it.")
    private boolean replace;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws IOException {
        Files.createDirectory(directory);
        PrintWriter out = spec.commandLine().getOut();
        try (BigCluster cluster = new BigCluster(directory.toAbsolutePath(), heapMib, stateMib, transferMibPerSecond)) {
            cluster.start();
            try (PaxosClient<Bytes, Long> client = cluster.client(1, 2)) {
                client.propose(Bytes.wrap(new byte[COMMAND_BYTES])).join();
                cluster.server(BigCluster.OFFLINE).kill();
                cluster.outgrowJournals(client);
                cluster.awaitNoSnapshot();
                measure(client, () -> false, seconds); // Warm up the JIT compilers.
                report(out, "baseline", measure(client, () -> false, seconds));

                int before = taken(cluster);
                cluster.growBySnapshot(client);
                report(
                        out,
                        "writing two snapshots",
                        measure(client, () -> taken(cluster) == before + 2, Integer.MAX_VALUE));
                cluster.awaitNoSnapshot();

                if (replace) {
                    replace(out, cluster, client);
                    return 0;
                }
                cluster.server(BigCluster.OFFLINE).start();
                report(
                        out,
                        "starting member 3",
                        measure(client, () -> hasLogged(cluster, FETCHING), Integer.MAX_VALUE));
                long begun = System.nanoTime();
                report(out, "fetching a snapshot", measure(client, () -> isInstalled(cluster), Integer.MAX_VALUE));
                out.printf(
                        Locale.ROOT,
                        "%d MiB were sent and installed in %.1f s%n",
                        stateMib,
                        (System.nanoTime() - begun) / 1e9);
            }
        }
        return 0;
    }

    private void replace(PrintWriter out, BigCluster cluster, PaxosClient<Bytes, Long> client) {
        Replacement replacement = new Replacement(BigCluster.OFFLINE, BigCluster.NEW, System.nanoTime());
        cluster.server(BigCluster.NEW).start();
        MembershipChange change = client.members().replace(BigCluster.OFFLINE, BigCluster.NEW);
        Histogram meanwhile = measure(
                client,
                () -> {
                    replacement.recordStage(change.progress().stage(), System.nanoTime());
                    return change.future().isDone();
                },
                Integer.MAX_VALUE);
        change.future().join();
        report(out, "replacing member 3", meanwhile);
        out.println("replaced " + replacement);
    }

    static boolean isInstalled(BigCluster cluster) {
        return hasLogged(cluster, INSTALLED);
    }

    private static boolean hasLogged(BigCluster cluster, String words) {
        return cluster.server(BigCluster.OFFLINE).output().contains(words);
    }

    /** Returns how many snapshots the online members have taken. */
    private static int taken(BigCluster cluster) {
        return cluster.present().stream()
                .mapToInt(server -> server.output().split(TAKEN, -1).length - 1)
                .sum();
    }

    /** Proposes at a constant rate, without waiting for responses, until the condition holds or the time is up. */
    private Histogram measure(PaxosClient<Bytes, Long> client, BooleanSupplier isOver, int secondsMax) {
        Histogram histogram = new ConcurrentHistogram(TimeUnit.MINUTES.toNanos(10), 3);
        List<CompletableFuture<Long>> open = new ArrayList<>();
        long interval = TimeUnit.SECONDS.toNanos(1) / rate;
        long due = System.nanoTime();
        long end = due + TimeUnit.SECONDS.toNanos(secondsMax);
        long checked = due;
        boolean over = false;
        while (!over) {
            long intended = due;
            LockSupport.parkNanos(intended - System.nanoTime());
            open.add(client.propose(Bytes.wrap(new byte[COMMAND_BYTES]))
                    .whenComplete((answer, thrown) -> histogram.recordValue(System.nanoTime() - intended)));
            due += interval;
            if (System.nanoTime() - checked > CHECK_NANOS) {
                checked = System.nanoTime();
                over = checked > end || isOver.getAsBoolean();
                open.removeIf(CompletableFuture::isDone);
            }
        }
        open.forEach(CompletableFuture::join);
        return histogram;
    }

    private static void report(PrintWriter out, String what, Histogram histogram) {
        out.printf(
                Locale.ROOT,
                "%-24s: %6d writes, p50 %.2f ms, p99 %.2f ms, p99.9 %.2f ms, max %.2f ms%n",
                what,
                histogram.getTotalCount(),
                histogram.getValueAtPercentile(50) / 1e6,
                histogram.getValueAtPercentile(99) / 1e6,
                histogram.getValueAtPercentile(99.9) / 1e6,
                histogram.getMaxValue() / 1e6);
        out.flush();
    }
}
