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
 * @param check the check that failed with the first of the {@code seeds}; a check is identified by the start of its
 *     failure message
 * @param seeds two seeds that catch the bug
 * @param tried the number of seeds that a search from seed 1 runs to reach both of those seeds
 * @param events the number of events per seed
 * @param seconds the CPU time of the search
 */
record Catch(String name, String check, List<Long> seeds, long tried, long events, double seconds) {

    static final String RECORD = "planted-bugs.md";

    private static final String HEAD = """
            # Which seeds catch which planted bug

            `bin/planted-bugs --record` writes this page, and `PlantedBugsTest` reads it. Do not edit it.
            [Planted bugs](../../../../../docs/internals/testing.md) explains the columns.

            Each row is a deliberate bug that the tests must find. "Caught by" names a test, an exception that was
            thrown, or one of the simulator's checks, which are described in
            [What is checked](../../../../../docs/internals/simulator.md#what-is-checked).

            ## Terms

            The [glossary](../../../../../docs/glossary.md) has the full definitions.

            - A *slot* is a log index, a *ballot* is a term, and *chosen* means committed. The *chosen prefix* is the
              log up to the commit index.
            - In an election (*phase 1*), a candidate sends a *prepare*. Each member (*acceptor*) responds with a
              *promise* to reject lower ballots, which also reports its earlier votes. A *vote* accepts a value for one
              slot (*phase 2*).
            - The *journal* is the write-ahead log. Its files are *segments*, which the *manifest* lists. To *trim* the
              journal is to truncate it after a snapshot.
            - A *storage id* identifies a node's data directory. A *store* is the database of a *durable state machine*,
              which keeps its own state on disk.
            - A *call* is a pending command or read, and the *request budget* limits the number and size of calls. A
              *watch* is a query that waits for its result to change. A *bookmark* names the last slot that a caller has
              seen.
            - A *session* numbers a client's commands and keeps their results, so that a retry is not executed twice.
              Sessions expire by *log time*, which comes from the leaders' timestamps in the log.
            - A *feature level* is a number that identifies the features of a version. A membership change is *settled*
              once the old members are no longer needed. A *witness* is a member that votes but has no state machine.
            - A *host* runs replicas of many consensus *groups*, which share its journal. The *catalog* is the group
              that lists all groups and their hosts. A *move* transfers a replica to another host. A *quiescent* group
              is idle and sends no heartbeats.
            - On a busy host, groups with a stable leader take a *fast path* (or *short path*) that skips most steps of
              the event loop. The *proposal window* limits how many of these groups have a slot in flight.
            - A *range* is a group that stores a span of keys. Its *clock* is the highest timestamp that it has seen. In
              two-phase commit, a *prepared* transaction locks its keys until one range, the *coordinator*, has decided
              the outcome. A *view* of the ranges is a snapshot read at one timestamp.

            ## Caught

            | bug | what it breaks | caught by | with seeds | seeds tried | events | seconds |
            |---|---|---|---|---|---|---|
            """;

    private static final String PENDING = """

            ## Pending

            | bug | what it breaks | pending because |
            |---|---|---|
            """;

    /**
     * {@return the part of a message that names the check} That part ends before the first colon or number. A digit
     * within a word, as in the name of a test, does not end it.
     */
    static String check(String found) {
        String thrown = "dev.multipaxos.core.";
        String message = found.startsWith(thrown) ? found.substring(thrown.length()) : found;
        return message.split(":|\\b[0-9]", 2)[0].strip();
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
