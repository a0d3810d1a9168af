package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the simulator's own record of executed slots. With a single node, no other member completes that record. */
class StoreCommitCrashTest {
    private static final int SEEDS_MAX = 100;

    @Test
    @Tag("slow")
    void a_slot_counts_as_executed_if_the_power_fails_while_the_store_commits_it() {
        boolean isReached = false;
        for (long seed = 1; !isReached; seed++) {
            assertThat(seed).as("seeds until a store reopens at such a slot").isLessThanOrEqualTo(SEEDS_MAX);
            Simulation simulation =
                    new Simulation(seed, SimulationConfig.parse("nodes=1,faults=none"), Counters.stored());
            PowerCuts cuts = new PowerCuts((NodeSimulation) simulation.cluster());
            simulation.traced(cuts).run(600);
            isReached = cuts.hasReopenedAtUnfinishedSlot;
        }
    }

    /** Cuts the power a few disk operations after an executed slot. */
    private static final class PowerCuts implements Consumer<Step> {
        private final NodeSimulation simulation;
        private int cuts;
        private boolean isPlanned;
        private long finished;
        private long begun;
        private long hashAtCrash;
        boolean hasReopenedAtUnfinishedSlot;

        PowerCuts(NodeSimulation simulation) {
            this.simulation = simulation;
        }

        @Override
        public void accept(Step step) {
            if (!(step instanceof Step.AtNode at) || simulation.faultsStopped()) {
                return;
            }
            SimulatedNode node = simulation.node(1);
            if (at.kind() == Step.Kind.EXECUTE) {
                finished = node.machine().slot();
                if (!isPlanned) {
                    isPlanned = true;
                    node.disk().losePowerIn(cuts++ % 12);
                }
            } else if (at.kind() == Step.Kind.CRASH) {
                begun = node.machine().slot();
                hashAtCrash = node.machine().hash();
            } else if (at.kind() == Step.Kind.START) {
                isPlanned = false;
                if (begun > finished && node.machine().slot() == begun && hashAtCrash != 0) {
                    hasReopenedAtUnfinishedSlot = true;
                    assertThat(node.machine().hash())
                            .as("the hash of the results up to slot %d", begun)
                            .isEqualTo(hashAtCrash);
                }
                finished = node.machine().slot();
            }
        }
    }
}
