package dev.multipaxos.testkit.sim;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** Writes the report for a violation. The report consists of a Markdown page and a diagram of the message exchange. */
final class FailureReport {

    private static final int ROWS_DRAWN = 90;
    private static final int STEPS_LISTED = 250;

    private final Violation found;
    private final Violation smallest;

    /**
     * Creates a report.
     *
     * @param found the original violation
     * @param smallest the violation from the smallest failing run that shrinking found. It must include a trace.
     */
    FailureReport(Violation found, Violation smallest) {
        this.found = found;
        this.smallest = smallest;
    }

    /**
     * Writes {@code seed-N.md} and {@code seed-N.svg}.
     *
     * @param directory the output directory, which is created if missing
     * @return the path of the page
     */
    Path write(Path directory) throws IOException {
        Files.createDirectories(directory);
        String name = "seed-" + found.seed();
        Trace trace = smallest.scene().trace();
        if (trace == null) {
            throw new IllegalArgumentException("not traced: " + smallest.getMessage());
        }
        Files.writeString(
                directory.resolve(name + ".svg"),
                Diagram.draw(trace, smallest.reproduction().toString(), smallest, ROWS_DRAWN));
        return Files.writeString(directory.resolve(name + ".md"), page(name, trace));
    }

    private String page(String name, Trace trace) {
        List<String> lines = trace.lines();
        List<String> listed = lines.subList(Math.max(0, lines.size() - STEPS_LISTED), lines.size());
        return String.format(
                Locale.ROOT,
                """
                # Seed %1$d: %2$s

                %3$s

                | | |
                |---|---|
                | found | `%4$s` |
                | at event | %5$d |
                | replay | `%6$s` |
                | shrunk | `%7$s` |
                | at event | %8$d |
                | replay | `%9$s --trace` |

                ## Random choices of the shrunk run

                %10$s

                ## Message diagram

                ![the last messages](%11$s.svg)

                ## The last %12$d steps of the shrunk run

                Each line shows the event number, the simulated time and the step. A value is named by its hash.
                `▲` starts, `✕` crashes, `■` stops, `‖` is paused,
                `◦` begins an fsync, `•` completes an fsync,
                `?` campaigns, `★` leads, `☆` steps down, `✓` executes, `»` completes a call.

                ```
                %13$s
                ```
                """,
                found.seed(),
                smallest.check(),
                paragraph(smallest.what()),
                found.reproduction(),
                found.event(),
                found.reproduction().command(),
                smallest.reproduction(),
                smallest.event(),
                smallest.reproduction().command(),
                paragraph(smallest.scene().drew()),
                name,
                listed.size(),
                String.join("\n", listed));
    }

    /** Wraps text in a code block, so that it is not interpreted as Markdown. */
    private static String paragraph(String text) {
        return "```\n" + text + "\n```";
    }
}
