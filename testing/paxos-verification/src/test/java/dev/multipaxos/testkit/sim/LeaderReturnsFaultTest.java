package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the simulator with {@link Fault#LEADER_RETURNS}, which the recorded seeds of the planted bugs never select. */
@Tag("slow")
class LeaderReturnsFaultTest {

    @Test
    void a_term_has_no_effect_after_the_leadership_has_left_and_returned() {
        SimulationConfig config =
                new SimulationConfig(3, 5, List.of(Fault.LEADER_RETURNS)).withForced(Set.of(Fault.LEADER_RETURNS));
        Coverage coverage = new Coverage();
        for (long seed = 1; coverage.count(Situation.LEADER_RETURNED_UNNOTICED) < 5; seed++) {
            assertThat(seed).as("seeds needed to reach the situation").isLessThanOrEqualTo(25);
            coverage.add(new Simulation(seed, config).run(4_000).coverage());
        }
    }
}
