package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class CommandQueueTest {
    private static final long MILLI = 1_000_000;
    private static final long UNKNOWN = 0;

    private record Sender(long timeoutNanos, boolean sheds) implements Batcher.Origin {
        @Override
        public void proposed(int bytes) {}

        @Override
        public void dropped(int bytes) {}
    }

    private final List<String> refused = new ArrayList<>();
    private final RequestBudget requestBudget = new RequestBudget(1, 1);
    private final CommandQueue queue = new CommandQueue(requestBudget, () -> false, run -> refused.add(text(run)));
    private long nowNanos;
    private boolean sheds;

    private static String text(QueuedCommands entry) {
        QueuedCommands.Run run = Objects.requireNonNull(entry.run());
        return run.kind() == Command.Kind.APPLY
                ? run.session() + ":" + run.firstSequence() + "+" + entry.count()
                : run.session() + ":" + run.kind();
    }

    private void add(long timeoutNanos, List<Command> commands) {
        queue.add(new QueuedCommands(Commands.encode(commands), commands.size(), new Sender(timeoutNanos, sheds)));
        queue.review(0, nowNanos);
    }

    private static List<Command> work(long session, long floor, long... sequences) {
        return LongStream.of(sequences)
                .mapToObj(sequence -> new Command(Command.Kind.APPLY, session, sequence, floor, Bytes.utf8("x")))
                .toList();
    }

    private void pass(long millis) {
        nowNanos += millis * MILLI;
        queue.review(0, nowNanos);
    }

    private List<String> takeAll(int countMax) {
        List<String> taken = new ArrayList<>();
        while (queue.peek(100 * MILLI, nowNanos) != null) {
            taken.add(text(queue.take(countMax)));
        }
        assertThat(queue.bytes()).isZero();
        return taken;
    }

    @Test
    void a_frame_is_split_to_fit_into_slots() {
        add(UNKNOWN, work(5, 1, 1, 2, 3, 4, 5));
        pass(50);

        assertThat(takeAll(2)).containsExactly("5:1+2", "5:3+2", "5:5+1");
    }

    @Test
    void a_refusal_names_only_the_commands_whose_time_has_run_out() {
        add(1_000 * MILLI, work(5, 1, 1, 2, 4, 5));
        add(2_000 * MILLI, work(5, 1, 6, 7));
        pass(950);

        assertThat(takeAll(10)).containsExactly("5:6+2");
        assertThat(refused).containsExactly("5:1+2", "5:4+2");
        assertThat(requestBudget.rejected()).isEqualTo(4);
    }

    @Test
    void commands_without_a_known_deadline_wait_until_their_sender_gives_up() {
        add(UNKNOWN, work(5, 1, 1, 2));
        add(UNKNOWN, work(5, 1, 3, 4));
        pass(60_000);
        add(UNKNOWN, work(5, 4, 5, 6));

        assertThat(takeAll(10)).containsExactly("5:3+2", "5:5+2");
        assertThat(refused).containsExactly("5:1+2");
    }

    @Test
    void renewals_pass_a_backlog_but_the_end_of_a_session_does_not() {
        add(UNKNOWN, work(5, 1, 1, 2));
        pass(50);
        add(UNKNOWN, work(5, 1, 3));
        add(UNKNOWN, List.of(new Command(Command.Kind.CLOSE, 5, 0, 1, Bytes.EMPTY)));
        add(UNKNOWN, List.of(new Command(Command.Kind.KEEP_ALIVE, 6, 0, 1, Bytes.EMPTY)));
        add(UNKNOWN, work(7, 1, 1));
        add(UNKNOWN, work(7, 1, 2, 3));
        add(UNKNOWN, work(8, 1, 1, 2)); // The budget is used up.

        assertThat(takeAll(10)).containsExactly("6:KEEP_ALIVE", "7:1+1", "7:2+2", "5:1+2", "5:3+1", "5:CLOSE", "8:1+2");
    }

    /** Applies 100 commands per second and offers twice as many in session 5, until the queue is overloaded. */
    private void overload() {
        for (long sequence = 1; !queue.load(nowNanos).isOverloaded(); sequence += 2) {
            add(4_000 * MILLI, work(5, 1, sequence, sequence + 1));
            nowNanos += 10 * MILLI;
            queue.take(1);
            queue.review(1, nowNanos);
            queue.publish(new LogPacer(), 0, nowNanos);
        }
    }

    /** Applies 100 commands per second for 2 s, while session 5 sends one command in each of the given intervals. */
    private void serveSheddingSession(int firstSequence, int everyMillis) {
        sheds = true;
        for (int millis = 0; millis < 2_000; millis += 10) {
            if (millis % everyMillis == 0) {
                add(10_000 * MILLI, work(5, 1, firstSequence + millis / everyMillis));
            }
            nowNanos += 10 * MILLI;
            queue.take(1);
            queue.review(1, nowNanos);
        }
    }

    @Test
    void a_sender_that_sheds_because_of_its_long_queue_here_starts_an_overload() {
        add(10_000 * MILLI, work(5, 1, LongStream.rangeClosed(1, 400).toArray()));

        serveSheddingSession(401, 10);

        assertThat(queue.count()).isLessThanOrEqualTo(21);
    }

    @Test
    void a_sender_that_sheds_for_another_reason_does_not_end_the_burst_of_another_session() {
        add(10_000 * MILLI, work(6, 1, LongStream.rangeClosed(1, 400).toArray()));

        serveSheddingSession(1, 100);

        assertThat(refused).isEmpty();
    }

    @Test
    void the_resent_commands_of_one_session_do_not_take_the_share_of_another() {
        overload();
        for (int i = 0; i < 100; i++) {
            add(4_000 * MILLI, work(5, 1, 1));
        }
        refused.clear();

        add(4_000 * MILLI, work(6, 1, 1, 2, 3, 4, 5, 6, 7, 8));
        add(4_000 * MILLI, work(6, 1, 9, 10, 11, 12, 13, 14, 15, 16, 17));

        assertThat(refused).isEmpty();
    }

    @Test
    void a_pause_of_the_state_machine_is_no_overload() {
        for (long sequence = 1; sequence < 2_000; sequence += 2) {
            add(10_000 * MILLI, work(5, 1, sequence, sequence + 1));
            pass(8);
        }

        assertThat(takeAll(10)).hasSize(1_000);
        assertThat(refused).isEmpty();
    }
}
