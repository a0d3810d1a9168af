package dev.multipaxos.core;

import static dev.multipaxos.core.Cluster.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.core.Message.Entry;
import dev.multipaxos.core.Message.Promise;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how a candidate merges the promises that it receives. */
class RecoveryTest {

    private static final Ballot ASKED = new Ballot(9, 1);
    private static final Entry OLD_VOTE = new Entry(1, new Ballot(1, 1), value("old"), false);
    private static final Entry NEW_VOTE = new Entry(1, new Ballot(2, 1), value("new"), false);
    private static final Entry CHOICE = new Entry(1, new Ballot(1, 1), value("chosen"), true);

    private final Recovery recovery = new Recovery(3, 1);

    private boolean receivePromise(int seat, Entry entry) {
        return recovery.onPromise(seat, new Promise(ASKED, 1, 1, Long.MAX_VALUE, List.of(entry), 0, 0));
    }

    @Test
    void the_vote_with_the_highest_ballot_wins() {
        receivePromise(0, OLD_VOTE);
        receivePromise(1, NEW_VOTE);
        receivePromise(2, OLD_VOTE);
        assertThat(recovery.entry(1)).isEqualTo(NEW_VOTE);
    }

    @Test
    void a_chosen_value_wins_over_every_vote_regardless_of_arrival_order() {
        receivePromise(0, NEW_VOTE);
        receivePromise(1, CHOICE);
        assertThat(recovery.entry(1)).isEqualTo(CHOICE);
        receivePromise(2, NEW_VOTE);
        assertThat(recovery.entry(1)).isEqualTo(CHOICE);
    }

    @Test
    void two_chosen_values_in_one_slot_stop_the_node() {
        receivePromise(0, CHOICE);
        assertThatThrownBy(() -> receivePromise(1, new Entry(1, new Ballot(3, 1), value("another"), true)))
                .isInstanceOf(InvariantViolation.class)
                .hasMessageContaining("slot 1");
    }

    @Test
    void a_duplicate_promise_or_a_promise_for_another_request_is_ignored() {
        assertThat(receivePromise(0, OLD_VOTE)).isTrue();
        assertThat(receivePromise(0, OLD_VOTE)).isFalse();
        assertThat(recovery.onPromise(1, new Promise(ASKED, 2, 2, Long.MAX_VALUE, List.of(), 0, 0)))
                .isFalse();
        assertThat(recovery.complete()).isEqualTo(0b1);
    }
}
