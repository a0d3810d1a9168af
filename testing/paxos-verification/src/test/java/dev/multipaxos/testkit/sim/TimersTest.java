package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs a workload with timers and sessions. {@link ObservedMachine} and {@link SessionModel} check that all nodes fire
 * timers and end sessions in the same slots.
 */
@Tag("slow")
@Tag("search")
class TimersTest {

    private static final long SEEDS = 40;
    private static final long EVENTS = 6_000;

    @Test
    void timers_and_session_ends_are_delivered_in_the_same_slots_on_all_nodes_despite_faults() {
        long timers = 0;
        long ended = 0;
        for (long seed = 1; seed <= SEEDS; seed++) {
            Locks locks = new Locks();
            new Simulation(seed, SimulationConfig.DEFAULT, locks).run(EVENTS);
            timers += locks.timers();
            ended += locks.ended();
        }
        assertThat(timers).as("timers that fired").isGreaterThan(100);
        assertThat(ended).as("locks that ended with their session").isGreaterThan(10);
    }
}
