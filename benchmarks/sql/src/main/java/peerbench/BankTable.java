package peerbench;

import static peerbench.MarkdownTable.Column.RUNS;
import static peerbench.MarkdownTable.Column.median;
import static peerbench.MarkdownTable.Column.spread;
import static peerbench.MarkdownTable.Column.text;
import static peerbench.MarkdownTable.Column.worst;

import java.io.PrintStream;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import peerbench.MarkdownTable.Column;

/** Prints a table with the median result of each measurement, taken over all rounds of the benchmark. */
final class BankTable {

    private static final List<Column> COLUMNS = List.of(
            text("system", "variant"),
            text("version", "version"),
            text("clients", "clients"),
            RUNS,
            spread("transfers/s", "transfersps", "%.0f"),
            median("p50 us", "p50us", "%.0f"),
            median("p99 us", "p99us", "%.0f"),
            median("conflicts in 1,000 transfers", "conflictsper1000", "%.1f"),
            worst("declined", "declined", "%.0f"),
            median("CPU us/transfer", "cpuus", "%.0f"),
            median("JIT % of CPU", Warmth.JIT_PERCENT, "%.1f"),
            median("disk bytes/transfer", "diskbytes", "%.0f"),
            median("flushes/s", "flushps", "%.0f"),
            worst("foreign CPU (cores)", "othercpu", "%.2f"));

    private BankTable() {}

    static void print(List<Map<String, String>> rows, PrintStream out) {
        Collection<Rounds> measurements = Rounds.group(rows, "clients", "variant");
        MarkdownTable.of(COLUMNS, measurements).withDashes().print(out);
        List<String> cold = measurements.stream()
                .filter(rounds -> rounds.median(Warmth.JIT_PERCENT) >= Warmth.JIT_PERCENT_MAX)
                .map(rounds -> rounds.text("variant") + " (" + rounds.text("clients") + ")")
                .toList();
        if (!cold.isEmpty()) {
            out.println("\nNot warm, because JIT compilation took at least " + Warmth.JIT_PERCENT_MAX
                    + " % of the CPU time: " + String.join(", ", cold));
        }
    }
}
