package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Simulates complete hosts. {@code -Dhosts.seeds} sets the number of seeds, and {@code -Dhosts.first} sets the first
 * seed.
 */
class HostSimulationTest {

    private static final long FIRST = Long.getLong("hosts.first", 1);

    static LongStream seeds() {
        return LongStream.range(FIRST, FIRST + Long.getLong("hosts.seeds", 40));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void groups_recover_from_the_faults_of_a_seed(long seed) {
        try {
            HostSimulation.run(seed);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        }
    }

    @Test
    void a_group_accepts_values_again_if_its_disk_fills_and_is_freed_between_two_heartbeats() {
        groups_recover_from_the_faults_of_a_seed(771_225_222);
    }

    @Test
    void a_seed_runs_the_same_way_each_time() {
        assertThat(HostSimulation.run(FIRST).fingerprint())
                .isEqualTo(HostSimulation.run(FIRST).fingerprint());
    }

    @Test
    void each_of_a_thousand_groups_chooses_a_command_within_four_election_timeouts_after_healing() {
        SteppedHosts world = new SteppedHosts(FIRST);
        world.segmentBytes = 512 << 10;
        world.bootstrap(5);
        HostChaos chaos = new HostChaos(world, List.of(HostChaos.Kind.values()), 1_000);
        chaos.createAll();
        chaos.runFor(3);

        HostSimulation simulation = new HostSimulation(world);
        simulation.heal();
        simulation.checkAllChoose(false);
        simulation.settle();
        simulation.checkAllQuiescent();
    }
}
