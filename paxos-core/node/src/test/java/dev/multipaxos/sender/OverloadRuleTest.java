package dev.multipaxos.sender;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OverloadRuleTest {
    private static final long MILLI = 1_000_000;

    private record Call(long queuedNanos, long timeoutNanos, long sequence, long budgetRefusals)
            implements OverloadRule.Call {}

    private int refused;
    private long nowNanos;
    private final OverloadRule<Call> rule = new OverloadRule<>(new ClientSession<>(16), call -> refused++, 0);

    private void offer(int commands) {
        for (int i = 0; i < commands; i++) {
            rule.offer(new Call(nowNanos, 4_000 * MILLI, 0, 0));
        }
    }

    private void serve(int commands) {
        for (int i = 0; i < commands && rule.unnumbered().poll() != null; i++) {
            rule.onServed(1, nowNanos);
        }
    }

    /** Serves 100 commands per second, while the caller offers a multiple of that. */
    private void run(int times, int millis) {
        for (int passed = 0; passed < millis; passed += 10) {
            nowNanos += 10 * MILLI;
            offer(times);
            serve(1);
        }
    }

    @Test
    void an_overload_outlasts_a_batch_that_serves_all_pending_commands() {
        run(2, 7_000);
        serve(Integer.MAX_VALUE);
        run(2, 2_000);

        assertThat(rule.unnumbered()).hasSizeLessThan(50);
    }

    @Test
    void a_burst_is_accepted_once_the_caller_has_offered_no_more_than_it_is_served() {
        run(2, 7_000);
        run(1, 1_000);
        int before = refused;
        offer(300);

        assertThat(refused).isPositive().isEqualTo(before);
    }

    @Test
    void no_command_displaces_others_while_the_caller_offers_less_than_it_is_served() {
        run(2, 7_250);
        Call call = new Call(nowNanos, 4_000 * MILLI, 0, 0);
        assertThat(rule.sheds(call)).isTrue();

        // The period in which the excess has ended still counts as overloaded.
        nowNanos += 500 * MILLI;
        serve(1);
        serve(2);
        offer(1);

        assertThat(rule.sheds(call)).isFalse();
    }

    @Test
    void a_burst_is_accepted_once_the_caller_has_waited_for_its_results() {
        run(2, 7_000);
        run(0, 300);
        int before = refused;
        offer(300);

        assertThat(refused).isPositive().isEqualTo(before);
    }
}
