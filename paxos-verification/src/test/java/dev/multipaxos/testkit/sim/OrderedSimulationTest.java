package dev.multipaxos.testkit.sim;

import dev.multipaxos.Codec;
import dev.multipaxos.OrderedStateMachine;
import dev.multipaxos.StateMachine;
import dev.multipaxos.fixtures.Counter;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs an {@link OrderedStateMachine} under faults. {@link SessionModel} checks the order. */
@Tag("scaled")
class OrderedSimulationTest {
    private static final int SEEDS = Integer.getInteger("ordered.seeds", Boolean.getBoolean("test.quick") ? 2 : 10);

    private static final class OrderedCounter extends Counter implements OrderedStateMachine<Long, Long> {}

    private static final class Additions implements Workload<Long, Long> {
        @Override
        public StateMachine<Long, Long> stateMachine() {
            return new OrderedCounter();
        }

        @Override
        public Codec<Long> commands() {
            return Codec.int64();
        }

        @Override
        public Codec<Long> answers() {
            return Codec.int64();
        }

        @Override
        public Long command(SplittableRandom random) {
            return random.nextLong(1_000);
        }
    }

    @Test
    void nodes_execute_each_session_in_order() {
        for (int seed = 1; seed <= SEEDS; seed++) {
            new Simulation(seed, SimulationConfig.DEFAULT, new Additions()).run(5_000);
        }
    }

    @Test
    void hosts_execute_each_session_in_order() {
        for (int seed = 1; seed <= SEEDS / 5; seed++) {
            new Simulation(seed, SimulationConfig.DEFAULT.withGroups(1, 3), new Additions()).run(3_000);
        }
    }
}
