package dev.multipaxos.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.ReplacedJar;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how a node handles bugs in a state machine or its codecs. */
class ApplicationMistakesTest {

    /** Misbehaves in the way that the command specifies. */
    private static final class BuggyMachine implements StateMachine<String, Bytes> {
        private boolean interruptedBefore;
        private int applied;

        @Override
        @SuppressWarnings("NullAway") // Returning null is the bug under test.
        public Bytes apply(Context at, String command) {
            applied++;
            interruptedBefore |= Thread.currentThread().isInterrupted();
            switch (command) {
                case "null" -> {
                    return null;
                }
                case "throw" -> throw new IllegalStateException("not today");
                case "replaced" -> throw new NoClassDefFoundError("com/example/Ticket");
                case "overflow" -> throw new StackOverflowError();
                case "interrupt" -> Thread.currentThread().interrupt();
                default -> {}
            }
            return Bytes.utf8(command);
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {
            Thread.currentThread().interrupt();
        }
    }

    private static final long SESSION = 1L << 20;

    private final BuggyMachine machine = new BuggyMachine();
    private final Execution<String, Bytes> execution = execution(machine);
    private final List<String> completions = new ArrayList<>();
    private long slot;

    ApplicationMistakesTest() {
        execute(execution, new Command(Command.Kind.OPEN, -5, 0, 0, Bytes.EMPTY));
        completions.clear();
    }

    private static Execution<String, Bytes> execution(BuggyMachine machine) {
        return new Execution<>(machine, Codec.utf8(), Codec.bytes(), new Sessions(SessionRules.STANDARD));
    }

    private static Command command(long sequence, String what) {
        return new Command(Command.Kind.APPLY, SESSION, sequence, 1, Bytes.utf8(what));
    }

    private void execute(Execution<?, ?> where, Command... commands) {
        where.execute(
                ++slot,
                new Value.Batch(1_000, Commands.encode(List.of(commands))),
                (command, status, answer) -> completions.add(status + " " + answer.toUtf8()));
    }

    @Test
    void a_retried_command_gets_the_result_of_its_first_execution() {
        execute(execution, command(1, "null"), command(2, "fine"));
        execute(execution, command(1, "null"), command(2, "fine"));
        assertThat(completions.subList(0, 2)).isEqualTo(completions.subList(2, 4));
        assertThat(completions.get(0))
                .startsWith(Status.QUERY_FAILED + " the command was executed, but apply returned null");
        assertThat(machine.applied).isEqualTo(2);
    }

    @Test
    void a_retried_command_gets_its_first_result_after_a_snapshot_restore() throws IOException {
        execute(execution, command(1, "null"));
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        execution.capture(slot).writeTo(written, HeapSnapshots.FOUNDING, 1);
        BuggyMachine other = new BuggyMachine();
        Execution<String, Bytes> restored = execution(other);
        InputStream in = new ByteArrayInputStream(written.toByteArray());
        SnapshotPart.Header header = SnapshotCodec.readHeader(in);
        SnapshotCodec.readConfiguration(in);
        restored.restore(header, in);
        assertThat(Thread.currentThread().isInterrupted()).isFalse(); // restore() had set the flag.
        execute(restored, command(1, "null"));
        assertThat(completions.get(1)).isEqualTo(completions.get(0));
        assertThat(other.applied).isZero();
    }

    @Test
    void an_interrupt_flag_set_by_apply_is_cleared_after_the_command() {
        execute(execution, command(1, "interrupt"), command(2, "fine"), command(3, "interrupt"));
        assertThat(Thread.currentThread().isInterrupted()).isFalse();
        assertThat(machine.interruptedBefore).isFalse();
    }

    @Test
    void an_exception_from_apply_stops_the_node_with_advice_for_the_operator() {
        assertThatThrownBy(() -> execute(execution, command(1, "throw")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll("apply threw at slot 2", "command 1", "restart the members")
                .hasMessageContainingAll(", log time 1970-", "(5 bytes): java.lang.")
                .hasMessageNotContaining("not today")
                .hasRootCauseMessage("not today");
    }

    @Test
    void an_error_from_apply_also_stops_the_node() {
        assertThatThrownBy(() -> execute(execution, command(1, "overflow")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll("StackOverflowError", "-Xss")
                .hasCauseInstanceOf(StackOverflowError.class);
    }

    private static final String REPLACED =
            "NoClassDefFoundError: com/example/Ticket. The application's jar may have been replaced while this member ran";

    @Test
    void a_missing_class_in_apply_is_reported_as_a_possibly_replaced_jar() {
        assertThatThrownBy(() -> execute(execution, command(1, "replaced")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll("apply threw at slot 2", REPLACED, "restart the member from a complete jar")
                .hasCauseInstanceOf(NoClassDefFoundError.class);
    }

    @Test
    void a_missing_class_in_a_codec_is_reported_as_a_possibly_replaced_jar() {
        Codec<String> lacking = Codec.of(text -> text.getBytes(StandardCharsets.UTF_8), bytes -> {
            throw new NoClassDefFoundError("com/example/Ticket");
        });
        Execution<String, Bytes> other =
                new Execution<>(new BuggyMachine(), lacking, Codec.bytes(), new Sessions(SessionRules.STANDARD));
        assertThat(other.decodeCheck().problem(1, Bytes.utf8("fine")))
                .contains("cannot be decoded at node 1", REPLACED);
        execute(other, new Command(Command.Kind.OPEN, -5, 0, 0, Bytes.EMPTY));
        Command first = new Command(Command.Kind.APPLY, slot << 20, 1, 1, Bytes.utf8("fine"));
        assertThatThrownBy(() -> execute(other, first))
                .hasMessageContainingAll("the codec cannot decode slot", REPLACED, "nothing is lost");
    }

    @Test
    void the_stop_reason_mentions_the_jar_only_for_a_missing_class() {
        assertThat(ReplacedJar.reason(new NoClassDefFoundError("com/example/Ticket")))
                .startsWith("The application's jar may have been replaced")
                .endsWith("NoClassDefFoundError: com/example/Ticket");
        assertThat(ReplacedJar.reason(new ExceptionInInitializerError(new IllegalArgumentException("a mistake"))))
                .doesNotContain("jar");
        assertThat(ReplacedJar.reason(new IllegalStateException("not today"))).isEqualTo("not today");
    }
}
