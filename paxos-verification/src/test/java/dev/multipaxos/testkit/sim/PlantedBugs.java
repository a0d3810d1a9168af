package dev.multipaxos.testkit.sim;

import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code bin/planted-bugs}. The command plants each deliberate bug in the library, and runs the simulation
 * with consecutive seeds until two seeds have caught that bug. Each search runs on one thread and reports that thread's
 * CPU time, so other load does not affect the figures.
 */
public final class PlantedBugs {

    static final long EVENTS = 5_000;

    private static final long NANOS_MAX = 60_000_000_000L;
    private static final long REPORT_NANOS = 10_000_000_000L;
    // The longest time that a search can go without progress. This is wall-clock time, because a bug can loop forever
    // within one simulated event.
    private static final long STILL_MILLIS_MAX = 120_000;
    private static final String USAGE = """
            planted-bugs: plants each known bug, and runs consecutive seeds until two of them have caught it.

              --record      save the seeds for PlantedBugsTest in paxos-verification/src/test/resources/planted-bugs.md
              NAME …        plant only these bugs, which may be pending ones; the records of the others are kept

            Exit codes: 0 if every bug was caught within 60 s, 1 if a bug survived or could not be planted, 2 if the
            command line is wrong.
            """;
    private static final String ROW = "%-36s %5s %7s  %s%n";

    /**
     * The result of a search. If the bug was not caught, {@code caught} is null and {@code otherwise} gives the reason.
     */
    private record Searched(Plant bug, @Nullable Catch caught, String otherwise, long tried, double seconds) {}

    private final PrintStream out;

    private PlantedBugs(PrintStream out) {
        this.out = out;
    }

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
        return new PlantedBugs(out).search(bugs.isEmpty() ? Plants.caught() : bugs, records);
    }

    private int search(List<Plant> bugs, boolean records) {
        out.printf(Locale.ROOT, ROW, "bug", "seeds", "seconds", "caught by");
        ExecutorService threads =
                Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors());
        List<Supplier<Searched>> searches = new ArrayList<>();
        for (Plant bug : bugs) {
            searches.add(CompletableFuture.supplyAsync(() -> guarded(bug), threads)::join);
        }
        threads.shutdown();
        List<Searched> all = new ArrayList<>();
        for (Supplier<Searched> search : searches) {
            Searched searched = search.get();
            Plant bug = searched.bug();
            all.add(searched);
            Catch caught = searched.caught();
            out.printf(
                    Locale.ROOT,
                    ROW,
                    bug.name(),
                    searched.tried(),
                    String.format(Locale.ROOT, "%.1f", searched.seconds()),
                    caught == null ? searched.otherwise() : caught.check() + ", seeds " + caught.seeds());
        }
        long caught = all.stream().filter(searched -> searched.caught() != null).count();
        if (records) {
            // A bug that was not caught is not recorded, so PlantedBugsTest fails until the bug is caught.
            record(all);
        }
        out.println(
                caught + " of " + all.size() + " caught, " + Plants.pending().size() + " pending");
        return caught == all.size() ? 0 : 1;
    }

    /**
     * Searches on a separate thread. If that thread loops forever within one simulated event, it cannot be stopped, so
     * it is abandoned.
     */
    private Searched guarded(Plant bug) {
        Search search = new Search(bug);
        Thread thread = new Thread(search, bug.name());
        thread.setDaemon(true);
        thread.start();
        try {
            long seen = -1;
            do {
                if (seen == search.seed) {
                    return new Searched(bug, null, "HANGS within an event of seed " + seen, seen, 0);
                }
                seen = search.seed;
                thread.join(STILL_MILLIS_MAX);
            } while (thread.isAlive());
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        return search.result;
    }

    /** Runs consecutive seeds with one bug planted. */
    private final class Search implements Runnable {
        private final Plant bug;
        private volatile long seed; // The current seed, or 0 while the bug is being planted.
        private volatile Searched result;

        Search(Plant bug) {
            this.bug = bug;
            this.result = new Searched(bug, null, "FAILED: see the stack trace", 0, 0);
        }

        @Override
        public void run() {
            LongFunction<@Nullable String> planted;
            try {
                planted = bug.plant(EVENTS);
            } catch (AssertionError | RuntimeException e) {
                result = new Searched(bug, null, "NOT PLANTED: " + e.getMessage(), 0, 0);
                return;
            }
            result = search(planted);
        }

        private Searched search(LongFunction<@Nullable String> planted) {
            long reported = 0;
            long tried = 0;
            List<Long> seeds = new ArrayList<>();
            String check = "";
            while (seeds.size() < 2 && nanos() < NANOS_MAX) {
                seed = ++tried;
                String found = planted.apply(tried);
                if (found != null) {
                    seeds.add(tried);
                    check = seeds.size() == 1 ? Catch.check(found) : check;
                }
                if (nanos() - reported > REPORT_NANOS) {
                    reported = nanos();
                    out.println("  " + bug.name() + ": " + tried + " seeds so far, caught by " + seeds);
                }
            }
            double seconds = nanos() / 1e9;
            Catch caught =
                    seeds.size() < 2 ? null : new Catch(bug.name(), check, List.copyOf(seeds), tried, EVENTS, seconds);
            return new Searched(bug, caught, "NOT CAUGHT: " + bug.breaks(), tried, seconds);
        }
    }

    /** Returns the CPU time of the current thread. */
    private static long nanos() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }

    private void record(List<Searched> all) {
        Path file = Mutant.sources()
                .resolve("paxos-verification/src/test/resources")
                .resolve(Catch.RECORD);
        try {
            Map<String, Catch> catches = Catch.parse(Files.readString(file));
            for (Searched searched : all) {
                Catch caught = searched.caught();
                if (caught == null) {
                    catches.remove(searched.bug().name());
                } else {
                    catches.put(caught.name(), caught);
                }
            }
            Files.writeString(file, Catch.print(catches));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        out.println("recorded in " + file);
    }
}
