package peerbench;

import static peerbench.Results.max;
import static peerbench.Results.median;
import static peerbench.Results.min;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Prints a table with the median result of each measurement, taken over all rounds of the benchmark. */
final class BankTable {
    private static final int WARM_JIT_PERCENT = 5;

    private BankTable() {}

    @SuppressWarnings("OrphanedFormatString") // The percent sign is part of a column title.
    static void print(List<Map<String, String>> rows, PrintStream out) {
        Map<String, List<Map<String, String>>> measurements = new LinkedHashMap<>();
        for (Map<String, String> row : rows) {
            measurements
                    .computeIfAbsent(row.get("clients") + "|" + row.get("variant"), k -> new ArrayList<>())
                    .add(row);
        }
        out.println();
        out.println("| system | version | clients | runs | transfers/s (min-max) | p50 us | p99 us"
                + " | conflicts in 1,000 transfers | declined | CPU us/transfer | JIT % of CPU"
                + " | disk bytes/transfer | flushes/s | foreign CPU (cores) |");
        out.println("|---|---|---|---|---|---|---|---|---|---|---|---|---|---|");
        for (List<Map<String, String>> rounds : measurements.values()) {
            Map<String, String> any = rounds.get(0);
            String line = String.format(
                    Locale.ROOT,
                    "| %s | %s | %s | %d | %.0f (%.0f-%.0f) | %.0f | %.0f | %.1f | %.0f | %.0f | %.1f | %.0f | %.0f | %.2f |",
                    any.get("variant"),
                    any.get("version"),
                    any.get("clients"),
                    rounds.size(),
                    median(rounds, "transfersps"),
                    min(rounds, "transfersps"),
                    max(rounds, "transfersps"),
                    median(rounds, "p50us"),
                    median(rounds, "p99us"),
                    median(rounds, "conflictsper1000"),
                    max(rounds, "declined"),
                    median(rounds, "cpuus"),
                    median(rounds, "jitpercent"),
                    median(rounds, "diskbytes"),
                    median(rounds, "flushps"),
                    max(rounds, "othercpu"));
            out.println(line.replace("NaN", "–"));
        }
        List<String> cold = measurements.values().stream()
                .filter(rounds -> median(rounds, "jitpercent") >= WARM_JIT_PERCENT)
                .map(rounds ->
                        rounds.get(0).get("variant") + " (" + rounds.get(0).get("clients") + ")")
                .toList();
        if (!cold.isEmpty()) {
            out.println("\nNot warm, because JIT compilation took at least " + WARM_JIT_PERCENT + " % of the CPU time: "
                    + String.join(", ", cold));
        }
    }
}
