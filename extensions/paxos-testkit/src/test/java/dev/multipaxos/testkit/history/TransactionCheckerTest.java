package dev.multipaxos.testkit.history;

import static dev.multipaxos.testkit.history.Step.append;
import static dev.multipaxos.testkit.history.Step.read;
import static dev.multipaxos.testkit.history.Step.write;
import static dev.multipaxos.testkit.history.Transaction.Status.ABORTED;
import static dev.multipaxos.testkit.history.Transaction.Status.COMMITTED;
import static dev.multipaxos.testkit.history.Transaction.Status.UNKNOWN;
import static dev.multipaxos.testkit.history.TransactionChecker.byDependencies;
import static dev.multipaxos.testkit.history.TransactionChecker.byTimestamps;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.multipaxos.testkit.history.Anomaly.Kind;
import dev.multipaxos.testkit.history.Transaction.Status;
import dev.multipaxos.testkit.history.TransactionChecker.Order;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/**
 * Tests each anomaly together with a similar history that is serializable. The names G0, G1a, G1b, G1c and G-single are
 * Adya's terms for isolation anomalies. Also tests the invalid inputs that the checker rejects.
 */
class TransactionCheckerTest {

    @Test
    void the_report_lists_each_dependency_when_two_transactions_miss_each_others_write() {
        List<Transaction<String, Integer>> history = List.of(
                new Transaction<>(
                        1,
                        10,
                        20,
                        Status.COMMITTED,
                        OptionalLong.empty(),
                        List.of(Step.readList("x", List.of()), Step.append("y", 1))),
                new Transaction<>(
                        2,
                        12,
                        22,
                        Status.COMMITTED,
                        OptionalLong.empty(),
                        List.of(Step.readList("y", List.of()), Step.append("x", 2))));

        Optional<Anomaly> anomaly = TransactionChecker.byDependencies(history, Order.REAL_TIME);

        assertThat(anomaly.orElseThrow()).hasToString("""
                G2, a cycle with several missed writes:
                  T0 -> T1: T0 read x = [], without the 2 that T1 appended
                  T1 -> T0: T1 read y = [], without the 1 that T0 appended
                where
                  T0 = client 1 [10, 20] committed: read x = [], append 1 to y
                  T1 = client 2 [12, 22] committed: read y = [], append 2 to x""");
        assertThat(anomaly.orElseThrow().transactions()).isEqualTo(history);
        assertThat(anomaly.orElseThrow().needs()).isEqualTo(Order.ANY);
        new Run().ok(list("x"), append("y", 1)).ok(list("y", 1), append("x", 2)).isSerializable();
    }

    @Test
    void writes_in_opposite_orders_are_g0() {
        Run run = new Run().ok(append("x", 1), append("y", 1)).ok(append("x", 2), append("y", 2));
        run.ok(list("x", 1, 2), list("y", 2, 1)).has(Kind.G0, Kind.WRONG_READ);
        run.ok(list("x", 1, 2), list("y", 1, 2)).isSerializable();
    }

    @Test
    void a_read_of_an_aborted_write_is_g1a() {
        Run run = new Run().then(ABORTED, append("x", 1), write("r", 1));
        run.ok(list("x", 1)).has(Kind.G1A, Kind.G1A);
        run.ok(read("r", 1)).has(Kind.G1A, Kind.G1A);
        run.ok(list("x"), read("r", null)).isSerializable();
    }

    @Test
    void a_read_of_an_intermediate_write_is_g1b() {
        Run run = new Run().ok(append("x", 1), append("x", 2), write("r", 1), write("r", 2));
        run.ok(list("x", 1)).has(Kind.G1B, Kind.WRONG_READ);
        run.ok(read("r", 1)).has(Kind.G1B, Kind.WRONG_READ);
        run.ok(list("x", 1, 2), read("r", 2)).isSerializable();
    }

    @Test
    void two_transactions_that_read_each_others_write_are_g1c() {
        new Run()
                .ok(append("x", 1), list("y", 2))
                .ok(append("y", 2), list("x", 1))
                .has(Kind.G1C, Kind.WRONG_READ);
        new Run().ok(append("x", 1), list("y")).ok(append("y", 2), list("x", 1)).isSerializable();
    }

    @Test
    void a_lost_update_is_g_single_on_a_register() {
        Run run = new Run().ok(read("r", null), write("r", 1));
        run.ok(read("r", null), write("r", 2)).has(Kind.G_SINGLE, Kind.WRONG_READ);
        run.ok(read("r", 1), write("r", 2)).isSerializable();
    }

    @Test
    void an_appended_element_that_is_never_read_is_ordered_after_those_that_are_read() {
        Run run = new Run().ok(append("x", 1), append("y", 1));
        run.ok(list("x", 1), list("y")).has(Kind.G_SINGLE, Kind.WRONG_READ);
        run.ok(append("y", 2), list("x", 1)).ok(list("y", 2)).has(Kind.G1C, Kind.WRONG_READ);
        run.ok(list("x", 1), list("y", 1)).isSerializable();
    }

