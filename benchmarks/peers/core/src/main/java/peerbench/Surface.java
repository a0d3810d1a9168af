package peerbench;

import static peerbench.MarkdownTable.format;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The table of a {@link Sweep}'s results for one variant: commands per second, with a row for each command size and a
 * column for each number of outstanding requests. More outstanding requests should never reduce throughput. A cell is
 * highlighted if its throughput is more than 10% below that of a cell to its left, or if there were elections or
 * errors.
 */
final class Surface {
    private static final double LOSS = 0.1;
    private static final Comparator<String> FEW_FIRST =
            Comparator.comparingInt(open -> open.equals(Sweep.LIMIT) ? Integer.MAX_VALUE : Integer.parseInt(open));

    private final String variant;
    private final Map<Integer, Map<String, Rounds>> cells =
            new TreeMap<>(); // Keyed by size, then by outstanding requests.

    Surface(String variant) {
        this.variant = variant;
    }

    void add(Map<String, String> row) {
        cells.computeIfAbsent(Integer.parseInt(row.get("payload")), size -> new TreeMap<>(FEW_FIRST))
                .computeIfAbsent(row.get("open"), open -> new Rounds(new ArrayList<>()))
                .rows()
                .add(row);
    }

    void print(PrintStream out) {
        List<String> columns = cells.values().stream()
                .flatMap(line -> line.keySet().stream())
                .distinct()
                .sorted(FEW_FIRST)
                .toList();
        String[] titles = Stream.concat(Stream.of("B"), columns.stream()).toArray(String[]::new);
        for (int i = 1; i < titles.length - 1; i++) {
            titles[i] += " open";
        }
        MarkdownTable table = new MarkdownTable(titles);
        cells.forEach((size, line) -> {
            List<String> row = new ArrayList<>(List.of(format("%,d", size)));
            double best = 0;
            for (String open : columns) {
                Rounds rounds = line.get(open);
                row.add(rounds == null ? MarkdownTable.MISSING : cell(open, rounds, best));
                best = rounds == null ? best : Math.max(best, rounds.median("ops"));
            }
            table.add(row.toArray());
        });
        out.printf("%n%s: commands per second%n", variant);
        table.print(out);
    }

    private static String cell(String open, Rounds rounds, double best) {
        double ops = rounds.median("ops");
        List<String> remarks = new ArrayList<>();
        if (open.equals(Sweep.LIMIT)) {
            remarks.add(format("%,.0f open", rounds.median("outstanding")));
        }
        if (ops < best * (1 - LOSS)) {
            remarks.add(format("**%.0f %% less**", 100 * (1 - ops / best)));
        }
        for (String trouble : List.of("elections", "errors")) {
            if (rounds.max(trouble) > 0) {
                remarks.add(format("**%.0f %s**", rounds.max(trouble), trouble));
            }
        }
        return format("%,.0f", ops) + (remarks.isEmpty() ? "" : " (" + String.join(", ", remarks) + ")");
    }
}
