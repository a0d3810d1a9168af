package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs consecutive seeds until a situation has occurred. Which seeds reach it depends on the timing of messages. */
final class SeedSearch {
    private static final int SEEDS_MAX = 100;
    private static final long EVENTS = 3_000;

    private SeedSearch() {}

    /**
     * Makes a node's next write or fsync fail after certain steps, until a step shows the wanted effect. Fails if a run
     * has a violation, or if no seed has that effect.
     *
     * @param trigger a pattern for the lines of the trace, whose first group is the node's id
     * @param effect a part of a line of the trace
     */
    static void failDisksUntil(String config, String trigger, String effect) {
        Pattern pattern = Pattern.compile(trigger);
        AtomicBoolean isReached = new AtomicBoolean();
        for (long seed = 1; !isReached.get(); seed++) {
            assertThat(seed).as("seeds until a step contains '%s'", effect).isLessThanOrEqualTo(SEEDS_MAX);
            Simulation simulation = new Simulation(seed, SimulationConfig.parse(config));
            SimulatedCluster<?> cluster = simulation.cluster();
            simulation.traced(step -> {
                String line = Trace.line(step);
                Matcher match = pattern.matcher(line);
                if (line.contains(effect)) {
                    isReached.set(true);
                } else if (!cluster.faultsStopped() && match.find()) {
                    cluster.node(Integer.parseInt(match.group(1))).disk().failIn(0);
                }
            });
            simulation.run(EVENTS);
        }
    }
}
