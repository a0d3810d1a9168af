package dev.multipaxos.runtime.base.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DeadlinesTest {

    private final SteppedLoop loop = new SteppedLoop();
    private final Deadlines deadlines = loop.deadlines();
    private final List<String> runs = new ArrayList<>();

    private Deadlines.Task note(String name) {
        return nowNanos -> runs.add(name + "@" + nowNanos);
    }

    @BeforeEach
    void start() {
        loop.pass(0);
    }

    @Test
    void tasks_run_once_in_the_order_of_their_deadlines_and_never_early() {
        deadlines.at(30, note("late"));
        deadlines.at(10, note("first"));
        deadlines.at(10, note("second"));
        assertThat(deadlines.nanosUntilDue(4)).isEqualTo(6);
        loop.pass(9);
        assertThat(runs).isEmpty();
        loop.pass(21);
        loop.pass(100);
        assertThat(runs).containsExactly("first@30", "second@30", "late@30");
        assertThat(deadlines.nanosUntilDue(130)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void a_timer_keeps_the_earliest_of_its_deadlines() {
        Deadlines.Timer timer = deadlines.timer(note("timer"));
        timer.at(20);
        timer.at(10);
        timer.at(30);
        loop.pass(10);
        loop.pass(30);
        assertThat(runs).containsExactly("timer@10");
    }

    @Test
    void a_task_can_cancel_another_that_is_due_in_the_same_turn() {
        Deadlines.Timer cancelled = deadlines.timer(note("cancelled"));
        cancelled.poll();
        deadlines.at(1, nowNanos -> cancelled.cancel());
        assertThat(deadlines.isPolling()).isTrue();
        loop.pass(Deadlines.POLL_NANOS);
        assertThat(runs).isEmpty();
        assertThat(deadlines.isPolling()).isFalse();
    }

    @Test
    void a_task_that_is_due_again_at_once_waits_for_the_next_turn() {
        deadlines.every(0, note("again"));
        loop.pass(1);
        loop.pass(1);
        assertThat(runs).containsExactly("again@1", "again@2");
    }

    @Test
    void only_expiries_run_while_the_loop_is_blocked() {
        deadlines.at(1, note("ordinary"));
        deadlines.expiryTimer(note("expiry")).at(2);
        deadlines.runExpiries(5);
        loop.pass(6);
        assertThat(runs).containsExactly("expiry@5", "ordinary@6");
    }

    @Test
    void a_lazy_timer_does_not_wake_the_node() {
        deadlines.lazyTimer(note("lazy")).at(10);
        assertThat(deadlines.wakeNanos(50)).isEqualTo(50);
        deadlines.at(20, note("exact"));
        assertThat(deadlines.wakeNanos(50)).isEqualTo(20);
        assertThat(deadlines.wakeNanos(15)).isEqualTo(15);
    }

    @Test
    void steady_activity_does_not_postpone_the_tasks_that_follow_it() {
        deadlines.whileActive(note("active"));
        for (int turn = 0; turn < 5; turn++) {
            deadlines.onActivity(20);
            loop.pass(10);
        }
        loop.pass(10);
        loop.pass(100);
        assertThat(runs).containsExactly("active@20", "active@40", "active@60");
    }
}
