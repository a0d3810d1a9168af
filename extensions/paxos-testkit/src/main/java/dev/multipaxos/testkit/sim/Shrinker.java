package dev.multipaxos.testkit.sim;

import java.util.EnumSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Makes a failing simulation run as small as possible. A smaller run is accepted only if the same check fails in it.
 * The shrinker repeatedly reduces the numbers of events, fault types, groups, nodes, strikes and commands, until no
 * further reduction is possible. The approach is delta debugging (Zeller and Hildebrandt, 2002).
 *
 * <p>The search is bounded by a number of runs and a number of events instead of by time, so it gives the same result
 * on every machine.
 */
final class Shrinker {

    private static final int RUNS_MAX = 600;
    private static final long EVENTS_MAX = 10_000_000; // about a minute
    private static final int ROUNDS_MAX = 4;

    // The estimated cost of simulating hosts, per run and per simulated millisecond. The unit is one event of a
    // simulation of standalone nodes.
    private static final long HOST_RUN_EVENTS = 30_000;
    private static final long HOST_MILLISECOND_EVENTS = 10;

    private final Function<Reproduction, @Nullable Violation> runner;
    private final Consumer<String> progress;
    private final String check;
    private Violation best;
    private int runs;
    private long events;

    /**
     * Creates a shrinker.
     *
     * @param runner performs one run and returns its violation, or null if there is none
     * @param found the violation to minimize
     * @param progress receives one line for each improvement
     */
    Shrinker(Function<Reproduction, @Nullable Violation> runner, Violation found, Consumer<String> progress) {
        this.runner = runner;
        this.progress = progress;
        this.check = found.check();
        this.best = found;
    }

    /** {@return the smallest run that was found in which the same check fails} */
    Violation shrink() {
        Reproduction before;
        int round = 0;
        do {
            before = best.reproduction();
            fewerGroups();
            fewerEvents();
            fewerFaults();
            fewerNodes();
            fewerStrikes();
            fewerCommands();
            fewerEvents();
        } while (++round < ROUNDS_MAX && !best.reproduction().equals(before));
        tidy();
        return best;
    }

    int runs() {
        return runs;
    }

    /**
     * {@return whether this run fails the same check as the smallest failing run so far, and fails no later} If so,
     * this run becomes the smallest failing run.
     */
    private boolean fails(Reproduction smaller) {
        if (runs == RUNS_MAX || events >= EVENTS_MAX || smaller.equals(best.reproduction())) {
            return false;
        }
        runs++;
        Violation found = runner.apply(smaller);
        long length = found == null ? smaller.events() : found.event();
        events += smaller.config().hasHosts() ? HOST_RUN_EVENTS + HOST_MILLISECOND_EVENTS * length : length;
        if (found == null || !found.check().equals(check) || isLater(found)) {
            return false;
        }
        best = found;
        progress.accept("run " + runs + ": " + found.reproduction() + " event=" + found.event());
        return true;
    }

    /**
     * Returns whether a run fails later than the smallest failing run so far. The result is false for a run with fewer
     * groups, because such a run is simpler even if it fails later.
     */
    private boolean isLater(Violation found) {
        return found.event() > best.event()
                && found.scene().groups() >= best.scene().groups();
    }

    private boolean failsWith(SimulationConfig config) {
        Reproduction now = best.reproduction();
        return fails(new Reproduction(now.seed(), config, now.events()));
    }

    private boolean failsWithin(long fewer) {
        Reproduction now = best.reproduction();
        return fails(new Reproduction(now.seed(), now.config(), fewer));
    }

    private SimulationConfig config() {
        return best.reproduction().config();
    }

    // ---- reductions ----

    /**
     * Drops the events after the failure, because they cannot have caused the failure. If the failure appears only
     * after fault injection has ended, this method tries to end the faults sooner.
     */
    private void fewerEvents() {
        if (best.event() <= best.reproduction().events()) {
            failsWithin(best.event());
            return;
        }
        for (long step = best.reproduction().events() / 2; step > 0; step /= 2) {
            while (best.event() > best.reproduction().events()
                    && best.reproduction().events() > step
                    && failsWithin(best.reproduction().events() - step)) {
                // Repeat while the run still fails.
            }
        }
    }

    private void fewerFaults() {
        Set<Fault> all = EnumSet.noneOf(Fault.class);
        all.addAll(best.scene().faults());
        if (all.isEmpty() || failsWith(config().withWithout(plus(all)))) {
            return;
        }
        for (Fault fault : all) {
            failsWith(config().withWithout(plus(EnumSet.of(fault))));
        }
    }

    private Set<Fault> plus(Set<Fault> more) {
        Set<Fault> without = EnumSet.copyOf(more);
        without.addAll(config().without());
        return without;
    }

    private void fewerGroups() {
        for (int groups = 1; groups < best.scene().groups(); groups *= 2) {
            if (failsWith(config().withGroups(groups, groups))) {
                return;
            }
        }
    }

    private void fewerNodes() {
        for (int nodes = 1; nodes < best.scene().nodes(); nodes++) {
            if (failsWith(config().withSize(nodes, nodes))) {
                return;
            }
        }
    }

    /**
     * Tries to skip strikes in ever smaller sets: first all strikes, then each half, then each quarter, and finally
     * each single strike.
     */
    private void fewerStrikes() {
        for (int size = best.scene().strikes(); size > 0; size /= 2) {
            for (int from = 1; from <= best.scene().strikes(); from += size) {
                TreeSet<Integer> skipped = new TreeSet<>(config().skipped());
                for (int strike = from;
                        strike < from + size && strike <= best.scene().strikes();
                        strike++) {
                    skipped.add(strike);
                }
                if (skipped.size() > config().skipped().size()) {
                    failsWith(config().withSkipped(skipped));
                }
            }
        }
    }

    /** Shortens the list of strikes to skip, by removing the strikes that the shrunk run never reaches. */
    private void tidy() {
        failsWith(config().withSkipped(config().skipped().headSet(best.scene().strikes() + 1)));
    }

    private void fewerCommands() {
        long most = Math.min(best.scene().attemptedCalls(), config().commandsMax());
        for (long step = most; step > 0; step /= 2) {
            while (most >= step && failsWith(config().withCommandsMax(most - step))) {
                most -= step;
            }
        }
    }
}
