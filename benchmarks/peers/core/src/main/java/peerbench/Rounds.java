package peerbench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** The results of one workload (step) on one {@link Variant}, with one row for each round of the benchmark. */
record Rounds(List<Map<String, String>> rows) {
    /** A figure that is computed from one row. */
    interface Figure extends ToDoubleFunction<Map<String, String>> {}

    /** Reads the rows. Fails if there are none, so that a failed measurement cannot go unnoticed. */
    static Rounds read(Path file, String variant, String step) throws IOException {
        Results results = new Results();
        results.read(file);
        List<Map<String, String>> rows = results.rows.stream()
                .filter(row ->
                        row.get("variant").equals(variant) && row.get("step").equals(step))
                .toList();
        if (rows.isEmpty()) {
            throw new IOException(file + " has no result of " + variant + " for the step " + step);
        }
        return new Rounds(rows);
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
