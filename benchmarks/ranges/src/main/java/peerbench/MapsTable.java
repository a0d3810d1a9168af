package peerbench;

import java.io.PrintStream;
import java.util.List;
import java.util.Map;

/** Prints three tables: the transfer results, the ratios between their medians, and the results of each range split. */
final class MapsTable {
    private static final String ONE = "paxos-ranges";
    private static final String TWO = "paxos-ranges:ranges=2";
    private static final String DISK = "paxos-ranges:disk=true";

    private MapsTable() {}

    static void print(List<Map<String, String>> rows, PrintStream out) {
        List<Map<String, String>> rates =
                rows.stream().filter(row -> row.containsKey("transfersps")).toList();
        BankTable.print(rates, out);
        MarkdownTable ratios = new MarkdownTable("ratio of medians", "of", "clients", "");
        for (String clients :
                rates.stream().map(row -> row.get("clients")).distinct().toList()) {
            ratio(rates, clients, "transfersps", ONE, "etcd", ratios);
            for (String ours : List.of(ONE + "+add", TWO, TWO + "+add")) {
                ratio(rates, clients, "transfersps", ours, "etcd", ratios);
            }
            ratio(rates, clients, "transfersps", DISK, ONE, ratios);
            ratio(rates, clients, "transfersps", DISK + "+add", ONE + "+add", ratios);
            ratio(rates, clients, "transfersps", ONE, "galera", ratios);
            ratio(rates, clients, "transfersps", TWO, "ignite+optimistic", ratios);
            ratio(rates, clients, "transfersps", TWO, "ignite+pessimistic", ratios);
            for (String ours : List.of(ONE, TWO)) {
                ratio(rates, clients, "transfersps", ours + "+views", ours + "+noviews", ratios);
                ratio(rates, clients, "p50us", ours, ours + "+put", ratios);
            }
        }
        ratios.print(out);
        MarkdownTable splits = new MarkdownTable(
                "split, round",
                "range MB",
                "took ms",
                "failed calls",
                "ms watched during, before",
                "longest call during, ms",
                "longest call before, ms");
        for (Map<String, String> row : rows) {
            if (row.containsKey("splitms")) {
                splits.add(
                        row.get("variant") + ", " + row.get("round"),
                        row.get("rangemb"),
                        row.get("splitms"),
                        row.get("failed"),
                        row.get("duringms") + ", " + row.get("beforems"),
                        row.get("longestduringms"),
                        row.get("longestbeforems"));
            }
        }
        splits.print(out);
    }

    private static void ratio(
            List<Map<String, String>> rows, String clients, String key, String one, String other, MarkdownTable table) {
        Rounds above = new Rounds(rows).where("clients", clients).where("variant", one);
        Rounds below = new Rounds(rows).where("clients", clients).where("variant", other);
        if (!above.rows().isEmpty() && !below.rows().isEmpty()) {
            String ratio = MarkdownTable.format("%.2f", above.median(key) / below.median(key));
            table.add(one + " / " + other, key.equals("p50us") ? "p50" : "transfers/s", clients, ratio);
        }
    }
}
