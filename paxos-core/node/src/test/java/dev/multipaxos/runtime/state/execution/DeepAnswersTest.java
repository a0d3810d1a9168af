package dev.multipaxos.runtime.state.execution;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import java.io.InputStream;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests results whose codec recurses once per nesting level. The depth that the codec can reach depends on the thread's
 * stack and on JIT compilation.
 */
class DeepAnswersTest {
    private static final int LEVELS = 20_000;

    private static final class Deep implements StateMachine<Long, Integer> {
        private int applied;

        @Override
        public Integer apply(Context at, Long command) {
            applied++;
            return LEVELS;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private static int bytes(int levels) {
        return levels == 0 ? 0 : 1 + bytes(levels - 1);
    }

    /** Executes a fixed log on a thread with the given stack size, and returns the number of applied commands. */
    private static int applied(long stackBytes) throws InterruptedException {
        Deep machine = new Deep();
        Codec<Integer> answers = Codec.of(levels -> new byte[bytes(levels)], bytes -> bytes.length);
        Execution<Long, Integer> execution = new Execution<>(
                machine, Codec.int64(), answers, new Sessions(new SessionRules(60_000, 4_096, 16, LEVELS * 3 / 2)));
        Thread thread = new Thread(
                null,
                () -> {
                    execute(execution, 1, new Command(Command.Kind.OPEN, -5, 0, 0, Bytes.EMPTY));
                    for (int i = 1; i <= 5; i++) {
                        Bytes payload = Codec.int64().encode(7L);
                        execute(execution, 1 + i, new Command(Command.Kind.APPLY, 1 << 20, i, 1, payload));
                    }
                },
                "apply",
                stackBytes);
        thread.start();
        thread.join();
        return machine.applied;
    }

    private static void execute(Execution<Long, Integer> execution, long slot, Command command) {
        execution.execute(slot, new Value.Batch(1_000, Commands.encode(List.of(command))), ResultSink.NONE);
    }

    @Test
    void members_with_different_stack_sizes_execute_the_same_commands() throws InterruptedException {
        assertThat(applied(256 << 10)).isEqualTo(applied(32 << 20));
    }
}
