package peerbench;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A table of results in Markdown. */
final class MarkdownTable {
    static final String MISSING = "–";
    private static final int HEADER_LINES = 2;

    private final List<String> lines = new ArrayList<>();

    /** A column whose cells each summarize the rounds of one measurement. A {@code pattern} formats one number. */
    record Column(String title, Function<Rounds, String> cell) {
        static final Column RUNS =
                new Column("runs", rounds -> "" + rounds.rows().size());

        static Column text(String title, String key) {
            return new Column(title, rounds -> rounds.text(key));
        }

        static Column median(String title, String key, String pattern) {
            return new Column(title, rounds -> format(pattern, rounds.median(key)));
        }

        static Column worst(String title, String key, String pattern) {
            return new Column(title, rounds -> format(pattern, rounds.max(key)));
        }

        static Column spread(String title, String key, String pattern) {
            String all = pattern + " (" + pattern + "-" + pattern + ")";
            return new Column(
                    title + " (min-max)", rounds -> format(all, rounds.median(key), rounds.min(key), rounds.max(key)));
        }
    }

    MarkdownTable(String... titles) {
        add((Object[]) titles);
        lines.add("|---".repeat(titles.length) + "|");
    }

    /** Returns a table with one row for each measurement. */
    static MarkdownTable of(List<Column> columns, Collection<Rounds> measurements) {
        MarkdownTable table =
                new MarkdownTable(columns.stream().map(Column::title).toArray(String[]::new));
        for (Rounds rounds : measurements) {
            table.add(
                    columns.stream().map(column -> column.cell().apply(rounds)).toArray());
        }
        return table;
    }

    @SuppressWarnings("AnnotateFormatMethod") // The FormatMethod annotation is not on the class path.
    static String format(String pattern, Object... values) {
        return String.format(Locale.ROOT, pattern, values);
    }

    void add(Object... cells) {
        lines.add(Stream.of(cells).map(String::valueOf).collect(Collectors.joining(" | ", "| ", " |")));
    }

    /** Replaces each figure that is not a finite number with a dash. */
    MarkdownTable withDashes() {
        lines.replaceAll(line -> line.replaceAll("NaN|Infinity", MISSING));
        return this;
    }

    List<String> lines() {
        return List.copyOf(lines);
    }

    /** Prints an empty line and the table, unless the table has no rows. */
    void print(PrintStream out) {
        if (lines.size() > HEADER_LINES) {
            out.println();
            lines.forEach(out::println);
        }
    }
}