    /** Of any two reads, one must be a prefix of the other. No read may contain an unwritten or duplicate element. */
    @Test
    void reads_of_a_list_must_be_consistent() {
        Run run = new Run().ok(append("x", 1)).ok(append("x", 2)).ok(list("x", 1, 2));
        run.ok(list("x", 2, 1)).has(Kind.INCOMPATIBLE_ORDER, Kind.WRONG_READ);
        run.ok(list("x", 1, 2, 3)).has(Kind.NEVER_WRITTEN, Kind.NEVER_WRITTEN);
        run.ok(list("x", 1, 2, 1)).has(Kind.DUPLICATE, Kind.WRONG_READ);
        run.ok(list("x", 1, 2)).isSerializable();
    }

    @Test
    void a_transaction_sees_its_own_earlier_writes_but_not_its_later_ones() {
        new Run().ok(append("x", 1), list("x")).has(Kind.OWN_WRITES, Kind.OWN_WRITES);
        new Run().ok(write("r", 1), read("r", null)).has(Kind.OWN_WRITES, Kind.OWN_WRITES);
        new Run().ok(list("x", 1), append("x", 1)).has(Kind.OWN_WRITES, Kind.WRONG_READ);
        new Run().ok(append("x", 1), list("x", 1), write("r", 1), read("r", 1)).isSerializable();
    }

    @Test
    void a_stale_read_is_an_anomaly_only_under_real_time_or_client_order() {
        Transaction<String, Integer> writer = at(1, 0, 5, 20, append("x", 1));
        for (Order order : Order.values()) {
            for (Optional<Anomaly> found : both(List.of(writer, at(2, 6, 7, 10, list("x"))), order)) {
                assertThat(found.filter(Anomaly::needsRealTime).isPresent()).isEqualTo(order == Order.REAL_TIME);
            }
            for (Optional<Anomaly> found : both(List.of(writer, at(1, 6, 7, 10, list("x"))), order)) {
                assertThat(found.filter(Anomaly::needsClientOrder).isPresent()).isEqualTo(order != Order.ANY);
            }
            assertThat(both(List.of(writer, at(1, 5, 7, 10, list("x"))), order)).allMatch(Optional::isEmpty);
        }
    }

    /**
     * At the same timestamp, read-only transactions are ordered after writers. Two writers may share a timestamp only
     * if neither writes a key that the other reads or writes.
     */
    @Test
    void transactions_may_share_a_timestamp() {
        Transaction<String, Integer> writer = at(1, 0, 5, 7, write("r", 1));
        assertThat(kindOf(writer, at(2, 6, 9, 7, read("r", 1)))).isEmpty();
        assertThat(kindOf(writer, at(2, 0, 9, 7, read("r", null)))).contains(Kind.WRONG_READ);
        assertThat(kindOf(writer, at(2, 0, 9, 7, write("s", 2)))).isEmpty();
        assertThat(kindOf(writer, at(2, 0, 9, 7, write("r", 2)))).contains(Kind.EQUAL_TIMESTAMPS);
        assertThat(kindOf(at(2, 0, 9, 7, read("r", null), write("s", 2)), writer))
                .contains(Kind.EQUAL_TIMESTAMPS);
        assertThat(kindOf(writer, at(2, 6, 9, 7, write("s", 2)))).contains(Kind.TIMESTAMP_ORDER);
    }

    @Test
    void a_transaction_of_unknown_outcome_counts_as_committed_only_if_one_of_its_writes_was_read() {
        Run run = new Run().then(UNKNOWN, append("x", 1), append("y", 1));
        run.ok(list("x"), list("y")).ok(list("x"), list("y")).isSerializable();
        run.ok(list("x", 1), list("y", 1)).isSerializable();
        run.ok(list("x", 1), list("y")).has(Kind.G_SINGLE, Kind.WRONG_READ);

        Run second = run.then(UNKNOWN, list("x", 1), append("z", 1));
        second.ok(list("z"), list("y")).isSerializable();
        second.ok(list("z", 1), list("y")).has(Kind.G_SINGLE, Kind.WRONG_READ);
    }

    @Test
    void reading_a_register_as_absent_after_a_write_and_before_the_deletion_is_an_anomaly() {
        Run run = new Run().ok(write("r", 1));
        run.ok(read("r", null)).ok(write("r", null)).has(Kind.G_SINGLE, Kind.WRONG_READ);
        run.ok(write("r", null)).ok(read("r", null)).isSerializable();
    }

    @Test
    void a_deletion_of_unknown_outcome_counts_as_committed_once_a_read_finds_the_key_absent() {
        Run run = new Run().ok(write("r", 1)).then(UNKNOWN, write("r", null), write("s", 2));
        run.ok(read("r", 1), read("s", null)).isSerializable();
        run.ok(read("r", null)).isSerializable();
        assertThat(byTimestamps(run.ok(read("r", null), read("s", null)).history(), Order.ANY))
                .isPresent();
    }

