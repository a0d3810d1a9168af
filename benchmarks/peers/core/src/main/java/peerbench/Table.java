package peerbench;

import static peerbench.MarkdownTable.Column.RUNS;
import static peerbench.MarkdownTable.Column.median;
import static peerbench.MarkdownTable.Column.spread;
import static peerbench.MarkdownTable.Column.text;
import static peerbench.MarkdownTable.Column.worst;
import static peerbench.MarkdownTable.format;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import peerbench.MarkdownTable.Column;

/** Prints medians over the rounds. */
final class Table {
    private static final Column STEP = text("step", "step");
    private static final Column SYSTEM = text("system", "variant");
    private static final Column VERSION = text("version", "version");
    private static final List<Column> LOADS = List.of(
            STEP,
            new Column("B", rounds -> payload(rounds.rows().get(0))),
            SYSTEM,
            VERSION,
            RUNS,
            spread("ops/s", "ops", "%.0f"),
            median("p50 us", "p50us", "%.0f"),
            median("p99 us", "p99us", "%.0f"),
            median("p99.9 us", "p999us", "%.0f"),
            median("replica CPU (cores)", "cpu", "%.2f"),
            median("CPU us/op", "cpuusop", "%.1f"),
            median("JIT % of CPU", Warmth.JIT_PERCENT, "%.1f"),
            median("allocated B/op", "allocbop", "%.0f"),
            median("client CPU", "clientcpu", "%.2f"),
            median("flushes/s", "flushps", "%.0f"),
            new Column("flushes/op", rounds -> format("%.4f", rounds.median("flushps") / rounds.median("ops"))),
            median("% of fsyncs on the loop", ThreadTimes.ON_LOOP, "%.0f"),
            median("MB/s", "mbps", "%.1f"),
            worst("RSS MiB, all replicas", "rssmb", "%.0f"),
            worst("errors", "errors", "%.0f"),
            new Column(
                    "foreign CPU (min-max cores)",
                    rounds -> format("%.2f-%.2f", rounds.min("othercpu"), rounds.max("othercpu"))));
    private static final List<Column> TIMES =
            List.of(STEP, SYSTEM, VERSION, RUNS, spread("ms, median", "ms", "%.0f"), new Column("more", Table::more));

    private static final List<Column> IDLE =
            List.of(STEP, SYSTEM, VERSION, RUNS, median("CPU of a replica, % of a core", Cluster.CORE_PERCENT, "%.1f"));

    private Table() {}

    static void print(List<Map<String, String>> rows, PrintStream out) {
        Map<String, Rounds> loads = new TreeMap<>();
        Map<String, Rounds> times = new TreeMap<>();
        Map<String, Rounds> idle = new TreeMap<>();
        for (Map<String, String> row : rows) {
            if (row.get("step").endsWith(Slices.SUFFIX)) {
                continue;
            }
            String key = row.get("step") + "|" + payload(row) + "|" + row.get("variant");
            Map<String, Rounds> table =
                    row.containsKey("ops") ? loads : row.get("step").equals(Idle.STEP) ? idle : times;
            table.computeIfAbsent(key, k -> new Rounds(new ArrayList<>()))
                    .rows()
                    .add(row);
        }
        MarkdownTable.of(LOADS, loads.values()).withDashes().print(out);
        MarkdownTable.of(TIMES, times.values()).print(out);
        MarkdownTable.of(IDLE, idle.values()).print(out);
        ControlTable.of(rows).print(out);
    }

    private static String payload(Map<String, String> row) {
        return row.getOrDefault("payload", "128");
    }

    private static String more(Rounds rounds) {
        return switch (rounds.text("step")) {
            case "recovery" ->
                format(
                        "%s commands, %.0f MB on disk, %.0f MB read, empty start %.0f ms",
                        rounds.text("count"),
                        rounds.median("databytes") / 1e6,
                        rounds.median("readbytes") / 1e6,
                        rounds.median("freshms"));
            case "warmup" ->
                format(
                        "%.0f s of CPU time, %.0f s of it for JIT compilation",
                        rounds.median("cpuseconds"), rounds.median("jitseconds"));
            case "failover" ->
                format("longest gap %.0f ms, empty start %.0f ms", rounds.median("gapms"), rounds.median("freshms"));
            default -> "";
        };
    }
}
