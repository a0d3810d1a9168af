package peerbench;

import static peerbench.MarkdownTable.MISSING;
import static peerbench.MarkdownTable.format;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Formats the results of the {@link Links} measurement, with a column for each variant. */
final class LinksTable {
    private static final String[] SHARES = {"share80", "share150", "share300"};

    private final List<Map<String, String>> rows;
    private final List<String> variants;
    private final MarkdownTable table;

    private LinksTable(List<Map<String, String>> rows) {
        this.rows = rows;
        variants = rows.stream()
                .map(row -> row.get("variant"))
                .distinct()
                .filter(name -> !name.equals(Links.TCP))
                .toList();
        table = new MarkdownTable(
                Stream.concat(Stream.of("measurement"), variants.stream().map(Variant::title))
                        .toArray(String[]::new));
    }

    static List<String> lines(List<Map<String, String>> rows) {
        LinksTable links = new LinksTable(rows);
        links.addRows();
        return links.table.lines();
    }

    private void addRows() {
        String tcp = cell(Links.TCP, "%.2f", "share", measured(SHARES));
        add("share of the link at # ms (plain TCP: " + tcp + ")", "%.2f", "share", SHARES);
        add("bytes sent per byte committed, per follower, at # ms", "%.2f", "amplification", SHARES);
        add("the same for catch-up, at 80 ms", "%.2f", "amplification", "catchup");
        String[] latencies = {"latency30", "latency80", "latency150", "latency300"};
        add("p50 at 500 commands/s, in round trips of # ms", "%.2f", "roundtrips", latencies);
        add("a burst of 1,000 commands, in round trips of # ms", "%.2f", "roundtrips", "burst150");
        add("elections on full links at # ms", "%.0f", "elections", SHARES);
        add("elections with commands of 1 MB", "%.0f", "elections", "large");
        add("pause when the leader's `apply` hangs, s", "%.1f", "seconds", "hungapply");
        add("pause when its disk hangs, s", "%.1f", "seconds", "hungdisk");
        add("pause when one connection to each follower hangs, s", "%.1f", "seconds", "hungconnection");
        add("pause when all its links hang, s", "%.1f", "seconds", "hunglinks");
        add("leader 10 × slower: throughput, relative to before", "%.2f", "throughputratio", "slow");
        add("leader 10 × slower: p50, relative to before", "%.2f", "latencyratio", "slow");
        add("leader 200 ms away: throughput, relative to before", "%.2f", "throughputratio", "far");
        add("leader 200 ms away: p50, relative to before", "%.2f", "latencyratio", "far");
        String[] overloads = {"overload2", "overload10"};
        add("successes at # × the capacity, as a share of it", "%.2f", "goodput", overloads);
        add("p50 until the other commands fail, ms", "%,.0f", "failurems", overloads);
        add("recovery after the overload, s", "%.1f", "seconds", overloads);
        add("client of one follower: first write, s", "%.1f", "seconds", "follower");
        add("client of one follower: p50, in round trips of 30 ms", "%.2f", "roundtrips", "follower");
        add("client of a load balancer: first write, s", "%.1f", "seconds", "balancer");
        add("client of a load balancer: p50, in round trips of 30 ms", "%.2f", "roundtrips", "balancer");
    }

    private List<String> measured(String... steps) {
        return Stream.of(steps)
                .filter(step -> rows.stream()
                        .anyMatch(row -> step.equals(row.get("step")) && variants.contains(row.get("variant"))))
                .toList();
    }

    /** Adds a row for those of the scenarios that have run. In the title, {@code #} stands for their numbers. */
    private void add(String title, String pattern, String key, String... scenarios) {
        List<String> steps = measured(scenarios);
        if (!steps.isEmpty()) {
            String numbers = String.join("; ", steps).replaceAll("[a-z]", "");
            Stream<String> cells = variants.stream().map(variant -> cell(variant, pattern, key, steps));
            table.add(
                    Stream.concat(Stream.of(title.replace("#", numbers)), cells).toArray());
        }
    }

    private String cell(String variant, String pattern, String key, List<String> steps) {
        return join(
                steps.stream().map(step -> figure(variant, step, pattern, key)).toList());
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
