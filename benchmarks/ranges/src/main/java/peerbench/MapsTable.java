package peerbench;

import java.io.PrintStream;
import java.util.List;
import java.util.Map;

/** Prints two tables: the transfer results, and the ratios between their medians. */
final class MapsTable {
    private static final String ONE = "paxos-ranges";
    private static final String TWO = "paxos-ranges:ranges=2";
    private static final String DISK = "paxos-ranges:disk=true";

    private MapsTable() {}

    static void print(List<Map<String, String>> rows, PrintStream out) {
        BankTable.print(rows, out);
        MarkdownTable ratios = new MarkdownTable("ratio of the median transfers/s", "clients", "");
        for (String clients :
                rows.stream().map(row -> row.get("clients")).distinct().toList()) {
            for (String ours : List.of(ONE, ONE + "+add", TWO, TWO + "+add")) {
                ratio(rows, clients, ours, "etcd", ratios);
            }
            ratio(rows, clients, DISK, ONE, ratios);
            ratio(rows, clients, DISK + "+add", ONE + "+add", ratios);
        }
        ratios.print(out);
    }

    private static void ratio(
            List<Map<String, String>> rows, String clients, String one, String other, MarkdownTable table) {
        Rounds above = new Rounds(rows).where("clients", clients).where("variant", one);
        Rounds below = new Rounds(rows).where("clients", clients).where("variant", other);
        if (!above.rows().isEmpty() && !below.rows().isEmpty()) {
            double ratio = above.median("transfersps") / below.median("transfersps");
            table.add(one + " / " + other, clients, MarkdownTable.format("%.2f", ratio));
        }
    }
}
