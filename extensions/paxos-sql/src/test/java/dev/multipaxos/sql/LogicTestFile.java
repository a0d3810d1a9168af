package dev.multipaxos.sql;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A sqllogictest file. Each record has a statement or query and the result on which several database engines agree.
 *
 * @param records the records that apply to SQLite, in file order
 */
record LogicTestFile(List<Record> records) {

    /**
     * One record.
     *
     * @param sql the statement or query
     * @param isQuery whether rows are compared
     * @param fails whether the statement must fail
     * @param types the type of each result column: T, I or R
     * @param sort {@code nosort}, {@code rowsort} or {@code valuesort}
     * @param expected the expected values, or the count and the hash of those values
     */
    record Record(String sql, boolean isQuery, boolean fails, String types, String sort, List<String> expected) {}

    private static final Record HALT = new Record("", false, false, "", "", List.of());

    static LogicTestFile read(Path file) throws IOException {
        List<Record> records = new ArrayList<>();
        List<String> lines = new ArrayList<>();
        for (String line : Files.readString(file).lines().toList()) {
            if (!line.isBlank()) {
                if (!line.startsWith("#")) {
                    lines.add(line);
                }
                continue;
            }
            Record record = record(lines);
            lines.clear();
            if (HALT.equals(record)) {
                return new LogicTestFile(records);
            } else if (record != null) {
                records.add(record);
            }
        }
        Record last = record(lines);
        if (last != null && !last.equals(HALT)) {
            records.add(last);
        }
        return new LogicTestFile(records);
    }

    private static @Nullable Record record(List<String> lines) {
        while (!lines.isEmpty()) {
            String[] head = lines.remove(0).toLowerCase(Locale.ROOT).split("\\s+", -1);
            switch (head[0]) {
                case "skipif" -> {
                    if (head[1].equals("sqlite")) {
                        return null;
                    }
                }
                case "onlyif" -> {
                    if (!head[1].equals("sqlite")) {
                        return null;
                    }
                }
                case "halt" -> {
                    return HALT;
                }
                case "statement" -> {
                    return new Record(String.join("\n", lines), false, head[1].equals("error"), "", "", List.of());
                }
                case "query" -> {
                    int end = lines.indexOf("----");
                    return new Record(
                            String.join("\n", lines.subList(0, end)),
                            true,
                            false,
                            head[1].toUpperCase(Locale.ROOT),
                            head.length > 2 ? head[2] : "nosort",
                            List.copyOf(lines.subList(end + 1, lines.size())));
                }
                default -> {} // Other directives, such as hash-threshold, are not needed to check the results.
            }
        }
        return null;
    }
}
