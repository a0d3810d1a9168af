package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a simulated cluster rejects both the state of other clusters and stale copies of its own state. Nodes
 * crash during these runs.
 */
@Tag("slow")
class ForeignStateTest {

    /**
     * Runs the given number of seeds, and then further seeds until the tested situation has occurred often enough.
     * Which seeds reach it depends on the timing of messages. A run throws if a node accepts another cluster's state.
     */
    private static void runUntil(Fault fault, int seeds, Predicate<Coverage> oftenEnough) {
        SimulationConfig config = new SimulationConfig(3, 5, List.of(fault, Fault.KILL, Fault.PARTITION))
                .withForced(Set.of(fault))
                .withUnboundedEvery(0);
        Coverage coverage = new Coverage();
        for (long seed = 1; seed <= seeds || !oftenEnough.test(coverage); seed++) {
            assertThat(seed).as("seeds needed to reach the situation").isLessThanOrEqualTo(5L * seeds);
            coverage.add(new Simulation(seed, config).run(4_000).coverage());
        }
    }

    @Test
    void no_node_starts_on_a_foreign_store() {
        runUntil(Fault.FOREIGN_STORE, 5, coverage -> coverage.count(Situation.FOREIGN_STORE_REFUSED) > 10);
    }

    @Test
    void no_node_admits_a_foreign_directory() {
        runUntil(Fault.FOREIGN_DIRECTORY, 5, coverage -> coverage.count(Situation.FOREIGN_DIRECTORY_REFUSED) > 3);
    }

    /** The joining node holds the state of another cluster. It announces that state and offers it to the members. */
    @Test
    void no_node_accepts_progress_or_state_from_a_joining_node_of_another_cluster() {
        runUntil(Fault.FOREIGN_JOINER, 5, coverage -> coverage.count(Fault.FOREIGN_JOINER) > 10);
    }

    /** The simulation must not report that stop as a violation. */
    @Test
    void a_disk_fault_may_stop_a_node_during_the_handshake_of_a_joining_node() {
        SeedSearch.failDisksUntil(
                "nodes=3,faults=none,force=FOREIGN_JOINER",
                "FOREIGN_JOINER, node (\\d+)",
                "has stopped during the handshake of a joining node");
    }

    /**
     * A node is started many times on an old copy of its directory. Each start increases the copy's boot count, which
     * must not make the copy look up to date.
     */
    @Test
    @Tag("extended")
    void no_node_admits_a_stale_data_directory_that_was_started_many_times() {
        runUntil(Fault.OLD_DISK, 20, coverage -> coverage.count(Situation.OLD_COPY_STARTED_OFTEN) > 1);
    }
}
