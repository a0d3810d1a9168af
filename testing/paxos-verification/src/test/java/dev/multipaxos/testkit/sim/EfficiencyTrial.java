package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * One run of a scenario on a {@link ResourceCluster}: its random parameters, its measurements and their bounds. System
 * properties select the runs:
 *
 * <ul>
 *   <li>{@code efficiency.first} and {@code efficiency.seeds} are the first seed and the number of seeds.
 *   <li>{@code efficiency.on} is {@code nodes} or {@code hosts}. By default, each seed runs on both.
 *   <li>{@code efficiency.from} is {@code members} or {@code clients}, the kind of caller. By default, each seed runs
 *       with both.
 *   <li>{@code efficiency.NAME} replaces the random value of the parameter with that name.
 *   <li>{@code efficiency.print} is {@code figures} to print the measurements of each run, or {@code seconds} to also
 *       print a line for each simulated second.
 * </ul>
 */
final class EfficiencyTrial {

    private static final String PRINT = System.getProperty("efficiency.print", "");

    private static final List<String> CLUSTERS =
            List.of(System.getProperty("efficiency.on", "nodes,hosts").split(",", -1));
    private static final List<String> CALLERS =
            List.of(System.getProperty("efficiency.from", "members,clients").split(",", -1));

    private final long seed;
    private final List<String> parameters = new ArrayList<>();
    private final List<String> figures = new ArrayList<>();
    private boolean hasFailed;

    private EfficiencyTrial(long seed) {
        this.seed = seed;
    }

    /** Runs a scenario with three members for each selected seed, and fails if any run violates a bound. */
    static void run(BiConsumer<EfficiencyTrial, ResourceCluster> scenario) {
        run(CLUSTERS, CALLERS, scenario);
    }

    /** Runs a scenario whose bounds hold only for embedded callers. */
    static void runFromMembers(BiConsumer<EfficiencyTrial, ResourceCluster> scenario) {
        run(CLUSTERS, List.of("members"), scenario);
    }

    /** Runs a scenario that needs many groups, and whose bounds hold only for embedded callers. */
    static void runFromHosts(BiConsumer<EfficiencyTrial, ResourceCluster> scenario) {
        run(List.of("hosts"), List.of("members"), scenario);
    }

    /** Runs a scenario that needs a feature which hosts lack. */
    static void runOnNodes(BiConsumer<EfficiencyTrial, ResourceCluster> scenario) {
        run(List.of("nodes"), CALLERS, scenario);
    }

    /** Runs a scenario that needs many groups. */
    static void runOnHosts(BiConsumer<EfficiencyTrial, ResourceCluster> scenario) {
        run(List.of("hosts"), CALLERS, scenario);
    }

    private static void run(
            List<String> kinds, List<String> callers, BiConsumer<EfficiencyTrial, ResourceCluster> scenario) {
        long first = Long.getLong("efficiency.first", 1);
        List<String> failures = new ArrayList<>();
        List<Throwable> causes = new ArrayList<>();
        for (long seed = first; seed < first + Long.getLong("efficiency.seeds", 1); seed++) {
            for (String on : kinds) {
                for (String from : callers) {
                    EfficiencyTrial trial = new EfficiencyTrial(seed);
                    ResourceCluster cluster =
                            new ResourceCluster(seed, trial.draw("members", 3, 3), on.equals("hosts"));
                    cluster.hasRemoteCallers = from.equals("clients");
                    try {
                        if (PRINT.equals("seconds")) {
                            printEachSecond(cluster);
                        }
                        scenario.accept(trial, cluster);
                        cluster.throwIfViolated();
                    } catch (AssertionError | RuntimeException e) {
                        trial.record(false, e.toString());
                        causes.add(e);
                    }
                    String report = "seed " + seed + " on " + on + " from " + from + " " + trial.parameters + ": "
                            + String.join("; ", trial.figures) + "; calls " + cluster.calls();
                    cluster.close();
                    if (trial.hasFailed) {
                        failures.add(report);
                    } else if (!PRINT.isEmpty()) {
                        System.out.println(report);
                    }
                }
            }
        }
        if (!failures.isEmpty()) {
            throw new AssertionError(String.join("\n", failures), causes.isEmpty() ? null : causes.get(0));
        }
    }

    private static void printEachSecond(ResourceCluster cluster) {
        List<Long> before =
                cluster.nodes().stream().map(each -> cluster.bytesTo(each.id())).toList();
        cluster.after(SECOND, () -> {
            Calls ended = cluster.calls().endedIn(cluster.now() - SECOND, cluster.now());
            System.out.printf(
                    Locale.ROOT,
                    "%3d s: leader %d, %d elections, %s, p50 %.1f ms; %s%n",
                    cluster.now() / SECOND,
                    cluster.leader(),
                    cluster.elections(),
                    ended,
                    ended.successes().millis(0.5),
                    cluster.nodes().stream()
                            .map(each -> each.id() + ": received "
                                    + (cluster.bytesTo(each.id()) - before.get(each.id() - 1)) / 1_000 + " kB, applied "
                                    + cluster.applied(each.id()) + ", " + problems(each))
                            .collect(Collectors.joining("; ")));
            printEachSecond(cluster);
        });
    }

    private static String problems(ResourceProcess process) {
        return process.isUp()
                ? process.health().problems().stream()
                        .map(each -> each.reason())
                        .toList()
                        .toString()
                : "down";
    }

    /** {@return a parameter between two inclusive bounds} Its value depends only on the seed and the name. */
    int draw(String name, int least, int most) {
        int drawn = new SplittableRandom(SimulatedCluster.mix(seed, name.hashCode(), 0)).nextInt(least, most + 1);
        int value = Integer.getInteger("efficiency." + name, drawn);
        parameters.add(name + "=" + value);
        return value;
    }

    void atMost(String what, double measured, double bound) {
        record(measured <= bound, String.format(Locale.ROOT, "%s %.3f (at most %.3f)", what, measured, bound));
    }

    void atLeast(String what, double measured, double bound) {
        record(measured >= bound, String.format(Locale.ROOT, "%s %.3f (at least %.3f)", what, measured, bound));
    }

    private void record(boolean holds, String figure) {
        hasFailed |= !holds;
        figures.add(holds ? figure : "VIOLATED: " + figure);
    }
}
