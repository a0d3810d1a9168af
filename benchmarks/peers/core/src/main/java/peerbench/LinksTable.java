package peerbench;

import static peerbench.MarkdownTable.MISSING;
import static peerbench.MarkdownTable.format;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/** Formats the results of the {@link Links} measurement as two tables. A scenario that did not run is a dash. */
final class LinksTable {
    private static final String[] SHARES = {"share80", "share150", "share300"};

    private final List<Map<String, String>> rows;
    private final MarkdownTable systems = new MarkdownTable("measurement", "`paxos`", "`etcd`", "`jraft`");
    private final MarkdownTable variants = new MarkdownTable(
            "`paxos` at 80 ms", "share of the link", "bytes per byte", "elections", "busy cores", "p50 in round trips");

    private LinksTable(List<Map<String, String>> rows) {
        this.rows = rows;
    }

    static List<String> lines(List<Map<String, String>> rows) {
        LinksTable table = new LinksTable(rows);
        table.addSystems();
        table.addVariants();
        List<String> lines = new ArrayList<>(table.systems.lines());
        lines.add("");
        lines.addAll(table.variants.lines());
        return lines;
    }

    private void addSystems() {
        add("bytes sent per byte committed, per follower, at 80; 150; 300 ms", "%.2f", "amplification", SHARES);
        add("the same for catch-up, at 80 ms", "%.2f", "amplification", "catchup");
        String tcp = cell(Links.TCP, "%.2f", "share", SHARES);
        add("share of the link at 80; 150; 300 ms (plain TCP: " + tcp + ")", "%.2f", "share", SHARES);
        String[] latencies = {"latency30", "latency80", "latency150", "latency300"};
        add("p50 at 500 commands/s, in round trips of 30; 80; 150; 300 ms", "%.2f", "roundtrips", latencies);
        add("a burst of 1,000 commands, in round trips of 150 ms", "%.2f", "roundtrips", "burst150");
        add("elections on full links at 80; 150; 300 ms", "%.0f", "elections", SHARES);
        add("elections with commands of 1 MB", "%.0f", "elections", "large");
        add("pause when the leader's `apply` hangs, s", "%.1f", "seconds", "hungapply");
        add("pause when its disk hangs, s", "%.1f", "seconds", "hungdisk");
        add("pause when one connection to each follower hangs, s", "%.1f", "seconds", "hungconnection");
        add("pause when all its links hang, s", "%.1f", "seconds", "hunglinks");
        addDegradation("leader 10 × slower", "slow");
        addDegradation("leader 200 ms away", "far");
        String[] overloads = {"overload2", "overload10"};
        add("successes at 2 ×; 10 × the capacity, as a share of it", "%.2f", "goodput", overloads);
        add("p50 until the other commands fail, ms", "%,.0f", "failurems", overloads);
        add("recovery after the overload, s", "%.1f", "seconds", overloads);
        add("client of one follower; of a load balancer: first write, s", "%.1f", "seconds", "follower", "balancer");
        add("its p50, in round trips of 30 ms", "%.2f", "roundtrips", "follower", "balancer");
    }

    private void addDegradation(String fault, String step) {
        add(
                fault + ": throughput; p50, relative to before",
                system -> join(List.of(
                        figure(system, step, "%.2f", "throughputratio"),
                        figure(system, step, "%.2f", "latencyratio"))));
    }

    private void add(String title, String pattern, String key, String... steps) {
        add(title, system -> cell(system, pattern, key, steps));
    }

    private void add(String title, Function<String, String> cell) {
        systems.add(title, cell.apply("paxos"), cell.apply("etcd"), cell.apply("jraft"));
    }

    private void addVariants() {
        addVariant("one log", "paxos");
        addVariant("with TLS", "paxos:tls=true");
        addVariant("100 groups", "paxos:groups=100");
        addVariant("SQL", "paxos:sql=true");
        addVariant("ranges", "paxos:ranges=true");
    }

    private void addVariant(String title, String variant) {
        variants.add(
                title,
                cell(variant, "%.2f", "share", "share80"),
                cell(variant, "%.2f", "amplification", "share80"),
                cell(variant, "%.0f", "elections", "share80"),
                cell(variant, "%.1f", "machinecpu", "share80"),
                cell(variant, "%.2f", "roundtrips", "latency80"));
    }

    private String cell(String variant, String pattern, String key, String... steps) {
        List<String> figures = Stream.of(steps)
                .map(step -> figure(variant, step, pattern, key))
                .toList();
        return join(figures);
    }

    private static String join(List<String> figures) {
        return figures.stream().allMatch(MISSING::equals) ? MISSING : String.join("; ", figures);
    }

    private String figure(String variant, String step, String pattern, String key) {
        Rounds rounds = new Rounds(rows).where("variant", variant).where("step", step);
        if (rounds.rows().isEmpty()) {
            return MISSING;
        }
        if (rounds.rows().stream().anyMatch(row -> row.containsKey("failed"))) {
            return "failed";
        }
        double median = rounds.median(key);
        if (key.equals("seconds") && median >= rounds.median("limit")) {
            return format("over %.0f", median);
        }
        return Double.isFinite(median) ? format(pattern, median) : "none";
    }
}
