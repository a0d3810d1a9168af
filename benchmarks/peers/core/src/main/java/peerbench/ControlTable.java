package peerbench;

import static peerbench.Rounds.key;

import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;

/**
 * Divides the {@link Slices} and the warm-up of the first variant by those of each other one in the same run. If a
 * variant has the option {@link #CONTROL}, the table also says which differences are beyond that variant's.
 */
final class ControlTable {
    /** Marks a second cluster of the first variant. It changes nothing else. */
    static final String CONTROL = "control=true";

    private final MarkdownTable table = new MarkdownTable(
            "step", "figure", "system", "compared with", "ratio (95 % interval)", "beyond the control");

    private ControlTable() {}

    static MarkdownTable of(List<Map<String, String>> rows) {
        ControlTable ratios = new ControlTable();
        // The slices have a random order, but the rows that precede them have the order of the command line.
        List<String> variants =
                rows.stream().map(row -> row.get("variant")).distinct().toList();
        for (Rounds step : Rounds.group(rows, "step")) {
            List<Rounds> systems = variants.stream()
                    .map(variant -> step.where("variant", variant))
                    .filter(system -> !system.rows().isEmpty())
                    .toList();
            if (step.text("step").endsWith(Slices.SUFFIX)) {
                ratios.add(systems, "ops/s", (own, other) -> own.ratioOfMeans(other, key("ops")));
                ratios.add(systems, "p50", (own, other) -> own.medianRatio(other, key("p50us")));
                ratios.add(systems, "CPU per op", (own, other) -> own.ratioOfMeans(other, key("cpuusop")));
            } else if (step.text("step").equals("warmup")) {
                ratios.add(systems, "CPU until warm", (own, other) -> own.medianRatio(other, key("cpuseconds")));
                ratios.add(systems, "of which JIT", (own, other) -> own.medianRatio(other, key("jitseconds")));
            }
        }
        return ratios.table;
    }

    private void add(List<Rounds> systems, String figure, BiFunction<Rounds, Rounds, Ratio> divide) {
        Rounds own = systems.get(0);
        List<Rounds> others =
                systems.stream().skip(1).filter(own::sharesRoundWith).toList();
        Rounds control = others.stream()
                .filter(system -> system.text("variant").contains(CONTROL))
                .findFirst()
                .orElse(null);
        for (Rounds other : others) {
            Ratio ratio = divide.apply(own, other);
            table.add(
                    own.text("step"),
                    figure,
                    Variant.title(own.text("variant")),
                    Variant.title(other.text("variant")),
                    ratio,
                    control == null || control.equals(other) || Double.isNaN(ratio.low())
                            ? MarkdownTable.MISSING
                            : ratio.isBeyond(divide.apply(own, control)) ? "yes" : "no");
        }
    }
}
