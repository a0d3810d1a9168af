package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FetchTest {

    private final Fetch fetch = new Fetch(3, 40, () -> 0);

    /** {@return the number of ticks until the missing slot is requested, capped at 1,000} */
    private int ticksUntilRequest() {
        int ticks = 1;
        while (!fetch.isDue(7) && ticks < 1_000) {
            ticks++;
        }
        fetch.onRequestSent(1, 7);
        return ticks;
    }

    @Test
    void duplicate_responses_double_the_request_timeout_up_to_a_maximum_until_it_is_reset() {
        for (int duplicates = 0; duplicates < 300; duplicates++) {
            fetch.onRequestSent(1, 7);
            assertThat(ticksUntilRequest()).isEqualTo((int) Math.min(3 * Math.pow(2, duplicates), 40));
            fetch.onRepeated();
        }

        fetch.reset();

        assertThat(fetch.isUnavailable()).isFalse();
        assertThat(ticksUntilRequest()).isEqualTo(3);
    }

    @Test
    void a_running_wait_shrinks_with_the_response_time() {
        int[] responseTicks = {100};
        Fetch slow = new Fetch(3, 40, () -> responseTicks[0]);
        assertThat(slow.isDue(1)).isFalse();

        responseTicks[0] = 0;

        assertThat(slow.isDue(1)).isFalse();
        assertThat(slow.isDue(1)).isFalse();
        assertThat(slow.isDue(1)).isTrue();
    }
}
