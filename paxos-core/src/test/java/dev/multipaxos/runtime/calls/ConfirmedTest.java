package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ConfirmedTest {

    private long now = -50; // as System.nanoTime may be
    private final Confirmed confirmed = new Confirmed(() -> now);

    @Test
    void a_state_is_as_old_as_the_question_for_it() {
        now = 100;
        confirmed.note(7, 40);
        assertThat(confirmed.isYounger(59)).isFalse();
        assertThat(confirmed.isYounger(60)).isTrue();
        assertThat(confirmed.slot()).isEqualTo(7);
    }

    @Test
    void of_two_answers_the_one_counts_that_was_asked_for_later() {
        confirmed.note(9, -60);
        confirmed.note(8, -70);
        assertThat(confirmed.slot()).isEqualTo(9);
        assertThat(confirmed.isYounger(10)).isTrue();
    }

    @Test
    void nothing_is_young_that_was_never_confirmed() {
        assertThat(confirmed.isYounger(Long.MAX_VALUE)).isFalse();
        assertThat(confirmed.tooOld(5)).contains("never confirmed since its start");
    }

    @Test
    void an_answer_to_an_older_question_does_not_count_on_a_clock_above_zero_either() {
        confirmed.note(9, 70);
        confirmed.note(8, 60);
        assertThat(confirmed.slot()).isEqualTo(9);
    }
}
