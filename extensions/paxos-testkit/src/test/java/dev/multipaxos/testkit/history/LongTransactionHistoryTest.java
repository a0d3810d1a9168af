package dev.multipaxos.testkit.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.testkit.history.Anomaly.Kind;
import dev.multipaxos.testkit.history.Transaction.Status;
import dev.multipaxos.testkit.history.TransactionChecker.Order;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/**
 * Tests very long histories. At this length, a recursive checker would overflow the stack, and a graph with one edge
 * for each pair of transactions would exhaust the heap.
 */
class LongTransactionHistoryTest {

    private static final int LENGTH = 50_000;

    private final List<Transaction<String, Integer>> history = new ArrayList<>();

    @Test
    void a_stale_read_after_a_long_history_is_reported_as_a_cycle_of_two_transactions() {
        for (int i = 0; i < LENGTH; i++) {
            add(i, i + 3, List.of(Step.read("r", i % 5 == 0 ? null : i - 1), Step.write("r", i % 5 == 4 ? null : i)));
        }
        add(LENGTH, LENGTH, List.of(Step.read("r", null)));
        assertThat(TransactionChecker.byTimestamps(history, Order.REAL_TIME)).isEmpty();
        assertThat(TransactionChecker.byDependencies(history, Order.REAL_TIME)).isEmpty();

        add(LENGTH + 9, LENGTH + 9, List.of(Step.read("r", 100)));
        Anomaly anomaly =
                TransactionChecker.byDependencies(history, Order.REAL_TIME).orElseThrow();
        assertThat(anomaly.kind()).isEqualTo(Kind.G_SINGLE);
        assertThat(anomaly.transactions()).containsExactlyInAnyOrder(history.get(101), history.get(LENGTH + 1));
    }

    @Test
    void a_history_of_many_reads_followed_by_many_appends_is_serializable() {
        for (int i = 0; i < LENGTH / 2; i++) {
            add(0, 1, List.of(Step.readList("x", List.of())));
        }
        for (int i = 0; i < LENGTH / 2; i++) {
            add(2, 3, List.of(Step.append("x", i)));
        }
        assertThat(TransactionChecker.byDependencies(history, Order.REAL_TIME)).isEmpty();
    }

    @Test
    void a_cycle_through_ten_thousand_transactions_is_found() {
        int length = 10_000;
        for (int i = 0; i < length; i++) {
            add(0, 1, List.of(Step.read("r" + i, null), Step.write("r" + (i + 1) % length, i)));
        }
        Anomaly anomaly = TransactionChecker.byDependencies(history, Order.ANY).orElseThrow();
        assertThat(anomaly.kind()).isEqualTo(Kind.G2);
        assertThat(anomaly.transactions()).hasSize(length);
    }

    private void add(long begin, long end, List<Step<String, Integer>> steps) {
        int n = history.size();
        history.add(new Transaction<>(n, begin, end, Status.COMMITTED, OptionalLong.of(n), steps));
    }
}
