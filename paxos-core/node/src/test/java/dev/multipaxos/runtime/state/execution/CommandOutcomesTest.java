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
import dev.multipaxos.wire.client.ClientMessage.Result;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the status and result that the caller of a command receives. */
class CommandOutcomesTest {
    private static final long SESSION = 1L << 20; // The first session opened in slot 1.

    /** Returns the command as its result, or null for an empty command. */
    private static final class Echo implements StateMachine<String, String> {
        @Override
        @SuppressWarnings("NullAway") // An application may return null.
        public String apply(Context at, String command) {
            return command.isEmpty() ? null : command;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private final Execution<String, String> execution =
            new Execution<>(new Echo(), Codec.utf8(), Codec.utf8(), new Sessions(SessionRules.STANDARD));
    private long slot;

    private List<Result> execute(Command.Kind kind, long session, long sequence, long floor, String payload) {
        List<Result> told = new ArrayList<>();
        Command command = new Command(kind, session, sequence, floor, Bytes.utf8(payload));
        execution.execute(
                ++slot,
                new Value.Batch(1_000, Commands.encode(List.of(command))),
                (of, status, answer) -> told.add(new Result(of.session(), of.sequence(), status, answer)));
        return told;
    }

    private void assertEnds(Command.Kind kind, long sequence, long floor, Status status) {
        assertThat(execute(kind, SESSION, sequence, floor, kind == Command.Kind.APPLY ? "x" : ""))
                .extracting(Result::status)
                .containsExactly(status);
    }

    @BeforeEach
    void open() {
        assertThat(execute(Command.Kind.OPEN, -5, 0, 0, ""))
                .containsExactly(new Result(-5, 0, Status.OK, Codec.int64().encode(SESSION)));
    }

    @Test
    void keep_alive_and_close_succeed_only_while_the_session_exists() {
        assertEnds(Command.Kind.KEEP_ALIVE, 0, 0, Status.OK);
        assertEnds(Command.Kind.CLOSE, 0, 0, Status.OK);
        assertEnds(Command.Kind.KEEP_ALIVE, 0, 0, Status.SESSION_EXPIRED);
        assertEnds(Command.Kind.CLOSE, 0, 0, Status.SESSION_EXPIRED);
    }

    @Test
    void a_command_that_is_not_executed_gets_a_status_that_explains_why() {
        assertEnds(Command.Kind.APPLY, 2, 2, Status.OK);
        assertEnds(Command.Kind.APPLY, 1, 1, Status.ALREADY_ACKNOWLEDGED);
        assertEnds(Command.Kind.APPLY, 2L + SessionRules.STANDARD.window(), 2, Status.OUTSIDE_WINDOW);
    }

    @Test
    void only_a_null_result_gets_the_null_encoding_of_the_codec() {
        assertThat(execute(Command.Kind.APPLY, SESSION, 1, 1, ""))
                .extracting(Result::payload)
                .containsExactly(Codec.utf8().encodeNull());
        assertThat(execute(Command.Kind.APPLY, SESSION, 2, 1, "x"))
                .extracting(Result::payload)
                .containsExactly(Bytes.utf8("x"));
    }
}
