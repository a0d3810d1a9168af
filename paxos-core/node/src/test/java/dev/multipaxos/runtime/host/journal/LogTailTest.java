package dev.multipaxos.runtime.host.journal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the records that a host keeps in memory for a continuous backup. */
class LogTailTest {
    private final RequestBudget budget = new RequestBudget(1, 1_000);
    private final LogTail tail = new LogTail(budget, 10);

    private boolean add(long slot, String value) {
        return tail.add(1, slot, Bytes.utf8(slot + "="), Bytes.utf8(value));
    }

    private List<String> take(long from, long to) {
        return tail.take(from, to, 100).stream()
                .map(record -> record.content().toUtf8())
                .toList();
    }

    @Test
    void the_last_vote_in_a_slot_replaces_an_earlier_vote() {
        add(11, "never chosen");
        add(12, "b");
        add(11, "a");

        assertThat(take(11, 12)).containsExactly("11=a", "12=b");
    }

    @Test
    void a_request_for_slots_outside_the_tail_returns_nothing() {
        add(10, "again");
        add(11, "a");
        add(13, "c");

        assertThat(take(10, 13)).isEmpty();
        assertThat(take(11, 13)).containsExactly("11=a");
        assertThat(take(11, 13)).isEmpty();
        assertThat(take(13, 13)).containsExactly("13=c");
    }

    @Test
    void reading_a_slot_frees_its_memory_for_later_slots() {
        assertThat(add(11, "x".repeat(800))).isTrue();
        assertThat(take(11, 11)).hasSize(1);

        assertThat(add(12, "x".repeat(800))).isTrue();
        assertThat(add(13, "x".repeat(800))).isFalse();
    }
}
