package peerbench;

import static peerbench.LogTables.EMBEDDED;
import static peerbench.LogTables.JGROUPS;
import static peerbench.MarkdownTable.format;
import static peerbench.Rounds.key;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The published tables about new processes: their start, their first minute, and a failover. */
final class StartTables {
    static final String LIGHT_LOAD = "o5";

    static final String RATIS = "ratis@embedded";

    private static final String[] PEERS = {JGROUPS, LogTables.JRAFT, RATIS, "etcd"};

    private final Published published;

    StartTables(Published published) {
        this.published = published;
    }

    List<String> minute() throws IOException {
        MarkdownTable table = new MarkdownTable(
                "system", "p50, ms", "× `jgroups`", "p99, ms", "× `jgroups`", "CPU of a member, % of a core");
        Rounds peer = published.rounds("minute", JGROUPS, LIGHT_LOAD);
        for (String variant : List.of(EMBEDDED, LogTables.FIRST_TIER, JGROUPS, "etcd")) {
            Rounds rounds = published.rounds("minute", variant, LIGHT_LOAD);
            table.add(
                    LogTables.title(variant),
                    range(rounds, "p50us", 1e3, "%.2f"),
                    ratio(rounds, peer, "p50us"),
                    range(rounds, "p99us", 1e3, "%.1f"),
                    ratio(rounds, peer, "p99us"),
                    format("%.1f", rounds.median(Cluster.CORE_PERCENT)));
        }
        return table.lines();
    }

    List<String> start() throws IOException {
        MarkdownTable table = new MarkdownTable(
                "system", "restart of one member, s", "× `etcd`", "start of a new cluster, s", "× `etcd`");
        for (String variant : with(List.of(EMBEDDED, "paxos:cds=true@embedded", "paxos:aot=true@embedded"), PEERS)) {
            List<String> cells = new ArrayList<>(List.of(LogTables.title(variant)));
            for (String step : List.of("restart", "start")) {
                Rounds rounds = published.rounds("start", variant, step);
                cells.add(range(rounds, "ms", 1e3, "%.2f"));
                cells.add(ratio(rounds, published.rounds("start", "etcd", step), "ms"));
            }
            table.add(cells.toArray());
        }
        return table.lines();
    }

    List<String> failures() throws IOException {
        MarkdownTable table = new MarkdownTable("system", "pause after `kill -9` of the leader, ms");
        for (String variant : List.of(LogTables.REMOTE, JGROUPS, "jraft", "ratis", "etcd:connect=any")) {
            table.add(
                    Variant.title(variant),
                    range(published.rounds("failures", variant, "failover"), "gapms", 1, "%,.0f"));
        }
        Rounds restart = published.rounds("failures", LogTables.REMOTE, "recovery");
        return with(
                table.lines(),
                "",
                format(
                        "After all members were killed with %,.0f commands in the log, a new client's first write took"
                                + " %.1f s.",
                        restart.median("count"), restart.median("ms") / 1e3));
    }

    private static List<String> with(List<String> first, String... more) {
        List<String> all = new ArrayList<>(first);
        all.addAll(List.of(more));
        return all;
    }

    private static String ratio(Rounds rounds, Rounds peer, String key) {
        return rounds.equals(peer) ? "" : rounds.medianRatio(peer, key(key)).toString();
    }

    private static String range(Rounds rounds, String key, double unit, String pattern) {
        return format(
                pattern + " (" + pattern + "–" + pattern + ")",
                rounds.median(key) / unit,
                rounds.min(key) / unit,
                rounds.max(key) / unit);
    }
}
