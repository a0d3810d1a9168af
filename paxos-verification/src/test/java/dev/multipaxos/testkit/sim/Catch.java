package dev.multipaxos.testkit.sim;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Records how a planted bug (a deliberate bug that the tests must find) was caught. Each instance is one row of the
 * file that {@link PlantedBugsTest} replays. The file is a Markdown page, so that it also serves as documentation.
 *
 * @param name the name of the bug
 * @param check the check that caught the bug with the first seed, identified by the start of its failure message
 * @param seeds the first two seeds that caught the bug
 * @param tried the number of seeds that were run to find those two seeds
 * @param events the number of events per seed
 * @param seconds the CPU time of the search
 */
record Catch(String name, String check, List<Long> seeds, long tried, long events, double seconds) {

    static final String RECORD = "planted-bugs.md";

    private static final String HEAD = """
            # Which seeds catch which planted bug

            `bin/planted-bugs --record` writes this page, and `PlantedBugsTest` reads it. Do not edit it.
            [Planted bugs](../../../../docs/internals/planted-bugs.md) explains the columns.

            ## Caught

            | bug | what it breaks | caught by | with seeds | seeds tried | events | seconds |
            |---|---|---|---|---|---|---|
            """;

    private static final String PENDING = """

            ## Pending

            | bug | what it breaks | pending because |
            |---|---|---|
            """;

    /** {@return the part of a message that names the check} That part ends before the first colon or digit. */
    static String check(String found) {
        String thrown = "dev.multipaxos.core.";
        String message = found.startsWith(thrown) ? found.substring(thrown.length()) : found;
        return message.split("[:0-9]", 2)[0].strip();
    }

    /** {@return the recorded catches, by bug name} */
    static Map<String, Catch> recorded() {
        try (InputStream in = Catch.class.getResourceAsStream("/" + RECORD)) {
            return in == null ? Map.of() : parse(new String(in.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** {@return the catches that a page lists, by bug name} */
    static Map<String, Catch> parse(String page) {
        Map<String, Catch> catches = new TreeMap<>();
        page.lines()
                .takeWhile(line -> !line.equals("## Pending"))
                .filter(line -> line.startsWith("| `"))
                .map(Catch::row)
                .forEach(caught -> catches.put(caught.name, caught));
        return catches;
    }

    private static Catch row(String line) {
        String[] cells = line.split(" *\\| *", -1); // The first cell is empty.
        String[] seeds = cells[4].split(", ", -1);
        return new Catch(
                cells[1].replace("`", ""),
                cells[3],
                List.of(Long.valueOf(seeds[0]), Long.valueOf(seeds[1])),
                Long.parseLong(cells[5]),
                Long.parseLong(cells[6]),
                Double.parseDouble(cells[7]));
    }

    /**
     * Formats the Markdown page. The page lists the bugs that were caught, and then the pending bugs.
     *
     * @param catches the catches, by bug name
     * @return the complete page
     */
    static String print(Map<String, Catch> catches) {
        StringBuilder page = new StringBuilder(HEAD);
        for (Plant bug : Plants.caught()) {
            Catch caught = catches.get(bug.name());
            if (caught != null) {
                page.append(caught.asRow(bug.breaks()));
            }
        }
        page.append(PENDING);
        for (Plant bug : Plants.pending()) {
            page.append(String.format(Locale.ROOT, "| `%s` | %s | %s |\n", bug.name(), bug.breaks(), bug.pending()));
        }
        return page.toString();
    }

    private String asRow(String breaks) {
        return String.format(
                Locale.ROOT,
                "| `%s` | %s | %s | %d, %d | %d | %d | %.1f |\n",
                name,
                breaks,
                check,
                seeds.get(0),
                seeds.get(1),
                tried,
                events,
                seconds);
    }
}
