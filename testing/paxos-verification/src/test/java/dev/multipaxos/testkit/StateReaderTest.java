package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StateMachineWrapper;
import dev.multipaxos.StateReader;
import dev.multipaxos.fixtures.Counter;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class StateReaderTest {

    /** A wrapper that replaces its counter with a new instance after each command. */
    private static final class Replacing implements StateMachine<Long, Long>, StateMachineWrapper {
        private Counter counter = new Counter();

        @Override
        public Long apply(Context at, Long delta) {
            Counter next = new Counter();
            next.sum = counter.apply(at, delta);
            counter = next;
            return next.sum;
        }

        @Override
        public Snapshot snapshot() {
            return counter.snapshot();
        }

        @Override
        public void restore(InputStream in) throws IOException {
            counter.restore(in);
        }

        @Override
        public StateMachine<?, ?> wrapped() {
            return counter;
        }
    }

    private static PaxosNode<Long, Long> alone(StateMachine<Long, Long> machine) {
        return PaxosNode.builder(machine, Codec.int64(), Codec.int64())
                .member(1, Membership.of("1=local:1"))
                .storage(new MemoryStorage())
                .transport(new LocalNetwork(1).transport(1))
                .start();
    }

    @Test
    @SuppressWarnings("ReferenceEquality")
    void a_reader_passes_the_state_machine_to_the_query_on_the_apply_thread() {
        Counter counter = new Counter();
        try (var node = alone(counter)) {
            node.propose(3L).join();
            StateReader<Counter> reader = node.reader(Counter.class);
            assertThat(reader.read(Consistency.LINEARIZABLE, state -> state.sum).join())
                    .isEqualTo(3);
            assertThat(reader.read(
                                    Consistency.LOCAL,
                                    state -> List.of(
                                            state == counter,
                                            Thread.currentThread().getName()),
                                    Duration.ofMinutes(1))
                            .join())
                    .isEqualTo(List.of(true, "paxos-1-apply"));
        }
    }

    @Test
    void a_reader_for_the_wrong_class_is_rejected_with_an_error_that_names_both_classes() {
        try (var node = alone(new Replacing())) {
            assertThatThrownBy(() -> node.reader(String.class))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessage("the state machine of this node is a " + Replacing.class.getName() + " wrapping a "
                            + Counter.class.getName() + ", not a java.lang.String");
        }
    }

    @Test
    void the_wrapped_state_machine_is_looked_up_again_for_each_read() {
        try (var node = alone(new Replacing())) {
            StateReader<Counter> reader = node.reader(Counter.class);
            for (long sum = 1; sum <= 3; sum++) {
                node.propose(1L).join();
                assertThat(reader.read(Consistency.LINEARIZABLE, counter -> counter.sum)
                                .join())
                        .isEqualTo(sum);
            }
            assertThat(node.reader(Replacing.class)
                            .read(Consistency.LOCAL, wrapper -> wrapper.counter.sum)
                            .join())
                    .isEqualTo(3);
        }
    }
}
