package peerbench;

import static peerbench.LogTables.EMBEDDED;
import static peerbench.LogTables.JGROUPS;
import static peerbench.LogTables.REMOTE;
import static peerbench.LogTables.REMOTE_PEERS;
import static peerbench.MarkdownTable.format;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The headline figures, each beside the best peer of the same run. */
final class SummaryTable {
    private static final Map<String, String> NAMES = Map.of(
            "aeron", "Aeron Cluster",
            "jraft", "SOFAJRaft",
            "jgroups", "jgroups-raft",
            "microraft", "MicroRaft, without a network",
            "ratis", "Apache Ratis",
            "zookeeper", "ZooKeeper",
            "etcd", "etcd");

    /** Where a figure is in the results, and how it is printed after its division by {@code unit}. */
    private record Source(String part, String step, String key, double unit, String pattern) {}

    private final Published published;
    private final MarkdownTable table = new MarkdownTable("measurement", "Multipaxos", "best peer");

    private SummaryTable(Published published) {
        this.published = published;
    }

    static List<String> lines(Published published) throws IOException {
        SummaryTable summary = new SummaryTable(published);
        List<String> starters = List.of(JGROUPS, "etcd");
        summary.add(
                "median latency at five writes a second, in the first minute",
                new Source("minute", StartTables.LIGHT_LOAD, "p50us", 1e3, "%.1f ms"),
                List.of(JGROUPS));
        summary.add(
                "CPU of a member in that minute, as a share of a core",
                new Source("minute", StartTables.LIGHT_LOAD, Cluster.CORE_PERCENT, 1, "%.1f %%"),
                List.of(JGROUPS));
        summary.add(
                "restart of one member until it serves", new Source("start", "restart", "ms", 1e3, "%.2f s"), starters);
        summary.add(
                "start of a new cluster until its first write",
                new Source("start", "start", "ms", 1e3, "%.2f s"),
                starters);
        summary.add(
                "pause after the leader is killed",
                new Source("failures", "failover", "gapms", 1, "%,.0f ms"),
                StartTables.FAILOVER_PEERS);
        summary.add(
                "writes per second from a remote client, when warm",
                new Source("remote", "w512", "ops", 1, "%,.0f"),
                REMOTE_PEERS);
        summary.add(
                "median latency of a write in the leader's process, when warm",
                new Source("embedded", "w1", "p50us", 1e3, "%.2f ms"),
                List.of(JGROUPS, LogTables.MICRORAFT));
        return summary.table.lines();
    }

    /** Adds a row with the best of the peers, which has the highest rate or the lowest cost. */
    private void add(String title, Source source, List<String> peers) throws IOException {
        String best = peers.get(0);
        for (String peer : peers) {
            double difference = median(source, peer) - median(source, best);
            if (source.key.equals("ops") ? difference > 0 : difference < 0) {
                best = peer;
            }
        }
        String own = switch (source.part) {
            case "start", "minute" ->
                text(source, EMBEDDED) + ", or " + text(source, StartTables.AOT) + " with an AOT cache";
            case "embedded" -> text(source, EMBEDDED);
            default -> text(source, REMOTE);
        };
        table.add(
                title,
                own,
                text(source, best) + " (" + NAMES.get(Variant.parse(best).peer()) + ")");
    }

    private double median(Source source, String variant) throws IOException {
        return published.rounds(source.part, variant, source.step).median(source.key) / source.unit;
    }

    private String text(Source source, String variant) throws IOException {
        return format(source.pattern, median(source, variant));
    }
}
