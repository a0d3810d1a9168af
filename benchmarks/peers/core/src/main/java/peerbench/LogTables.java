package peerbench;

import static peerbench.MarkdownTable.format;
import static peerbench.Rounds.key;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import peerbench.Rounds.Figure;
import peerbench.ThreadTimes.Job;

/** The published tables about one replicated log. */
final class LogTables {
    static final String REMOTE = "paxos";
    static final String EMBEDDED = "paxos@embedded";
    static final Figure RATE = key("ops");
    static final Figure P50 = key("p50us");

    private static final String LESS_INLINING = "paxos:inline=60@embedded";
    private static final String AERON = "aeron:sync=1";
    private static final String IDEAL = "ideal@embedded";
    private static final String INLINE = "ideal:log=inline@embedded";
    private static final String JGROUPS = "jgroups@embedded";
    private static final List<String> REMOTE_PEERS = List.of(AERON, "jraft", "etcd");
    private static final List<String> FAILOVER_PEERS = List.of("etcd:connect=any", "zookeeper:connect=any");
    private static final Map<String, String> NAMES = Map.of(
            "aeron", "Aeron Cluster",
            "jraft", "SOFAJRaft",
            "jgroups", "jgroups-raft",
            "zookeeper", "ZooKeeper",
            "etcd", "etcd");

    private final Published published;

    LogTables(Published published) {
        this.published = published;
    }

    /** Returns the CPU time of the replicas per operation, without that of the JIT compilers. */
    static double cpu(Map<String, String> row) {
        return key("cpuusop").applyAsDouble(row) - key(Job.JIT.key()).applyAsDouble(row);
    }

    private Rounds rounds(String variant, String step) throws IOException {
        String part = step.equals("failover") || step.equals("recovery")
                ? "failures"
                : variant.endsWith("@embedded") ? "embedded" : "remote";
        return published.rounds(part, variant, step);
    }

    List<String> summary() throws IOException {
        MarkdownTable table = new MarkdownTable("measurement", "Multipaxos", "best peer");
        Figure p50 = row -> P50.applyAsDouble(row) / 1e3;
        Figure start = row -> key("freshms").applyAsDouble(row) / 1e3;
        List<String> embedded = List.of(JGROUPS);
        best(table, "writes per second, from a remote client", "w512", RATE, "%,.0f", REMOTE, REMOTE_PEERS);
        best(table, "writes per second, in the leader's process", "w512", RATE, "%,.0f", EMBEDDED, embedded);
        best(table, "median latency of a write, from a remote client", "w1", p50, "%.2f ms", REMOTE, REMOTE_PEERS);
        best(table, "median latency of a write, in the leader's process", "w1", p50, "%.2f ms", EMBEDDED, embedded);
        best(table, "pause after the leader is killed", "failover", key("gapms"), "%,.0f ms", REMOTE, FAILOVER_PEERS);
        best(
                table,
                "start of a new cluster until its first write",
                "failover",
                start,
                "%.1f s",
                REMOTE,
                FAILOVER_PEERS);
        return table.lines();
    }

    /** Adds a row with the best of the peers, which has the highest rate or the shortest time. */
    private void best(
            MarkdownTable table,
            String title,
            String step,
            Figure figure,
            String pattern,
            String own,
            List<String> peers)
            throws IOException {
        String bestPeer = null;
        double best = 0;
        for (String peer : peers) {
            double median = rounds(peer, step).median(figure);
            if (bestPeer == null || (figure.equals(RATE) ? median > best : median < best)) {
                bestPeer = NAMES.get(Variant.parse(peer).peer());
                best = median;
            }
        }
        table.add(
                title,
                format(pattern, rounds(own, step).median(figure)),
                format(pattern, best) + " (" + bestPeer + ")");
    }

    List<String> warmUp() throws IOException {
        MarkdownTable table = new MarkdownTable(
                "system", "seconds until warm", "CPU seconds for JIT compilation", "of which C2", "writes/s when warm");
        for (String variant : List.of(REMOTE, "ideal", AERON, "jraft", EMBEDDED, LESS_INLINING, IDEAL, JGROUPS)) {
            Rounds rounds = rounds(variant, "warmup");
            table.add(
                    Variant.title(variant),
                    format("%.0f", rounds.median("ms") / 1e3),
                    format("%.0f", rounds.median("jitseconds")),
                    format("%.0f", rounds.median("c2seconds")),
                    format("%,.0f", rounds(variant, "w512").median(RATE)));
        }
        return table.lines();
    }

