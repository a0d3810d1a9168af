package dev.multipaxos.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/**
 * Tests the search for a consistent cut, which is a state that all groups of a backup had at one moment. In each round,
 * a quorum of each group confirms the end of its log. A cut is proven only if two rounds in a row report the same ends.
 */
class ConsistentCutTest {

    @Test
    void two_equal_rounds_in_a_row_give_the_cut() throws IOException {
        Iterator<Map<Integer, Long>> rounds = List.of(Map.of(1, 5L), Map.of(1, 5L, 2, 0L), Map.of(1, 5L, 2, 0L))
                .iterator();

        assertThat(ConsistentCut.repeatUntilEqual(rounds::next)).isEqualTo(Map.of(1, 5L, 2, 0L));
    }

    @Test
    void no_consistent_state_is_found_while_a_log_grows_in_every_round() throws IOException {
        AtomicLong slot = new AtomicLong();

        assertThat(ConsistentCut.repeatUntilEqual(() -> Map.of(1, 5L, 2, slot.incrementAndGet())))
                .isEmpty();
    }
}
