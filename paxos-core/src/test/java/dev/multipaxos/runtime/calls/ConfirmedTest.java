package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ConfirmedTest {

    private long now = -50; // System.nanoTime can be negative.
    private final Confirmed confirmed = new Confirmed(() -> now);

    @Test
    void the_age_of_a_read_index_counts_from_the_time_of_its_request() {
        now = 100;
        confirmed.note(7, 40);
        assertThat(confirmed.isYounger(59)).isFalse();
        assertThat(confirmed.isYounger(60)).isTrue();
        assertThat(confirmed.slot()).isEqualTo(7);
    }

    @Test
    void the_response_to_the_later_request_wins() {
        confirmed.note(9, -60);
        confirmed.note(8, -70);
        assertThat(confirmed.slot()).isEqualTo(9);
        assertThat(confirmed.isYounger(10)).isTrue();
    }

    @Test
    void a_state_that_was_never_confirmed_is_too_old_for_any_bound() {
        assertThat(confirmed.isYounger(Long.MAX_VALUE)).isFalse();
        assertThat(confirmed.tooOld(5)).contains("never confirmed since its start");
    }

    @Test
    void the_response_to_an_older_request_is_also_ignored_when_the_clock_is_positive() {
        confirmed.note(9, 70);
        confirmed.note(8, 60);
        assertThat(confirmed.slot()).isEqualTo(9);
    }
}
