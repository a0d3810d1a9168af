package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests how a node tracks its latest read index, whose age decides whether a bounded-staleness read may run. */
class LastReadIndexTest {

    private long now = -50; // System.nanoTime can be negative.
    private final LastReadIndex lastReadIndex = new LastReadIndex(() -> now);

    @Test
    void the_age_of_a_read_index_counts_from_the_time_of_its_request() {
        now = 100;
        lastReadIndex.note(7, 40);
        assertThat(lastReadIndex.isYounger(59)).isFalse();
        assertThat(lastReadIndex.isYounger(60)).isTrue();
        assertThat(lastReadIndex.slot()).isEqualTo(7);
    }

    @Test
    void the_response_to_the_later_request_wins() {
        lastReadIndex.note(9, -60);
        lastReadIndex.note(8, -70);
        assertThat(lastReadIndex.slot()).isEqualTo(9);
        assertThat(lastReadIndex.isYounger(10)).isTrue();
    }

    @Test
    void a_state_that_was_never_confirmed_is_too_old_for_any_bound() {
        assertThat(lastReadIndex.isYounger(Long.MAX_VALUE)).isFalse();
        assertThat(lastReadIndex.tooOld(5)).contains("has not been confirmed since it started");
    }

    @Test
    void the_response_to_an_older_request_is_ignored_when_the_request_times_are_positive() {
        lastReadIndex.note(9, 70);
        lastReadIndex.note(8, 60);
        assertThat(lastReadIndex.slot()).isEqualTo(9);
    }
}
