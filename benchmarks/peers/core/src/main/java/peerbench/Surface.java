package peerbench;

import static peerbench.Results.max;
import static peerbench.Results.median;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * The table of a {@link Sweep}'s results for one variant: commands per second, with a row for each command size and a
 * column for each number of outstanding requests. More outstanding requests should never reduce throughput. A cell is
 * highlighted if its throughput is more than 10% below that of a cell to its left, or if there were elections or
 * errors.
 */
final class Surface {
    private static final double LOSS = 0.1;
    private static final Comparator<String> FEW_FIRST =
            Comparator.comparingInt(open -> open.equals(Sweep.LIMIT) ? Integer.MAX_VALUE : Integer.parseInt(open));

    private final String variant;
    private final Map<Integer, Map<String, List<Map<String, String>>>> cells =
            new TreeMap<>(); // Keyed by size, then by outstanding requests.

    Surface(String variant) {
        this.variant = variant;
    }

    void add(Map<String, String> row) {
        cells.computeIfAbsent(Integer.parseInt(row.get("payload")), size -> new TreeMap<>(FEW_FIRST))
                .computeIfAbsent(row.get("open"), open -> new ArrayList<>())
                .add(row);
    }

    void print(PrintStream out) {
        List<String> columns = cells.values().stream()
                .flatMap(line -> line.keySet().stream())
                .distinct()
                .sorted(FEW_FIRST)
                .toList();
        out.printf("%n%s: commands per second%n%n", variant);
        out.println("| B | " + String.join(" open | ", columns) + " |");
        out.println("|---|" + "---|".repeat(columns.size()));
        cells.forEach((size, line) -> {
            out.printf(Locale.ROOT, "| %,d |", size);
            double best = 0;
            for (String open : columns) {
                List<Map<String, String>> rounds = line.get(open);
                out.print(rounds == null ? " – |" : " " + cell(open, rounds, best) + " |");
                best = rounds == null ? best : Math.max(best, median(rounds, "ops"));
            }
            out.println();
        });
    }

    private static String cell(String open, List<Map<String, String>> rounds, double best) {
        double ops = median(rounds, "ops");
        List<String> remarks = new ArrayList<>();
        if (open.equals(Sweep.LIMIT)) {
            remarks.add(String.format(Locale.ROOT, "%,.0f open", median(rounds, "outstanding")));
        }
        if (ops < best * (1 - LOSS)) {
            remarks.add(String.format(Locale.ROOT, "**%.0f %% less**", 100 * (1 - ops / best)));
        }
        for (String trouble : List.of("elections", "errors")) {
            if (max(rounds, trouble) > 0) {
                remarks.add(String.format(Locale.ROOT, "**%.0f %s**", max(rounds, trouble), trouble));
            }
        }
        return String.format(Locale.ROOT, "%,.0f", ops)
                + (remarks.isEmpty() ? "" : " (" + String.join(", ", remarks) + ")");
    }
}
