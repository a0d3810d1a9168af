package dev.multipaxos.testkit.sim;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs simulations with consecutive seeds until enough have run, or optionally until one fails. Each run uses a single
 * thread. The first failure does not depend on the number of threads, because seeds are assigned in order.
 */
final class Exploration {

    private static final long PROGRESS_MILLIS = 5_000;

    private final Function<Reproduction, Simulation> simulations;
    private final long first;
    private final long seeds;
    private final long nanos; // the time limit; negative for none
    private final SimulationConfig config;
    private final long events;
    private final PrintStream out;

    private final long startNanos = System.nanoTime();
    private final Coverage coverage = new Coverage();
    private long assigned; // this field and the fields below are guarded by this object's lock
    private long done;
    private long happened;
    private long choices;
    private long elections;
    private long crashes;
    private long traceHashes; // combined over all seeds, independent of completion order
    private boolean keepsGoing;
    private final TreeMap<Long, Violation> violations = new TreeMap<>(); // by the index of the seed
    private final TreeSet<Long> running = new TreeSet<>();
    private @Nullable Throwable broken;

    Exploration(
            Function<Reproduction, Simulation> simulations,
            long first,
            long seeds,
            long nanos,
            SimulationConfig config,
            long events,
            PrintStream out) {
        this.simulations = simulations;
        this.first = first;
        this.seeds = seeds;
        this.nanos = nanos;
        this.config = config;
        this.events = events;
        this.out = out;
    }

    /**
     * Runs the seeds and prints progress every few seconds.
     *
     * @param threads the number of seeds to run in parallel
     * @param keepsGoing whether further seeds begin after a failure
     * @return the violations, in the order of their seeds
     */
    List<Violation> run(int threads, boolean keepsGoing) throws InterruptedException {
        this.keepsGoing = keepsGoing;
        List<Thread> workers = new ArrayList<>();
        for (int i = 1; i <= threads; i++) {
            Thread worker = new Thread(this::work, "simulate-" + i);
            worker.setDaemon(true); // so that an interrupted command can exit
            worker.start();
            workers.add(worker);
        }
        long reportAt = startNanos + TimeUnit.MILLISECONDS.toNanos(PROGRESS_MILLIS);
        for (Thread worker : workers) {
            while (worker.isAlive()) {
                worker.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(reportAt - System.nanoTime())));
                if (System.nanoTime() - reportAt >= 0) {
                    out.println(summary() + describeRunning());
                    reportAt += TimeUnit.MILLISECONDS.toNanos(PROGRESS_MILLIS);
                }
            }
        }
        if (broken != null) {
            throw new IllegalStateException("the simulator itself failed", broken);
        }
        return List.copyOf(violations.values());
    }

    private void work() {
        for (long place = next(); place >= 0; place = next()) {
            try {
                Reproduction next = new Reproduction(first + place, config, events);
                ran(simulations.apply(next).run(events));
            } catch (Violation e) {
                failed(place, e);
            } catch (Throwable e) { // not a violation: for example, out of memory or a missing class
                broke(e);
            }
        }
    }

    private synchronized long next() {
        boolean over = assigned == seeds
                || (!keepsGoing && !violations.isEmpty())
                || broken != null
                || (nanos >= 0 && System.nanoTime() - startNanos >= nanos);
        if (over) {
            return -1;
        }
        running.add(first + assigned);
        return assigned++;
    }

    /** Names the oldest seed in progress, so that a run that does not end can be replayed. */
    private synchronized String describeRunning() {
        return running.isEmpty() ? "" : "; running seed " + running.first();
    }

    private synchronized void ran(Result result) {
        running.remove(result.seed());
        done++;
        happened += result.events();
        choices += result.choices();
        elections += result.elections();
        crashes += result.crashes();
        traceHashes += SimulatedCluster.mix(result.traceHash(), result.seed(), result.events());
        coverage.add(result.coverage());
    }

    private synchronized void failed(long place, Violation found) {
        running.remove(first + place);
        violations.put(place, found);
        if (keepsGoing) {
            out.println("failed: " + found.getMessage());
        }
    }

    private synchronized void broke(Throwable cause) {
        broken = cause;
    }

    /** {@return a one-line progress summary} */
    synchronized String summary() {
        long elapsed = System.nanoTime() - startNanos;
        return String.format(
                Locale.ROOT,
                "%,d seeds, %,d events, %,d events/s, %,d slots executed, %,d elections, %,d crashes, %s",
                done,
                happened,
                (long) (happened * 1e9 / Math.max(1, elapsed)),
                choices,
                elections,
                crashes,
                coverage);
    }

    /** {@return the number of seeds that have passed or failed} */
    synchronized long seedsRun() {
        return done + violations.size();
    }

    /** {@return a hash of all events in all seeds} */
    synchronized long traceHashes() {
        return traceHashes;
    }

    synchronized Coverage coverage() {
        return coverage;
    }
}
