package dev.multipaxos.testkit.guide;

import dev.multipaxos.Codec;
import dev.multipaxos.StateMachine;
import dev.multipaxos.testkit.junit.ClusterSimulation;
import dev.multipaxos.testkit.junit.ClusterTest;
import dev.multipaxos.testkit.sim.Workload;
import java.time.Instant;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;

/**
 * Runs the version example of {@code docs/guide/testing-your-state-machine.md}: the old behaviour, the new behaviour,
 * and the transition between them.
 */
@Tag("slow")
class StockTest {

    /** Every member runs version {@code before} until slot 50, and version {@code after} from then on. */
    record Shop(int before, int after) implements Workload<Stock.Command, Long> {

        record At(long slot, Instant logTime, int version) implements StateMachine.Context {}

        @Override
        public StateMachine<Stock.Command, Long> stateMachine() {
            return new Stock() {
                @Override
                public Long apply(Context at, Command command) {
                    int version = at.slot() < 50 ? before : after;
                    return super.apply(new At(at.slot(), at.logTime(), version), command);
                }
            };
        }

        @Override
        public Stock.Command command(SplittableRandom random) {
            String item = "item " + random.nextInt(3);
            return before >= 2 && random.nextBoolean() // clients propose a Move only once all members support it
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
    void replicas_agree_at_the_old_version(ClusterSimulation cluster) {
        cluster.run(new Shop(1, 1));
    }

    @ClusterTest(seeds = 10)
    void replicas_agree_while_the_version_changes(ClusterSimulation cluster) {
        cluster.run(new Shop(2, 3));
    }

    @ClusterTest(seeds = 10)
    void replicas_agree_at_the_new_version(ClusterSimulation cluster) {
        cluster.run(new Shop(3, 3));
    }
}
