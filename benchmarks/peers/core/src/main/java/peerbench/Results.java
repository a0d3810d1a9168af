package peerbench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** The results, with one row per measurement. Each row is stored in a file as one line of key=value pairs. */
final class Results {
    final List<Map<String, String>> rows = new ArrayList<>();

    /** Identifies the rows that this instance records, because several runs may append to one file. */
    private final String run = Instant.now().toString();

    void read(List<String> files) throws IOException {
        for (String file : files) {
            read(Path.of(file));
        }
    }

    void read(Path file) throws IOException {
        for (String line : Files.readAllLines(file)) {
            if (!line.isBlank()) {
                rows.add(parse(line));
            }
        }
    }

    static Map<String, String> parse(String line) {
        Map<String, String> row = new LinkedHashMap<>();
        for (String pair : line.split(" ", 0)) {
            int eq = pair.indexOf('='); // A value may contain '=' (variant options), but a key never does.
            row.put(pair.substring(0, eq), pair.substring(eq + 1));
        }
        return row;
    }

    /** Adds a row and appends it to the file immediately, so that the row is not lost if a later measurement fails. */
    void record(Map<String, String> row, Path file) throws IOException {
        row.put("run", run);
        rows.add(row);
        String line = row.entrySet().stream()
                .map(e -> e.getKey() + "=" + e.getValue())
                .collect(Collectors.joining(" "));
        Files.writeString(file, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        System.out.println(line);
    }

    static void put(Map<String, String> row, String key, double value) {
        row.put(key, String.format(Locale.ROOT, "%.2f", value));
    }
}
