package peerbench;

import static peerbench.MarkdownTable.Column.RUNS;
import static peerbench.MarkdownTable.Column.median;
import static peerbench.MarkdownTable.Column.spread;
import static peerbench.MarkdownTable.Column.text;
import static peerbench.MarkdownTable.Column.worst;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import peerbench.MarkdownTable.Column;

/** Prints a table for each benchmark step. The table shows each system's medians over the rounds. */
final class GroupsTable {
    static final String GAVE_UP = "gaveup";

    private static final Column SECONDS = spread("seconds", "seconds", "%,.2f");
    private static final Column DIRECTORY = median("directory MiB", "directorymib", "%,.0f");

    private final Rounds all;
    private final PrintStream out;

    private GroupsTable(Rounds all, PrintStream out) {
        this.all = all;
        this.out = out;
    }

    static void print(List<Map<String, String>> rows, PrintStream out) {
        new GroupsTable(
                        new Rounds(rows.stream()
                                .filter(row -> !row.containsKey(GAVE_UP))
                                .toList()),
                        out)
                .printSteps();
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

    private void printSteps() {
        Column[] load = {
            spread("commands/s", "ops", "%,.0f"),
            median("CPU us/command", "cpuus", "%,.2f"),
            median("commands/slot", "commandsperslot", "%,.1f"),
            median("CPU us/slot", "cpuusslot", "%,.0f"),
            median("seconds until warm", "warmupseconds", "%,.0f"),
            median("JIT compiler, % of CPU", Warmth.JIT_PERCENT, "%,.0f"),
            median("p99 ms", "p99ms", "%,.1f"),
            median("written bytes/command", "writtenbytes", "%,.0f"),
            DIRECTORY,
            worst("new leaders", "newleaders", "%,.0f")
        };
        printStep("create", "until every new group has chosen", SECONDS);
        printStep(
                "rest",
                "one idle process",
                median("heap MiB", "heapmib", "%,.1f"),
                median("threads", "threads", "%,.0f"),
                median("resident MiB", "rssmib", "%,.0f"),
                median("CPU, % of a core", "idlepercent", "%,.2f"),
                worst("groups awake", "awake", "%,.0f"));
        printStep("all", "load on all groups", load);
        printStep("one", "the same load on one group", load);
        printStep("restart", "until every group has chosen", SECONDS, DIRECTORY);
        printStep(
                "kill",
                "until the last group of the dead leader has chosen",
                SECONDS,
                median("groups it led", "groups", "%,.0f"));
        printStep(
                "replace",
                "retire(dead), and the check on the new host",
                SECONDS,
                median("groups moved", "groups", "%,.0f"),
                worst("commands in doubt", "doubtful", "%,.0f"));
    }

    private void printStep(String step, String title, Column... figures) {
        Collection<Rounds> systems = Rounds.group(all.where("step", step).rows(), "variant");
        if (!systems.isEmpty()) {
            List<Column> columns = new ArrayList<>(List.of(text("system", "variant"), RUNS));
            columns.addAll(List.of(figures));
            columns.add(worst("failed calls", "failed", "%,.0f"));
            columns.add(worst("foreign CPU (cores)", "othercpu", "%,.2f"));
            out.printf("%n`%s`: %s%n", step, title);
            MarkdownTable.of(columns, systems).withDashes().print(out);
        }
    }
}
