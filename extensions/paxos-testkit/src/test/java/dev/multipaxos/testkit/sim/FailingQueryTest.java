package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a single exception from a query makes the simulation fail. The node returns the exception to the caller,
 * but the run must fail even if that caller is down or unreachable by then.
 */
class FailingQueryTest {

    private static final long EVENTS = 10_000;

    /** A run that ends with the event of the query cannot depend on what happens to the response. */
    @ParameterizedTest
    @ValueSource(longs = {3, 4, 28, 44, 48, 60, 62, 72, 77, 84, 92, 111})
    void a_failing_query_fails_the_run_even_if_its_caller_never_sees_the_failure(long seed) {
        FailingOnce workload = new FailingOnce(1 + (int) seed % 20);
        Simulation simulation = new Simulation(seed, SimulationConfig.DEFAULT, workload);
        AtomicLong failedAt = new AtomicLong(-1);
        workload.atFailure = () -> failedAt.set(simulation.cluster().events());

        assertThatThrownBy(() -> simulation.run(EVENTS))
                .isInstanceOfSatisfying(
                        Violation.class, found -> assertThat(found.event()).isEqualTo(failedAt.get()))
                .hasMessageContaining("a planted failure");
    }

    /** The register workload, except that one query throws. */
    private static final class FailingOnce implements Workload<Registers.Operation, Long> {
        private final Registers registers = new Registers();
        private int left;
        private Runnable atFailure = () -> {};

        FailingOnce(int queries) {
            this.left = queries;
        }

        @Override
        public StateMachine<Registers.Operation, Long> stateMachine() {
            StateMachine<Registers.Operation, Long> machine = registers.stateMachine();
            return new StateMachine<>() {
                @Override
                public Long apply(Context at, Registers.Operation operation) {
                    return machine.apply(at, operation);
                }

                @Override
                public Long query(Registers.Operation query) {
                    if (--left == 0) {
                        atFailure.run();
                        throw new AssertionError("a planted failure");
                    }
                    return machine.query(query);
                }

                @Override
                public Snapshot snapshot() {
                    return machine.snapshot();
                }

                @Override
                public void restore(InputStream source) throws IOException {
                    machine.restore(source);
                }
            };
        }

        @Override
        public Codec<Registers.Operation> commands() {
            return registers.commands();
        }

        @Override
        public Codec<Long> answers() {
            return registers.answers();
        }

        @Override
        public Registers.Operation command(SplittableRandom random) {
            return registers.command(random);
        }

        @Override
        public Registers.Operation query(SplittableRandom random) {
            return registers.query(random);
        }
    }
}
