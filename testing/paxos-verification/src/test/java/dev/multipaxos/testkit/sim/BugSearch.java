package dev.multipaxos.testkit.sim;

import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Finds two seeds that catch one planted bug. The search replays the recorded seeds, if there are any, and then tries
 * consecutive seeds from 1 in place of those that missed the bug. Only the number of seeds limits the search, so its
 * result does not depend on the machine. It runs on its own thread, which owns its state, and reports that thread's CPU
 * time.
 */
final class BugSearch {

    /** The result of a search. If the bug was not caught, {@code caught} is null and {@code summary} says why. */
    record Outcome(Plant bug, @Nullable Catch caught, String summary, long runs, double seconds) {}

    // A dedicated test ignores the seed, so more runs help only if the test depends on real time.
    private static final long TEST_RUNS_MAX = 20;
    private static final long REPORT_NANOS = 10_000_000_000L;
    // The longest time that a search can go without progress. This is wall-clock time, because a bug can loop forever
    // within one simulated event.
    private static final long STILL_MILLIS_MAX = 120_000;

    private final Plant bug;
    private final @Nullable Catch recorded;
    private final long seedsMax;
    private final PrintStream out;

    private final NavigableMap<Long, String> checksBySeed = new TreeMap<>();
    private long runs;
    private long reportedNanos;
    private volatile long currentSeed; // The value is 0 while the bug is being planted.

    BugSearch(Plant bug, @Nullable Catch recorded, long seedsMax, PrintStream out) {
        this.bug = bug;
        this.recorded = recorded;
        this.seedsMax = seedsMax;
        this.out = out;
    }

    /** Runs the search. A thread that loops forever within one event cannot be stopped, so it is abandoned. */
    Outcome run() {
        FutureTask<Outcome> task = new FutureTask<>(this::search);
        Thread thread = new Thread(task, bug.name());
        thread.setDaemon(true);
        thread.start();
        while (true) {
            long seen = currentSeed;
            try {
                return task.get(STILL_MILLIS_MAX, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                if (seen == currentSeed) {
                    return new Outcome(bug, null, "HANGS within an event of seed " + seen, 0, 0);
                }
            } catch (ExecutionException e) {
                e.printStackTrace(out);
                return new Outcome(bug, null, "FAILED with seed " + currentSeed + ": " + e.getCause(), runs, 0);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted during the search for " + bug.name(), e);
            }
        }
    }

    private Outcome search() {
        LongFunction<@Nullable String> planted;
        try {
            planted = bug.plant(PlantedBugs.EVENTS);
        } catch (AssertionError | RuntimeException e) {
            return outcome(null, "NOT PLANTED: " + e.getMessage());
        }
        List<Long> replayed = recorded == null ? List.of() : recorded.seeds();
        replayed.forEach(seed -> runSeed(planted, seed));
        if (recorded != null && isComplete()) {
            // The recorded time stays, so that the row changes only if a different check catches the bug.
            return caught(recorded.seconds(), "kept seeds");
        }
        long last = bug.hasOwnTest() ? TEST_RUNS_MAX : seedsMax;
        for (long seed = 1; !isComplete() && seed <= last; seed++) {
            if (!replayed.contains(seed)) {
                runSeed(planted, seed);
            }
        }
        if (!isComplete()) {
            return outcome(null, "NOT CAUGHT by two seeds (found " + checksBySeed.keySet() + "): " + bug.breaks());
        }
        for (long seed : checksBySeed.keySet()) {
            String violation = bug.violationWithoutBug(seed, PlantedBugs.EVENTS);
            if (violation != null) {
                return outcome(null, "seed " + seed + " FAILS WITHOUT THE BUG: " + violation);
            }
        }
        return caught(cpuNanos() / 1e9, "found seeds");
    }

    private boolean isComplete() {
        return checksBySeed.size() == 2;
    }

    private void runSeed(LongFunction<@Nullable String> planted, long seed) {
        currentSeed = seed;
        runs++;
        String found = planted.apply(seed);
        if (found != null) {
            checksBySeed.put(seed, Catch.check(found));
        }
        if (cpuNanos() - reportedNanos > REPORT_NANOS) {
            reportedNanos = cpuNanos();
            out.println("  " + bug.name() + ": " + runs + " seeds so far, caught by " + checksBySeed.keySet());
        }
    }

    private Outcome caught(double seconds, String how) {
        List<Long> seeds = List.copyOf(checksBySeed.keySet());
        String check = checksBySeed.values().iterator().next();
        Catch caught = new Catch(bug.name(), check, seeds, checksBySeed.lastKey(), PlantedBugs.EVENTS, seconds);
        return outcome(caught, check + ", " + how + " " + seeds);
    }

    private Outcome outcome(@Nullable Catch caught, String summary) {
        return new Outcome(bug, caught, summary, runs, cpuNanos() / 1e9);
    }

    private static long cpuNanos() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }
}
