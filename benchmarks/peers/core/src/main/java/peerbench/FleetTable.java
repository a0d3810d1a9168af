package peerbench;

import static java.util.stream.Collectors.joining;
import static peerbench.MarkdownTable.MISSING;
import static peerbench.MarkdownTable.format;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/** Formats the results of the {@link Fleet} measurement, with a column for each variant and a figure for each size. */
final class FleetTable {
    private final Rounds all;
    private final List<String> variants;
    private final MarkdownTable table;

    private FleetTable(List<Map<String, String>> rows) {
        all = new Rounds(rows);
        variants = values(all, "variant");
        Stream<String> titles = variants.stream().map(Variant::title);
        table = new MarkdownTable(
                Stream.concat(Stream.of("measurement"), titles).toArray(String[]::new));
    }

    static List<String> lines(List<Map<String, String>> rows) {
        FleetTable fleet = new FleetTable(rows);
        fleet.addClients();
        fleet.addIdle();
        return fleet.table.lines();
    }

    private void addClients() {
        String step = Fleet.CLIENTS;
        add(step, "clients that connected and wrote, of " + sizes(step), "%,.0f", "served");
        add(step, "members' CPU per client, ms per second", "%.2f", "cpums");
        add(step, "members' memory per client, KiB", "%.1f", "memorykib");
        add(step, "pause after `kill -9` of the leader, ms", "%,.0f", "pausems");
        addCells(step, "until 99 % of the clients have a result again, ms", "recoveredms", FleetTable::range);
        add(step, "the same, from each client's next write, ms", "%,.0f", "waitedms");
        add(step, "elections", "%.0f", "elections");
        addCells(
                step,
                "failed calls, in all rounds together",
                "failed",
                values -> format("%,.0f", DoubleStream.of(values).sum()));
        add(step, "connections opened in the failover, per client", "%.1f", "accepted");
        add(step, "members' CPU for the failover, ms per client", "%.2f", "failovercpums");
    }

    private void addIdle() {
        String step = Fleet.IDLE;
        add(step, "idle connections that the leader admits, of " + sizes(step), "%,.0f", "open");
        add(step, "the leader's memory per idle connection, KiB", "%.1f", "memorykib");
        addCells(step, "a new client can still write", "served", served -> served[0] == 1 ? "yes" : "no");
    }

    private static List<String> values(Rounds rounds, String key) {
        return rounds.rows().stream().map(row -> row.get(key)).distinct().toList();
    }

    private String sizes(String step) {
        return values(all.where("step", step), "clients").stream()
                .map(size -> format("%,d", Integer.parseInt(size)))
                .collect(joining("; "));
    }

    private void add(String step, String title, String pattern, String key) {
        addCells(step, title, key, sorted -> text(pattern, median(sorted)));
    }

    /** Returns the upper median, because a time that never ended cannot be interpolated. */
    private static double median(double[] sorted) {
        return sorted[sorted.length / 2];
    }

    private static String range(double[] sorted) {
        String range = " (" + text("%,.0f", sorted[0]) + "–" + text("%,.0f", sorted[sorted.length - 1]) + ")";
        return text("%,.0f", median(sorted)) + (sorted.length == 1 ? "" : range);
    }

    private static String text(String pattern, double value) {
        return Double.isFinite(value) ? format(pattern, value) : "never";
    }

    /** Adds a row. The function gets the sorted figures of all rounds. */
    private void addCells(String step, String title, String key, Function<double[], String> text) {
        Rounds ofStep = all.where("step", step);
        if (ofStep.rows().isEmpty()) {
            return;
        }
        Stream<String> cells = variants.stream()
                .map(variant -> values(ofStep, "clients").stream()
                        .map(size -> figure(ofStep.where("variant", variant).where("clients", size), key, text))
                        .collect(joining("; ")));
        table.add(Stream.concat(Stream.of(title), cells).toArray());
    }

    private static String figure(Rounds rounds, String key, Function<double[], String> text) {
        if (rounds.rows().isEmpty()) {
            return MISSING;
        }
        if (rounds.rows().stream().anyMatch(row -> !row.containsKey(key))) {
            return "failed";
        }
        return text.apply(rounds.sorted(Rounds.key(key)));
    }
}
