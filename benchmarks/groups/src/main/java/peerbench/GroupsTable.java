package peerbench;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Prints a table for each benchmark step. The table shows each system's medians over the rounds, and compares them with
 * the medians of the baseline, {@code node}, which runs a single group.
 */
final class GroupsTable {
    static final String GAVE_UP = "gaveup";

    private static final Column SECONDS = spread("seconds", "seconds", 2);
    private static final Column DIRECTORY = median("directory MiB", "directorymib", 0);
    private static final List<Column> LOAD = List.of(
            spread("commands/s", "ops", 0),
            ratio("ops"),
            median("CPU us/command", "cpuus", 2),
            ratio("cpuus"),
            median("JIT compiler, % of CPU", "jitpercent", 0),
            median("p99 ms", "p99ms", 1),
            median("written bytes/command", "writtenbytes", 0),
            ratio("writtenbytes"),
            DIRECTORY,
            worst("new leaders", "newleaders", 0));
    private static final List<Column> REST = List.of(
            median("heap MiB", "heapmib", 1),
            ratio("heapmib"),
            median("threads", "threads", 0),
            median("resident MiB", "rssmib", 0),
            median("CPU, % of a core", "idlepercent", 2),
            ratio("idlepercent"),
            worst("groups awake", "awake", 0));
    private static final List<Part> PARTS = List.of(
            new Part("create", "until every new group has chosen", List.of(SECONDS, ratio("seconds"))),
            new Part("rest", "one idle process", REST),
            new Part("all", "load on all groups", LOAD),
            new Part("one", "the same load on one group", LOAD),
            new Part("restart", "until every group has chosen", List.of(SECONDS, ratio("seconds"), DIRECTORY)),
            new Part(
                    "kill",
                    "until the last group of the dead leader has chosen",
                    List.of(SECONDS, ratio("seconds"), median("groups it led", "groups", 0))),
            new Part(
                    "replace",
                    "retire(dead), and the check on the new host",
                    List.of(SECONDS, median("groups moved", "groups", 0), worst("commands in doubt", "doubtful", 0))));

    private record Part(String step, String title, List<Column> columns) {}

    private record Column(String title, Cell cell) {}

    private interface Cell {
        String of(List<Map<String, String>> rounds, List<Map<String, String>> node);
    }

    private GroupsTable() {}

    static void print(List<Map<String, String>> rows, PrintStream out) {
        for (Part part : PARTS) {
            Map<String, List<Map<String, String>>> systems = rows.stream()
                    .filter(row -> part.step().equals(row.get("step")) && !row.containsKey(GAVE_UP))
                    .collect(Collectors.groupingBy(row -> row.get("variant"), LinkedHashMap::new, Collectors.toList()));
            if (!systems.isEmpty()) {
                print(part, systems, out);
            }
        }
        for (Map<String, String> row : rows) {
            if (row.containsKey(GAVE_UP)) {
                out.printf(
                        "%n%s gave up in round %s at `%s`: %s%n",
                        row.get("variant"),
                        row.get("round"),
                        row.get("step"),
                        row.get(GAVE_UP).replace('_', ' '));
            }
        }
    }

    private static void print(Part part, Map<String, List<Map<String, String>>> systems, PrintStream out) {
        List<Column> columns = new ArrayList<>(part.columns());
        columns.add(worst("failed calls", "failed", 0));
        columns.add(worst("foreign CPU (cores)", "othercpu", 2));
        List<Map<String, String>> node = systems.getOrDefault("node", List.of(Map.of()));
        out.printf("%n`%s`: %s%n%n| system | runs |", part.step(), part.title());
        columns.forEach(column -> out.print(" " + column.title() + " |"));
        out.printf("%n|%s%n", "---|".repeat(columns.size() + 2));
        systems.forEach((system, rounds) -> {
            out.print("| " + system + " | " + rounds.size() + " |");
            columns.forEach(column -> out.print(" " + column.cell().of(rounds, node) + " |"));
            out.println();
        });
    }

    private static Column median(String title, String key, int digits) {
        return new Column(title, (rounds, node) -> format(Results.median(rounds, key), digits));
    }

    private static Column worst(String title, String key, int digits) {
        return new Column(title, (rounds, node) -> format(Results.max(rounds, key), digits));
    }

    private static Column spread(String title, String key, int digits) {
        return new Column(
                title + " (min-max)",
                (rounds, node) -> "%s (%s-%s)"
                        .formatted(
                                format(Results.median(rounds, key), digits),
                                format(Results.min(rounds, key), digits),
                                format(Results.max(rounds, key), digits)));
    }

    private static Column ratio(String key) {
        return new Column(
                "× node", (rounds, node) -> format(Results.median(rounds, key) / Results.median(node, key), 2));
    }

    private static String format(double value, int digits) {
        return Double.isFinite(value) ? String.format(Locale.ROOT, "%,." + digits + "f", value) : "–";
    }
}
