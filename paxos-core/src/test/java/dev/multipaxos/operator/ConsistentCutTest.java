package dev.multipaxos.operator;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests the rule that only two equal rounds of confirmations prove a consistent state. */
class ConsistentCutTest {

    @Test
    void two_equal_rounds_in_a_row_give_the_cut() throws IOException {
        Iterator<Map<Integer, Long>> rounds = List.of(Map.of(1, 5L), Map.of(1, 5L, 2, 0L), Map.of(1, 5L, 2, 0L))
                .iterator();

        assertThat(ConsistentCut.repeatUntilEqual(rounds::next)).isEqualTo(Map.of(1, 5L, 2, 0L));
    }

    @Test
    void rounds_that_keep_changing_give_no_cut() throws IOException {
        AtomicLong slot = new AtomicLong();

        assertThat(ConsistentCut.repeatUntilEqual(() -> Map.of(1, 5L, 2, slot.incrementAndGet())))
                .isEmpty();
    }
}
