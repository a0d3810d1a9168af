package dev.multipaxos.sender;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PendingChangeLeadersTest {

    private static final long SECOND = 1_000_000_000;

    private final PendingChangeLeaders leaders = new PendingChangeLeaders(7);

    /**
     * The caller has asked two successive leaders for a membership change, and then cancels the change. It stops
     * waiting once both leaders have reported that they will never propose the change.
     */
    @Test
    void a_cancellation_is_complete_once_every_asked_leader_has_confirmed_it() {
        leaders.onRequestSent(1);
        leaders.onRequestSent(2);
        assertThat(leaders.isDone(false, 0)).isFalse();
        assertThat(leaders.isDone(true, 0)).isFalse();
        leaders.refused(2);
        assertThat(leaders.isDone(true, SECOND)).isFalse();
        leaders.refused(1);
        assertThat(leaders.isDone(true, SECOND)).isTrue();
    }

    @Test
    void cancellation_waits_only_five_seconds_for_an_unresponsive_leader() {
        leaders.onRequestSent(1);
        assertThat(leaders.isDone(true, 100 * SECOND)).isFalse();
        assertThat(leaders.isDone(true, 104 * SECOND)).isFalse();
        assertThat(leaders.isDone(true, 105 * SECOND)).isTrue();
        assertThat(leaders.areNone()).isFalse();
    }

    @Test
    void to_string_lists_the_leaders_as_the_start_of_a_sentence() {
        leaders.onRequestSent(3);
        assertThat(leaders).hasToString("node 3 was");
        leaders.onRequestSent(1);
        assertThat(leaders).hasToString("nodes 1, 3 were");
    }
}
