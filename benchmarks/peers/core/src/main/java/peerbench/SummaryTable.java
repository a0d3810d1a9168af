package peerbench;

import static peerbench.LogTables.EMBEDDED;
import static peerbench.LogTables.JGROUPS;
import static peerbench.LogTables.JRAFT;
import static peerbench.LogTables.REMOTE;
import static peerbench.MarkdownTable.MISSING;
import static peerbench.MarkdownTable.format;
import static peerbench.StartTables.RATIS;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The headline figures, with a column for each system that a user would otherwise choose. */
final class SummaryTable {
    private static final List<String> IN_PROCESS = List.of(EMBEDDED, RATIS, JRAFT, JGROUPS, "etcd");
    private static final List<String> FIRST_MINUTE = List.of(EMBEDDED, MISSING, MISSING, JGROUPS, "etcd");
    private static final List<String> WARM = List.of(EMBEDDED, MISSING, JRAFT, JGROUPS, MISSING);
    private static final List<String> CLIENTS = List.of(REMOTE, "ratis", "jraft", MISSING, "etcd");

    private interface Cell {
        String of(String variant) throws IOException;
    }

    private final MarkdownTable table =
            new MarkdownTable("measurement", "Multipaxos", "Ratis", "SOFAJRaft", "jgroups-raft", "etcd");

    private SummaryTable() {}

    static List<String> lines(Published published) throws IOException {
        SummaryTable summary = new SummaryTable();
        summary.add(
                "median latency of a write in the first minute",
                FIRST_MINUTE,
                variant -> latency(published.rounds("minute", variant, StartTables.LIGHT_LOAD)));
        summary.add(
                "CPU of a member in the first minute, as a share of a core",
                FIRST_MINUTE,
                variant -> format(
                        "%.1f %%",
                        published
                                .rounds("minute", variant, StartTables.LIGHT_LOAD)
                                .median(Cluster.CORE_PERCENT)));
        summary.add(
                "restart of one member until it serves",
                IN_PROCESS,
                variant -> seconds(published.rounds("start", variant, "restart"), "ms"));
        summary.add(
                "start of a new cluster until its first write",
                IN_PROCESS,
                variant -> seconds(published.rounds("start", variant, "start"), "ms"));
        summary.add(
                "pause after the leader is killed",
                List.of(REMOTE, "ratis", "jraft", JGROUPS, "etcd:connect=any"),
                variant -> seconds(published.rounds("failures", variant, "failover"), "gapms"));
        summary.add(
                "writes per second in the leader's process", WARM, variant -> rate(published.warm(variant, "w512")));
        summary.add(
                "the same with commands of 64 KiB", WARM, variant -> rate(published.warm(variant, LogTables.LARGE)));
        summary.add(
                "writes per second from 16 remote clients",
                CLIENTS,
                variant -> rate(published.warm(variant, LogTables.MANY_CLIENTS)));
        summary.add(
                "median latency of one write in the leader's process",
                WARM,
                variant -> latency(published.warm(variant, "w1")));
        summary.add("the same from a remote client", CLIENTS, variant -> latency(published.warm(variant, "w1")));
        return summary.table.lines();
    }

    private void add(String title, List<String> variants, Cell cell) throws IOException {
        List<String> cells = new ArrayList<>(List.of(title));
        for (String variant : variants) {
            cells.add(variant.equals(MISSING) ? MISSING : cell.of(variant));
        }
        table.add(cells.toArray());
    }

    private static String seconds(Rounds rounds, String key) {
        return format("%.2f s", rounds.median(key) / 1e3);
    }

    private static String latency(Rounds rounds) {
        return format("%.2f ms", rounds.median("p50us") / 1e3);
    }

    private static String rate(Rounds rounds) {
        return format("%,.0f", rounds.median("ops"));
    }
}
