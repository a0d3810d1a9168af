package peerbench;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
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
        return median(sorted(figure));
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

    double mean(Figure figure) {
        return rows.stream().mapToDouble(figure).average().orElseThrow();
    }

    /** Compares a rate or a cost with that of another variant. See {@link Ratio#ofMeans}. */
    Ratio ratioOfMeans(Rounds other, Figure figure) {
        return Ratio.ofMeans(pairedWith(other, figure), other.pairedWith(this, figure));
    }

    /** Compares a time with that of another variant. See {@link Ratio#median}. */
    Ratio medianRatio(Rounds other, Figure figure) {
        return Ratio.median(pairedWith(other, figure), other.pairedWith(this, figure));
    }

    boolean sharesRoundWith(Rounds other) {
        return !Collections.disjoint(byRound().keySet(), other.byRound().keySet());
    }

    /** Returns the figures of the rounds that the other variant has too, in an order that is the same for both. */
    private double[] pairedWith(Rounds other, Figure figure) {
        Map<String, Map<String, String>> own = byRound();
        own.keySet().retainAll(other.byRound().keySet());
        return own.values().stream().mapToDouble(figure).toArray();
    }

    /** A file of results can hold several runs, so a round is identified together with its run. */
    private Map<String, Map<String, String>> byRound() {
        Map<String, Map<String, String>> rounds = new TreeMap<>();
        rows.forEach(row -> rounds.put(row.get("run") + "/" + row.get("round"), row));
        return rounds;
    }

    static double median(double[] sorted) {
        return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
    }
}
