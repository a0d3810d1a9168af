package peerbench;

import static peerbench.Rounds.key;

import java.io.PrintStream;
import java.util.List;
import java.util.Map;

/**
 * Compares each system with a baseline, round by round. Also compares each system's throughput under two workloads,
 * {@link Workload#HOT} and {@link Workload#SPREAD}.
 */
final class RatioTable {
    private final MarkdownTable output = new MarkdownTable("ratio", "of", "clients", "value (95 % interval)");

    private RatioTable() {}

    static void print(List<Map<String, String>> rows, String baseline, PrintStream out) {
        RatioTable table = new RatioTable();
        for (Rounds step : Rounds.group(rows, "clients")) {
            for (Rounds system : Rounds.group(step.rows(), "variant")) {
                String name = system.text("variant");
                String spread = name.replace(Workload.HOT.suffix, "");
                table.add(system, step.where("variant", baseline + name.substring(spread.length())));
                table.add(system, step.where("variant", spread));
            }
        }
        table.output.print(out);
    }

    private void add(Rounds above, Rounds below) {
        if (above.equals(below) || !above.sharesRoundWith(below)) {
            return;
        }
        boolean isAlone = above.text("clients").equals("1");
        output.add(
                above.text("variant") + " / " + below.text("variant"),
                isAlone ? "p50 latency" : "transfers/s",
                above.text("clients"),
                isAlone ? above.medianRatio(below, key("p50us")) : above.ratioOfMeans(below, key("transfersps")));
    }
}