    /**
     * {@code byDependencies} rejects a history that writes the same value twice to one key. {@code byTimestamps}
     * accepts such a history, provided that the outcomes of both writes are known.
     */
    @Test
    void only_the_timestamp_check_allows_a_value_to_be_written_twice() {
        Run run = new Run().ok(write("r", 1));
        assertThat(byTimestamps(run.ok(write("r", 1)).history(), Order.ANY)).isEmpty();
        assertThatIllegalArgumentException()
                .isThrownBy(() ->
                        byDependencies(run.then(ABORTED, write("r", 1)).history(), Order.ANY))
                .withMessageContainingAll("1 is written to r twice", "a unique value for each write", "T0 = ", "T1 = ");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> byTimestamps(run.then(UNKNOWN, write("r", 1)).history(), Order.ANY));
    }

    @Test
    void a_missing_timestamp_is_rejected_only_where_it_is_needed() {
        Transaction<String, Integer> stamped = at(1, 0, 1, 7, write("r", 1));
        List<Transaction<String, Integer>> reading = List.of(stamped, unstamped(COMMITTED, read("r", 1)));
        assertThat(byDependencies(reading, Order.REAL_TIME)).isEmpty();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> byTimestamps(reading, Order.ANY))
                .withMessageContainingAll("T1 has no timestamp", "record the timestamp");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> byDependencies(List.of(stamped, unstamped(COMMITTED, write("r", 2))), Order.ANY))
                .withMessageContainingAll("T1 has no timestamp", "writes to r");

        Transaction<String, Integer> unknown = unstamped(UNKNOWN, write("r", 2));
        assertThat(both(List.of(stamped, unknown), Order.REAL_TIME)).allMatch(Optional::isEmpty);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> byTimestamps(List.of(unknown, at(1, 0, 1, 7, read("r", 2))), Order.ANY))
                .withMessageContaining("T0, whose outcome is unknown");
    }

    /** A key must not be used as both a list and a register, and a transaction must not end before it begins. */
    @Test
    void malformed_transactions_are_rejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new Run().ok(append("x", 1)).ok(read("x", 1)).isSerializable())
                .withMessageContainingAll("x is used both as a list and as a register", "T1 = ");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> at(1, 5, 4, 0, list("x")))
                .withMessageContaining("cannot have ended at 4");
    }

    @Test
    void an_empty_history_and_an_empty_transaction_are_serializable() {
        new Run().isSerializable();
        assertThat(both(List.of(unstamped(COMMITTED)), Order.REAL_TIME)).allMatch(Optional::isEmpty);
    }

    /** Builds a history of consecutive transactions with rising timestamps. */
    private record Run(List<Transaction<String, Integer>> history) {
        Run() {
            this(List.of());
        }

        @SafeVarargs
        @SuppressWarnings("varargs")
        final Run ok(Step<String, Integer>... steps) {
            return then(COMMITTED, steps);
        }

        @SafeVarargs
        @SuppressWarnings("varargs")
        final Run then(Status status, Step<String, Integer>... steps) {
            int n = history.size();
            List<Transaction<String, Integer>> longer = new ArrayList<>(history);
            longer.add(new Transaction<>(n, 2L * n, 2L * n + 1, status, OptionalLong.of(n), List.of(steps)));
            return new Run(longer);
        }

        void has(Kind withoutTrust, Kind inReplay) {
            assertThat(byDependencies(history, Order.REAL_TIME).map(Anomaly::kind))
                    .contains(withoutTrust);
            assertThat(byTimestamps(history, Order.REAL_TIME).map(Anomaly::kind))
                    .contains(inReplay);
        }

        void isSerializable() {
            assertThat(both(history, Order.REAL_TIME)).allMatch(Optional::isEmpty);
        }
    }

    private static List<Optional<Anomaly>> both(List<Transaction<String, Integer>> history, Order order) {
        return List.of(byDependencies(history, order), byTimestamps(history, order));
    }

    private static Optional<Kind> kindOf(Transaction<String, Integer> a, Transaction<String, Integer> b) {
        return byTimestamps(List.of(a, b), Order.REAL_TIME).map(Anomaly::kind);
    }

    private static Step<String, Integer> list(String key, Integer... elements) {
        return Step.readList(key, List.of(elements));
    }

    @SafeVarargs
    @SuppressWarnings("varargs")
    private static Transaction<String, Integer> at(
            int client, long begin, long end, long timestamp, Step<String, Integer>... steps) {
        return new Transaction<>(client, begin, end, COMMITTED, OptionalLong.of(timestamp), List.of(steps));
    }

    @SafeVarargs
    @SuppressWarnings("varargs")
    private static Transaction<String, Integer> unstamped(Status status, Step<String, Integer>... steps) {
        return new Transaction<>(9, 0, 9, status, OptionalLong.empty(), List.of(steps));
    }
}
