package peerbench;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** The results of one workload (step) on one {@link Variant}, with one row for each round of the benchmark. */
record Rounds(List<Map<String, String>> rows) {
    /** A figure that is computed from one row. */
    interface Figure extends ToDoubleFunction<Map<String, String>> {}

    /** Groups rows by the values of the given keys, in the order of their first appearance. */
    static Collection<Rounds> group(List<Map<String, String>> rows, String... keys) {
        Map<List<String>, Rounds> groups = new LinkedHashMap<>();
        for (Map<String, String> row : rows) {
            List<String> values = Stream.of(keys).map(row::get).toList();
            groups.computeIfAbsent(values, k -> new Rounds(new ArrayList<>()))
                    .rows
                    .add(row);
        }
        return groups.values();
    }

    Rounds where(String key, String value) {
        return new Rounds(
                rows.stream().filter(row -> value.equals(row.get(key))).toList());
    }

    /** Returns a value that is the same in all rounds. */
    String text(String key) {
        return rows.get(0).get(key);
    }

    /** Returns the figure that is stored under a key; NaN for a row without that key. */
    static Figure key(String key) {
        return row -> Double.parseDouble(row.getOrDefault(key, "NaN"));
    }

    double[] sorted(Figure figure) {
        return rows.stream().mapToDouble(figure).sorted().toArray();
    }

    double median(Figure figure) {
        return quantile(sorted(figure), 0.5);
    }

    double median(String key) {
        return median(key(key));
    }

    double min(String key) {
        return sorted(key(key))[0];
    }

    double max(String key) {
        return sorted(key(key))[rows.size() - 1];
    }

    /** Formats the median of the ratios to another variant, and their quartiles if there are several rounds. */
    String ratioText(Rounds other, Figure figure) {
        double[] ratios = ratiosTo(other, figure);
        String median = MarkdownTable.format("**%.2f**", quantile(ratios, 0.5));
        return ratios.length == 1
                ? median
                : median + MarkdownTable.format(" (%.2f–%.2f)", quantile(ratios, 0.25), quantile(ratios, 0.75));
    }

    /** Divides the figure of each round by the other variant's figure in the same round, and sorts the ratios. */
    double[] ratiosTo(Rounds other, Figure figure) {
        return rows.stream()
                .flatMapToDouble(row -> other.rows.stream()
                        .filter(paired -> paired.get("round").equals(row.get("round")))
                        .mapToDouble(paired -> figure.applyAsDouble(row) / figure.applyAsDouble(paired)))
                .sorted()
                .toArray();
    }

    /** Returns a quantile of sorted values, interpolating between the two nearest values. */
    static double quantile(double[] sorted, double fraction) {
        double position = fraction * (sorted.length - 1);
        int below = (int) Math.floor(position);
        int above = (int) Math.ceil(position);
        return sorted[below] + (position - below) * (sorted[above] - sorted[below]);
    }
}
