package peerbench;

import static peerbench.MarkdownTable.format;
import static peerbench.Rounds.quantile;

import java.io.PrintStream;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Compares each system with PostgreSQL. Also compares each system's throughput under two workloads, {@link
 * Workload#HOT} and {@link Workload#SPREAD}. A ratio is computed from two measurements of the same round, and the table
 * shows the median and the quartiles over the rounds.
 */
final class RatioTable {
    private static final String BASELINE = "postgresql";

    private final List<Map<String, String>> rows;
    private final MarkdownTable output = new MarkdownTable("ratio", "of", "clients", "pairs", "median (quartiles)");

    private RatioTable(List<Map<String, String>> rows) {
        this.rows = rows;
    }

    static void print(List<Map<String, String>> rows, PrintStream out) {
        RatioTable table = new RatioTable(rows);
        for (String clients : table.distinct("clients")) {
            table.addRatiosToBaseline(Workload.SPREAD, clients);
            table.addRatiosToBaseline(Workload.HOT, clients);
            table.addHotRowRatios(clients);
        }
        table.output.print(out);
    }

    private void addRatiosToBaseline(Workload workload, String clients) {
        for (String system : systems()) {
            if (system.equals(BASELINE)) {
                continue;
            }
            String key = clients.equals("1") ? "p50us" : "transfersps";
            add(system + workload.suffix, BASELINE + workload.suffix, clients, key);
        }
    }

    private void addHotRowRatios(String clients) {
        for (String system : systems()) {
            add(system + Workload.HOT.suffix, system, clients, "transfersps");
        }
    }

    private void add(String above, String below, String clients, String key) {
        Map<String, Double> divisors = byRound(below, clients, key);
        double[] ratios = byRound(above, clients, key).entrySet().stream()
                .filter(round -> divisors.containsKey(round.getKey()))
                .mapToDouble(round -> round.getValue() / divisors.get(round.getKey()))
                .toArray();
        if (ratios.length == 0) {
            return;
        }
        Arrays.sort(ratios);
        output.add(
                above + " / " + below,
                key.equals("p50us") ? "p50 latency" : "transfers/s",
                clients,
                ratios.length,
                format("%.2f (%.2f-%.2f)", quantile(ratios, 0.5), quantile(ratios, 0.25), quantile(ratios, 0.75)));
    }

    /**
     * Returns the value of the column {@code key} in each round. A results file can hold several runs of the benchmark,
     * so the keys of the returned map identify both the run and the round.
     */
    private Map<String, Double> byRound(String variant, String clients, String key) {
        Map<String, Double> values = new HashMap<>();
        for (Map<String, String> row : rows) {
            if (row.get("variant").equals(variant) && row.get("clients").equals(clients)) {
                values.put(row.get("run") + "/" + row.get("round"), Double.parseDouble(row.get(key)));
            }
        }
        return values;
    }

    private List<String> systems() {
        return distinct("variant").stream()
                .map(variant -> variant.replace(Workload.HOT.suffix, ""))
                .distinct()
                .toList();
    }

    private List<String> distinct(String key) {
        return rows.stream().map(row -> row.get(key)).distinct().toList();
    }
}
