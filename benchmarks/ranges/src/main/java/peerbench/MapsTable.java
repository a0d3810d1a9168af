package peerbench;

import static peerbench.Results.median;

import java.io.PrintStream;
import java.util.List;
import java.util.Locale;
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
        out.println("\n| ratio of medians | of | clients | |\n|---|---|---|---|");
        for (String clients :
                rates.stream().map(row -> row.get("clients")).distinct().toList()) {
            ratio(rates, clients, "transfersps", ONE, "etcd", out);
            for (String ours : List.of(ONE + "+add", TWO, TWO + "+add")) {
                ratio(rates, clients, "transfersps", ours, "etcd", out);
            }
            ratio(rates, clients, "transfersps", DISK, ONE, out);
            ratio(rates, clients, "transfersps", DISK + "+add", ONE + "+add", out);
            ratio(rates, clients, "transfersps", ONE, "galera", out);
            ratio(rates, clients, "transfersps", TWO, "ignite+optimistic", out);
            ratio(rates, clients, "transfersps", TWO, "ignite+pessimistic", out);
            for (String ours : List.of(ONE, TWO)) {
                ratio(rates, clients, "transfersps", ours + "+views", ours + "+noviews", out);
                ratio(rates, clients, "p50us", ours, ours + "+put", out);
            }
        }
        List<Map<String, String>> splits =
                rows.stream().filter(row -> row.containsKey("splitms")).toList();
        if (!splits.isEmpty()) {
            out.println("\n| split, round | range MB | took ms | failed calls | ms watched during, before"
                    + " | longest call during, ms | longest call before, ms |\n|---|---|---|---|---|---|---|");
        }
        for (Map<String, String> row : splits) {
            out.printf(
                    "| %s | %s | %s | %s | %s, %s | %s | %s |%n",
                    row.get("variant") + ", " + row.get("round"),
                    row.get("rangemb"),
                    row.get("splitms"),
                    row.get("failed"),
                    row.get("duringms"),
                    row.get("beforems"),
                    row.get("longestduringms"),
                    row.get("longestbeforems"));
        }
    }

    private static void ratio(
            List<Map<String, String>> rows, String clients, String key, String one, String other, PrintStream out) {
        List<Map<String, String>> above = of(rows, one, clients);
        List<Map<String, String>> below = of(rows, other, clients);
        if (!above.isEmpty() && !below.isEmpty()) {
            out.printf(
                    Locale.ROOT,
                    "| %s / %s | %s | %s | %.2f |%n",
                    one,
                    other,
                    key.equals("p50us") ? "p50" : "transfers/s",
                    clients,
                    median(above, key) / median(below, key));
        }
    }

    private static List<Map<String, String>> of(List<Map<String, String>> rows, String variant, String clients) {
        return rows.stream()
                .filter(row ->
                        row.get("variant").equals(variant) && row.get("clients").equals(clients))
                .toList();
    }
}
