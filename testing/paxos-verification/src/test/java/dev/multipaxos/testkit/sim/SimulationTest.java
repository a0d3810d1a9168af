package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs a small sample of the seeds that {@code bin/simulate} runs for hours. Use {@code -Dsimulation.seeds=N} and
 * {@code -Dsimulation.first=S} to select another sample.
 */
class SimulationTest {

    private static final long EVENTS = 10_000;
    private static final long FIRST_SEED = 1_000_001;

    @Test
    @Tag("slow")
    @Tag("search")
    void no_seed_violates_safety_and_a_healed_cluster_makes_progress() {
        Coverage coverage = run(Long.getLong("simulation.first", FIRST_SEED), Long.getLong("simulation.seeds", 200));

        assertThat(coverage.missing()).as("coverage points that were never hit").isEmpty();
    }

    /** The sample of the default build, which is too small to reach every coverage point. */
    @Test
    void the_first_seeds_violate_no_check() {
        run(FIRST_SEED, 6);
    }

    private static Coverage run(long first, long seeds) {
        Coverage coverage = new Coverage();
        long choices = 0;
        long elections = 0;
        long crashes = 0;
        for (long seed = first; seed < first + seeds; seed++) {
            Result result = new Simulation(seed, SimulationConfig.DEFAULT).run(EVENTS);
            choices += result.choices();
            elections += result.elections();
            crashes += result.crashes();
            coverage.add(result.coverage());
        }
        assertThat(choices).as("values must be chosen despite the faults").isGreaterThan(seeds * 20);
        assertThat(elections).as("leaders must change").isGreaterThan(seeds);
        assertThat(crashes).as("nodes must crash").isGreaterThan(seeds);
        return coverage;
    }

    @Test
    @Tag("slow")
    @Tag("search")
    void the_same_seed_repeats_a_run_and_another_seed_does_not() {
        for (long seed = 1; seed <= 5; seed++) {
            Result once = new Simulation(seed, SimulationConfig.DEFAULT).run(EVENTS);
            Result again =
                    new Simulation(seed, SimulationConfig.DEFAULT).traced().run(EVENTS);
            Result other = new Simulation(seed + 100, SimulationConfig.DEFAULT).run(EVENTS);

            assertThat(again).isEqualTo(once);
            assertThat(other.traceHash()).isNotEqualTo(once.traceHash());
        }
    }

    @Test
    @Tag("slow")
    @Tag("search")
    void leadership_is_stable_without_faults() {
        SimulationConfig config = new SimulationConfig(3, 3, List.of());

        for (long seed = 1; seed <= 10; seed++) {
            Result result = new Simulation(seed, config).run(EVENTS);

            assertThat(result.elections()).as("seed %d", seed).isLessThanOrEqualTo(3);
            assertThat(result.crashes())
                    .as("crashes, apart from the one at the end of the run")
                    .isLessThanOrEqualTo(1);
        }
    }
}
