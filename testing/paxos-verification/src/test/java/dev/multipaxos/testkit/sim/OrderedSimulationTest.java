package dev.multipaxos.testkit.sim;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.Codec;
import dev.multipaxos.OrderedStateMachine;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.fixtures.Counter;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs an {@link OrderedStateMachine} under faults. {@link SessionModel} checks the order. */
@Tag("scaled")
class OrderedSimulationTest {
    private static final long FIRST = Long.getLong("ordered.first", 1);
    private static final int SEEDS = Integer.getInteger("ordered.seeds", Boolean.getBoolean("test.quick") ? 2 : 10);

    private static final class OrderedCounter extends Counter implements OrderedStateMachine<Long, Long> {}

    private static final class RefusingCounter extends Counter
            implements OrderedStateMachine<Long, Long>, AdmittingStateMachine<Long, Long> {
        private int attempts;

        /** Refuses one attempt in five, so another attempt of the same command may be admitted. */
        @Override
        public Long admit(Sender sender, Long addend) {
            if (attempts++ % 5 == 4) {
                throw new PaxosException.NotExecuted("over quota");
            }
            return addend;
        }
    }

    private record Additions(boolean refuses) implements Workload<Long, Long> {
        @Override
        public StateMachine<Long, Long> stateMachine() {
            return refuses ? new RefusingCounter() : new OrderedCounter();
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

    static Stream<Arguments> runs() {
        return LongStream.range(FIRST, FIRST + SEEDS)
                .boxed()
                .flatMap(seed -> Stream.of(Arguments.of(seed, false), Arguments.of(seed, true)));
    }

    @ParameterizedTest(name = "seed {0}, refusals: {1}")
    @MethodSource("runs")
    void nodes_and_hosts_execute_each_session_in_order(long seed, boolean refuses) {
        new Simulation(seed, SimulationConfig.DEFAULT, new Additions(refuses)).run(5_000);
        if (seed - FIRST < SEEDS / 5) {
            new Simulation(seed, SimulationConfig.DEFAULT.withGroups(1, 3), new Additions(refuses)).run(3_000);
        }
    }
}
