package dev.multipaxos.testkit.sim;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;

/**
 * Implements {@code bin/planted-bugs}. The command plants each deliberate bug in the library, and runs the simulation
 * until two seeds have caught that bug. It runs one {@link BugSearch} per processor.
 */
public final class PlantedBugs {

    static final long EVENTS = 5_000;

    /** About one seed in 100 catches the rarest bugs, so this many seeds almost always include two. */
    static final long SEEDS_MAX = 1_000;

    private static final String USAGE = """
            planted-bugs: plants each known bug, and runs up to 1,000 consecutive seeds, until two have caught it.

              --record      update testing/paxos-verification/src/test/resources/planted-bugs.md: replay the recorded seeds,
                            and try up to 10,000 seeds to replace those that no longer catch their bug
              NAME ...      plant only these bugs, which may be pending ones; the records of the others are kept

            Exit codes: 0 if every bug was caught, 1 if a bug survived or could not be planted, 2 if the command line
            is wrong.
            """;
    private static final String ROW = "%-36s %5s %7s  %s%n";

    private PlantedBugs() {}

    /**
     * Runs the command.
     *
     * @param arguments the arguments that {@code --help} describes
     */
    public static void main(String[] arguments) {
        System.exit(run(List.of(arguments), System.out, System.err));
    }

    static int run(List<String> arguments, PrintStream out, PrintStream err) {
        boolean records = arguments.contains("--record");
        List<Plant> bugs = new ArrayList<>();
        try {
            for (String argument : arguments) {
                if (argument.equals("--help") || argument.equals("-h")) {
                    out.print(USAGE);
                    return 0;
                } else if (!argument.equals("--record")) {
                    bugs.add(Plants.named(argument));
                }
            }
        } catch (IllegalArgumentException e) {
            err.println("planted-bugs: " + e.getMessage());
            err.print(USAGE);
            return 2;
        }
        List<Plant> selected = bugs.isEmpty() ? Plants.caught() : bugs;
        if (!records) {
            return searchAll(selected, bug -> search(bug, out), out);
        }
        Path file = Mutant.sources().resolve("testing/paxos-verification/src/test/resources/" + Catch.RECORD);
        out.println("recording in " + file);
        return searchAll(selected, new SeedRecorder(file, out)::record, out);
    }

    /** Searches from seed 1, and ignores the record. */
    static BugSearch.Outcome search(Plant bug, PrintStream out) {
        return new BugSearch(bug, null, SEEDS_MAX, out).run();
    }

    /** Applies the search to each bug, prints the outcomes, and returns the exit code. */
    static int searchAll(List<Plant> bugs, Function<Plant, BugSearch.Outcome> search, PrintStream out) {
        out.printf(Locale.ROOT, ROW, "bug", "seeds", "seconds", "caught by");
        ExecutorService threads =
                Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors());
        List<CompletableFuture<BugSearch.Outcome>> outcomes = new ArrayList<>();
        for (Plant bug : bugs) {
            outcomes.add(CompletableFuture.supplyAsync(() -> print(search.apply(bug), out), threads));
        }
        List<String> missed;
        try {
            missed = outcomes.stream()
                    .map(CompletableFuture::join)
                    .filter(outcome -> outcome.caught() == null)
                    .map(outcome -> outcome.bug().name())
                    .toList();
        } finally {
            threads.shutdownNow();
        }
        int caught = bugs.size() - missed.size();
        out.println(
                caught + " of " + bugs.size() + " caught, " + Plants.pending().size() + " pending");
        if (missed.isEmpty()) {
            return 0;
        }
        out.println("not caught: " + String.join(" ", missed));
        return 1;
    }

    private static BugSearch.Outcome print(BugSearch.Outcome outcome, PrintStream out) {
        String seconds = String.format(Locale.ROOT, "%.1f", outcome.seconds());
        out.printf(Locale.ROOT, ROW, outcome.bug().name(), outcome.runs(), seconds, outcome.summary());
        return outcome;
    }
}
