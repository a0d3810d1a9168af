package dev.multipaxos.testkit.guide;

import dev.multipaxos.Codec;
import dev.multipaxos.StateMachine;
import dev.multipaxos.testkit.junit.ClusterSimulation;
import dev.multipaxos.testkit.junit.ClusterTest;
import dev.multipaxos.testkit.sim.Workload;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;

/** Runs the version example of {@code docs/guide/testing-your-state-machine.md}. */
@Tag("slow")
class StockTest {

    /** The workload of one release. {@link Stock} contains the behaviour of all of them. */
    record Shop(int release) implements Workload<Stock.Command, Long> {

        @Override
        public StateMachine<Stock.Command, Long> stateMachine() {
            return new Stock();
        }

        @Override
        public Stock.Command command(SplittableRandom random) {
            String item = "item " + random.nextInt(3);
            return release >= 2 && random.nextBoolean()
                    ? new Stock.Move(item, "item 3", 1)
                    : new Stock.Put(item, random.nextInt(-2, 3));
        }

        @Override
        public Codec<Stock.Command> commands() {
            return Stock.COMMANDS;
        }

        @Override
        public Codec<Long> answers() {
            return Codec.int64();
        }
    }

    @ClusterTest(seeds = 10)
    void replicas_agree_while_a_command_is_added(ClusterSimulation cluster) {
        cluster.run(Workload.rollingUpgrade(new Shop(1), 1, new Shop(2), 2));
    }

    @ClusterTest(seeds = 10)
    void replicas_agree_while_the_behaviour_changes(ClusterSimulation cluster) {
        Workload<?, ?> previous = new Shop(2);
        cluster.run(Workload.rollingUpgrade(previous, 2, new Shop(3), 3));
    }

    @ClusterTest(seeds = 10)
    void replicas_agree_at_the_new_version(ClusterSimulation cluster) {
        cluster.run(Workload.rollingUpgrade(new Shop(3), 3, new Shop(3), 3));
    }
}