    List<String> ratios() throws IOException {
        MarkdownTable table = new MarkdownTable("measurement", "compared with", "ratio (quartiles)");
        compare(table, "writes/s, remote", "w512", RATE, REMOTE, "ideal", AERON, "jraft", "etcd");
        compare(table, "writes/s, embedded", "w512", RATE, EMBEDDED, IDEAL, JGROUPS);
        compare(table, "p50 of one write at a time, remote", "w1", P50, REMOTE, "ideal", AERON, "jraft", "etcd");
        compare(table, "p50 of one write at a time, embedded", "w1", P50, EMBEDDED, IDEAL, INLINE, JGROUPS);
        compare(table, "CPU for one write at a time, embedded", "w1", LogTables::cpu, EMBEDDED, IDEAL, INLINE, JGROUPS);
        compare(table, "linearizable reads/s, embedded", "r64", RATE, EMBEDDED, JGROUPS);
        compare(table, "lease reads/s, embedded", "r64", RATE, "paxos:lease=true@embedded", JGROUPS);
        return table.lines();
    }

    private void compare(MarkdownTable table, String title, String step, Figure figure, String own, String... others)
            throws IOException {
        for (String other : others) {
            table.add(
                    other.equals(others[0]) ? title : "",
                    Variant.title(other.replace("@embedded", "")),
                    rounds(own, step).ratioText(rounds(other, step), figure));
        }
    }

    List<String> writes() throws IOException {
        MarkdownTable table = new MarkdownTable(
                "system",
                "writes/s",
                "p50 / p99 ms",
                "CPU µs",
                "allocated B",
                "one at a time: p50 / p99 ms",
                "CPU µs",
                "allocated B",
                "fsyncs on the loop");
        for (String variant : List.of(REMOTE, "ideal", AERON, "jraft", "etcd", EMBEDDED, IDEAL, JGROUPS)) {
            Rounds busy = rounds(variant, "w512");
            Rounds single = rounds(variant, "w1");
            table.add(
                    Variant.title(variant),
                    format("%,.0f", busy.median(RATE)),
                    latency(busy),
                    format("%,.1f", busy.median(LogTables::cpu)),
                    format("%,.0f", busy.median("allocbop")),
                    latency(single),
                    format("%,.0f", single.median(LogTables::cpu)),
                    format("%,.0f", single.median("allocbop")),
                    variant.startsWith(REMOTE)
                            ? format("%.0f %%", single.median(ThreadTimes.ON_LOOP))
                            : MarkdownTable.MISSING);
        }
        return table.withDashes().lines();
    }

    private static String latency(Rounds rounds) {
        return format("%.2f / %.1f", rounds.median(P50) / 1e3, rounds.median("p99us") / 1e3);
    }

    List<String> failures() throws IOException {
        MarkdownTable table = new MarkdownTable(
                "system",
                "pause after `kill -9` of the leader, ms",
                "start of a new cluster until its first write, ms");
        List<String> variants = new ArrayList<>(List.of(REMOTE, "paxos:cds=true"));
        variants.addAll(FAILOVER_PEERS);
        for (String variant : variants) {
            Rounds rounds = rounds(variant, "failover");
            table.add(Variant.title(variant), range(rounds, "gapms"), range(rounds, "freshms"));
        }
        List<String> lines = new ArrayList<>(table.lines());
        Rounds restart = rounds(REMOTE, "recovery");
        lines.add("");
        lines.add(format(
                "After all members were killed with %,.0f commands in the log, the restart took %.1f s until the first write.",
                restart.median("count"), restart.median("ms") / 1e3));
        return lines;
    }

    private static String range(Rounds rounds, String key) {
        return format("%,.0f (%,.0f–%,.0f)", rounds.median(key), rounds.min(key), rounds.max(key));
    }

    List<String> profile() throws IOException {
        MarkdownTable table = new MarkdownTable("load", "system", "I/O", "journal", "apply", "GC", "kernel");
        for (String step : List.of("w512", "w1")) {
            for (String variant : List.of(EMBEDDED, IDEAL)) {
                Rounds rounds = rounds(variant, step);
                String title = step.equals("w1") ? "one write at a time" : "512 outstanding writes";
                List<String> cells =
                        new ArrayList<>(List.of(variant.equals(IDEAL) ? "" : title, Variant.title(variant)));
                for (Job job : List.of(Job.IO, Job.JOURNAL, Job.APPLY, Job.GC)) {
                    cells.add(format("%.1f", rounds.median(job.key())));
                }
                cells.add(format("%.1f", rounds.median(ThreadTimes.KERNEL)));
                table.add(cells.toArray());
            }
        }
        return table.lines();
    }
}
