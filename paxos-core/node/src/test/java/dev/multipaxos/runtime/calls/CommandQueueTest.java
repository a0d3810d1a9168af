package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class CommandQueueTest {
    private static final long MILLI = 1_000_000;
    private static final int UNKNOWN = 0;

    private final List<String> refused = new ArrayList<>();
    private final RequestBudget requestBudget = new RequestBudget(1, 1);
    private final CommandCosts costs = new CommandCosts();
    private final CommandQueue queue = new CommandQueue(costs, run -> refused.add(text(run)), frame -> {});
    private RequestBudget.Account sender = requestBudget.newAccount();
    private long nowNanos;
    private boolean sheds;

    private static String text(QueuedCommands entry) {
        QueuedCommands.Run run = entry.run();
        return run.kind() == Command.Kind.APPLY
                ? run.session() + ":" + run.firstSequence() + "+" + entry.count()
                : run.session() + ":" + run.kind();
    }

    private void add(int timeoutMillis, List<Command> commands) {
        queue.add(new QueuedCommands(
                Commands.encode(commands),
                commands.size(),
                new RecordingFrame(sender, timeoutMillis, sheds, nowNanos)));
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
        for (QueuedCommands next;
                (next = queue.poll(countMax, 1 << 20, Long.MAX_VALUE, 100 * MILLI, nowNanos)) != null; ) {
            taken.add(text(next));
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
        add(1_000, work(5, 1, 1, 2, 4, 5));
        add(2_000, work(5, 1, 6, 7));
        pass(950);

        assertThat(takeAll(10)).containsExactly("5:6+2");
        assertThat(refused).containsExactly("5:1+2", "5:4+2");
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

        assertThat(takeAll(10)).containsExactly("6:KEEP_ALIVE", "5:1+2", "5:3+1", "5:CLOSE");
    }

    @Test
    void sessions_get_turns_of_equal_time() {
        add(UNKNOWN, work(5, 1, 1, 2, 3));
        pass(50);
        costs.add(5, 7 * MILLI, nowNanos);
        costs.add(6, 3 * MILLI, nowNanos);
        add(UNKNOWN, work(6, 1, 1, 2, 3, 4, 5));

        assertThat(takeAll(10)).containsExactly("5:1+1", "6:1+1", "6:2+1", "5:2+1", "6:3+1", "6:4+1", "5:3+1", "6:5+1");
    }

    @Test
    void a_late_command_counts_only_against_its_own_session_and_no_longer_timeouts() {
        add(8_000, work(5, 1, 1));
        pass(500);
        add(10_000, work(5, 1, 2));
        add(8_000, work(5, 1, 3));
        add(8_000, work(6, 1, 1));
        pass(1_000);
        add(8_000, work(5, 1, 4));
        pass(6_450);

        assertThat(takeAll(10)).containsExactlyInAnyOrder("5:2+1", "5:4+1", "6:1+1");
        assertThat(refused).containsExactly("5:1+1", "5:3+1");
    }

    @Test
    void a_command_is_refused_before_its_deadline_although_others_are_ahead_of_it() {
        add(10_000, work(5, 1, 1, 2));
        add(1_000, work(5, 1, 3));
        pass(950);

        queue.poll(1, 1 << 20, Long.MAX_VALUE, 100 * MILLI, nowNanos);

        assertThat(refused).containsExactly("5:3+1");
    }

    @Test
    void an_overloaded_session_shortens_only_its_own_queue_and_spares_longer_timeouts() {
        add(10_000, work(5, 1, 1));
        add(4_000, work(5, 1, 2, 3));
        add(4_000, work(6, 1, 1));
        pass(150);
        add(4_000, work(5, 1, 4));
        pass(150);
        sheds = true;
        add(3_990, work(5, 1, 5));

        assertThat(takeAll(10)).containsExactlyInAnyOrder("5:1+1", "5:4+1", "5:5+1", "6:1+1");
        assertThat(refused).containsExactly("5:2+2");
    }

    @Test
    void a_sender_that_names_a_foreign_session_does_not_affect_its_commands() {
        add(4_000, work(5, 1, 1, 2));
        pass(300);
        sender = requestBudget.newAccount();
        sheds = true;
        add(4_000, work(5, 9, 9));

        assertThat(takeAll(10)).containsExactlyInAnyOrder("5:1+2", "5:9+1");
    }

    @Test
    void a_pause_of_the_state_machine_is_no_overload() {
        for (long sequence = 1; sequence < 2_000; sequence += 2) {
            add(10_000, work(5, 1, sequence, sequence + 1));
            pass(8);
        }

        assertThat(takeAll(10)).hasSize(1_000);
        assertThat(refused).isEmpty();
    }
}
