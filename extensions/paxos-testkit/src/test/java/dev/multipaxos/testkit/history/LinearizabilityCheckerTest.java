package dev.multipaxos.testkit.history;

import static dev.multipaxos.testkit.history.Samples.ACKNOWLEDGING;
import static dev.multipaxos.testkit.history.Samples.COUNTER;
import static dev.multipaxos.testkit.history.Samples.MAP;
import static dev.multipaxos.testkit.history.Samples.NONE;
import static dev.multipaxos.testkit.history.Samples.QUEUE;
import static dev.multipaxos.testkit.history.Samples.change;
import static dev.multipaxos.testkit.history.Samples.get;
import static dev.multipaxos.testkit.history.Samples.put;
import static dev.multipaxos.testkit.history.Samples.remove;
import static dev.multipaxos.testkit.history.Samples.some;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.testkit.history.Specification.Step;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests hand-written histories that contain anomalies, alongside similar histories that are linearizable. The arguments
 * of an operation are: client, invocation time, return time, command, response.
 */
class LinearizabilityCheckerTest {

    private static HistoryBuilder<KeyValue.Command<String, Integer>, Optional<Integer>> map() {
        return new HistoryBuilder<>();
    }

    private static Verdict<?, ?> verdict(
            HistoryBuilder<KeyValue.Command<String, Integer>, Optional<Integer>> historyBuilder) {
        return new LinearizabilityChecker<>(MAP).check(historyBuilder.history());
    }

    private static Verdict<Integer, Integer> counter(HistoryBuilder<Integer, Integer> historyBuilder) {
        return new LinearizabilityChecker<>(COUNTER).check(historyBuilder.history());
    }

    private static void assertBlames(Verdict<?, ?> verdict, Long... ids) {
        assertThat(verdict.kind()).as(verdict.message()).isEqualTo(Verdict.Kind.NOT_LINEARIZABLE);
        assertThat(verdict.operations().stream().map(Operation::id)).containsExactly(ids);
    }

    private static void assertExplains(Verdict<?, ?> verdict, Long... ids) {
        assertThat(verdict.kind()).as(verdict.message()).isEqualTo(Verdict.Kind.LINEARIZABLE);
        assertThat(verdict.operations().stream().map(Operation::id)).containsExactly(ids);
    }

    @Test
    void an_empty_history_is_linearizable() {
        assertExplains(verdict(map()));
    }

    @Test
    void a_stale_read_is_reported_together_with_the_write_that_it_missed() {
        assertBlames(
                verdict(map().answered(1, 1, 2, put("y", 7), NONE)
                        .answered(1, 3, 4, put("x", 1), NONE)
                        .answered(2, 5, 6, get("x"), some(1))
                        .answered(1, 7, 8, put("x", 2), some(1))
                        .answered(2, 9, 10, get("x"), some(1))
                        .answered(3, 11, 12, get("x"), some(2))),
                4L,
                5L);
    }

    @Test
    void a_read_concurrent_with_a_write_sees_either_value_but_later_reads_never_go_back() {
        HistoryBuilder<KeyValue.Command<String, Integer>, Optional<Integer>> historyBuilder = map().answered(
                        1, 1, 2, put("x", 1), NONE)
                .answered(1, 3, 10, put("x", 2), some(1))
                .answered(2, 4, 5, get("x"), some(1))
                .answered(3, 6, 7, get("x"), some(2));
        assertExplains(verdict(historyBuilder), 1L, 3L, 2L, 4L);
        assertBlames(verdict(historyBuilder.answered(2, 8, 9, get("x"), some(1))), 4L, 5L);
    }

    @Test
    void a_lost_update_is_found() {
        HistoryBuilder<Integer, Integer> historyBuilder = new HistoryBuilder<>();
        historyBuilder.answered(1, 1, 4, 1, 1).answered(2, 2, 3, 1, 1);
        assertBlames(counter(historyBuilder), 1L, 2L);
    }

    @Test
    void a_lost_acknowledged_write_is_found() {
        assertBlames(verdict(map().answered(1, 1, 2, put("x", 1), NONE).answered(2, 3, 4, get("x"), NONE)), 1L, 2L);
    }

    @Test
    void a_command_that_was_applied_twice_is_found() {
        assertBlames(
                counter(new HistoryBuilder<Integer, Integer>()
                        .answered(1, 1, 2, 1, 1)
                        .answered(1, 3, 4, 0, 2)),
                2L);
    }

    @Test
    void a_call_of_unknown_outcome_may_take_effect_late_or_never() {
        assertExplains(
                counter(new HistoryBuilder<Integer, Integer>()
                        .unknown(1, 1, 2, 1)
                        .answered(2, 3, 4, 0, 0)
                        .answered(2, 5, 6, 0, 1)),
                2L,
                1L,
                3L);
        assertExplains(
                counter(new HistoryBuilder<Integer, Integer>()
                        .unknown(1, 1, 2, 1)
                        .answered(2, 3, 4, 0, 0)),
                2L);
    }

    /** Also checks that the effect of such a call cannot be undone, and cannot precede the invocation. */
    @Test
    void a_call_of_unknown_outcome_takes_effect_at_most_once() {
        assertBlames(
                counter(new HistoryBuilder<Integer, Integer>()
                        .unknown(1, 1, 2, 1)
                        .answered(2, 3, 4, 0, 1)
                        .answered(2, 5, 6, 0, 2)),
                3L);
        assertBlames(
                counter(new HistoryBuilder<Integer, Integer>()
                        .unknown(1, 1, 2, 1)
                        .answered(2, 3, 4, 0, 1)
                        .answered(2, 5, 6, 0, 0)),
                2L,
                3L);
        assertBlames(
                counter(new HistoryBuilder<Integer, Integer>()
                        .answered(2, 1, 2, 0, 1)
                        .unknown(1, 3, 4, 1)),
                1L);
    }

    @Test
    void a_failed_call_that_took_effect_is_found_and_named() {
        Verdict<?, ?> verdict = verdict(map().answered(1, 1, 2, put("x", 1), NONE)
                .notExecuted(2, 3, 4, put("x", 2))
                .answered(3, 5, 6, get("x"), some(2)));
        assertBlames(verdict, 3L);
        assertThat(verdict.message())
                .contains("The history is explained if these operations were executed,"
                        + " although they were reported as not executed")
                .containsPattern("#2 +client 2 .*Put\\[key=x, value=2].*not executed");
    }

    @Test
    void a_failed_call_without_effect_is_omitted_from_the_order() {
        assertExplains(
                verdict(map().answered(1, 1, 2, put("x", 1), NONE)
                        .notExecuted(2, 3, 4, put("x", 2))
                        .answered(3, 5, 6, get("x"), some(1))),
                1L,
                3L);
    }

    @Test
    void a_write_acknowledged_without_a_result_takes_effect_before_it_returns() {
        HistoryBuilder<KeyValue.Command<String, Integer>, Optional<Integer>> historyBuilder = map().executed(
                        1, 1, 2, put("x", 1))
                .executed(1, 3, 6, put("x", 2))
                .executed(3, 4, 5, get("x"));
        assertExplains(verdict(historyBuilder), 1L, 2L, 3L);
        assertBlames(verdict(historyBuilder.answered(2, 7, 8, get("x"), some(1))), 2L, 4L);
    }

    @Test
    void a_write_of_the_current_value_may_be_ordered_after_a_concurrent_write() {
        assertExplains(
                new LinearizabilityChecker<>(ACKNOWLEDGING)
                        .check(new HistoryBuilder<Integer, Integer>()
                                .answered(1, 1, 4, 1, 0)
                                .answered(2, 2, 3, 2, 0)
                                .answered(2, 5, 6, 0, 1)
                                .history()),
                2L,
                1L,
                3L);
    }

    /** Two equal commands overlap, and the search ignores their results. The one invoked later returns first. */
    @Test
    void equal_commands_with_ignored_results_may_be_ordered_by_return_time() {
        List<Operation<Integer, Integer>> operations = new HistoryBuilder<Integer, Integer>()
                .answered(1, 1, 10, 1, 9)
                .answered(2, 2, 3, 1, 9)
                .answered(3, 4, 5, 0, 1)
                .answered(3, 6, 7, 0, 2)
                .history()
                .operations();
        assertThat(new Search<>(COUNTER, operations, Set.of(1L, 2L), 1_000).run())
                .isEqualTo(Search.Result.FOUND);
    }

    @Test
    @SuppressWarnings("NullAway") // NullAway cannot infer that these type arguments are nullable
    void null_is_a_valid_response_and_a_valid_state() {
        Specification<String, String, String> last = Specification.of(null, (before, word) -> new Step<>(word, before));
        HistoryBuilder<String, String> historyBuilder =
                new HistoryBuilder<String, String>().answered(1, 1, 2, "a", null);
        assertExplains(new LinearizabilityChecker<>(last).check(historyBuilder.history()), 1L);
        Verdict<String, String> verdict = new LinearizabilityChecker<>(last)
                .check(historyBuilder.answered(1, 3, 4, "b", null).history());
        assertBlames(verdict, 1L, 2L);
        assertThat(verdict.message())
                .contains("If null means that the result is unknown, record Outcome.Executed instead.");
    }

    @Test
    void writes_that_do_not_overlap_keep_their_order() {
        assertBlames(
                new LinearizabilityChecker<>(QUEUE)
                        .check(new HistoryBuilder<Integer, Integer>()
                                .answered(1, 1, 2, 7, 7)
                                .answered(2, 3, 4, 8, 8)
                                .answered(3, 5, 6, 0, 8)
                                .answered(3, 7, 8, 0, 7)
                                .history()),
                1L,
                3L);
        assertExplains(
                new LinearizabilityChecker<>(QUEUE)
                        .check(new HistoryBuilder<Integer, Integer>()
                                .answered(1, 1, 3, 7, 7)
                                .answered(2, 2, 4, 8, 8)
                                .answered(3, 5, 6, 0, 8)
                                .answered(3, 7, 8, 0, 7)
                                .history()),
                2L,
                1L,
                3L,
                4L);
    }

    @Test
    void a_read_from_the_future_is_found() {
        assertBlames(verdict(map().answered(1, 1, 2, get("x"), some(1)).answered(2, 3, 4, put("x", 1), NONE)), 1L);
    }

    @Test
    void a_value_that_no_client_wrote_is_found() {
        assertBlames(verdict(map().answered(1, 1, 4, put("x", 1), NONE).answered(2, 2, 3, get("x"), some(2))), 2L);
    }

    @Test
    void two_callers_cannot_both_win_a_compare_and_set() {
        assertBlames(
                verdict(map().answered(1, 1, 4, change("lock", NONE, 1), NONE)
                        .answered(2, 2, 3, change("lock", NONE, 2), NONE)),
                1L,
                2L);
        assertExplains(
                verdict(map().answered(1, 1, 4, change("lock", NONE, 1), some(2))
                        .answered(2, 2, 3, change("lock", NONE, 2), NONE)
                        .answered(2, 5, 6, remove("lock"), some(2))),
                2L,
                1L,
                3L);
    }

    @Test
    void operations_with_equal_return_and_invocation_times_overlap() {
        assertExplains(verdict(map().answered(1, 1, 2, put("x", 1), NONE).answered(2, 2, 3, get("x"), NONE)), 2L, 1L);
    }

    /** A partition is a part of the history that the checker searches separately. */
    @Test
    void the_orders_found_per_partition_are_merged_into_one_order_that_respects_real_time() {
        assertExplains(
                verdict(map().answered(1, 1, 9, put("x", 1), NONE)
                        .answered(2, 2, 3, put("y", 1), NONE)
                        .answered(2, 4, 5, get("x"), NONE)
                        .answered(2, 6, 7, get("y"), some(1))),
                2L,
                3L,
                1L,
                4L);
    }

    @Test
    void a_counterexample_is_printed_as_a_table() {
        Verdict<?, ?> verdict = verdict(map().answered(1, 1, 2, put("x", 1), NONE)
                .unknown(3, 2, 9, put("x", 3))
                .answered(1, 3, 6, put("x", 2), some(1))
                .answered(2, 7, 8, get("x"), some(1)));
        assertThat(verdict.message().lines().map(String::strip))
                .containsExactly(
                        "NOT LINEARIZABLE: no order explains these results on x, regardless of the other operations",
                        "#3  client 1          3        6      |-|       Put[key=x, value=2]  -> Optional[1]",
                        "#4  client 2          7        8          |-|   Get[key=x]  -> Optional[1]",
                        "Others (2):",
                        "#1  client 1          1        2  |-|           Put[key=x, value=1]  -> Optional.empty",
                        "#2  client 3          2        9    |-------->  Put[key=x, value=3]  unknown");
        assertThatThrownBy(verdict::orThrow).isInstanceOf(AssertionError.class).hasMessage(verdict.message());
    }

    /**
     * Builds a history that is expensive to check. Each order of the overlapping calls gives a different queue, and
     * none of these orders produces the response of the last call, so the checker must try them all.
     */
    private static HistoryBuilder<Integer, Integer> hard(int calls) {
        HistoryBuilder<Integer, Integer> historyBuilder = new HistoryBuilder<>();
        for (int i = 1; i <= calls; i++) {
            historyBuilder.unknown(i, 1, 2, i);
        }
        return historyBuilder.answered(0, 3, 4, 0, -1);
    }

    private static final Specification<List<Integer>, Integer, Integer> QUEUES =
            Specification.of(List.of(), Samples::queue, number -> number == 1_000);

    @Test
    void a_search_that_exceeds_its_step_limit_is_undecided_and_explains_how_to_raise_the_limit() {
        Verdict<Integer, Integer> verdict = new LinearizabilityChecker<>(QUEUE, 10_000).check(hard(40).history());
        assertThat(verdict.kind()).isEqualTo(Verdict.Kind.UNDECIDED);
        assertThat(verdict.steps()).isEqualTo(10_000);
        assertThat(verdict.message())
                .startsWith(
                        "UNDECIDED: 10000 steps were not enough for partition the whole object, 41 operations, 40 of"
                                + " them without a response;"
                                + " raise stepsMax in LinearizabilityChecker(specification, stepsMax), ");
        assertThatThrownBy(verdict::orThrow).isInstanceOf(AssertionError.class);
        assertBlames(new LinearizabilityChecker<>(QUEUE).check(hard(5).history()), 6L);
    }

    @Test
    void a_violation_in_one_partition_is_reported_even_if_another_is_undecided() {
        History<Integer, Integer> history = hard(40).answered(1, 5, 6, 1_000, 7).history();
        assertBlames(new LinearizabilityChecker<>(QUEUES, 10_000).check(history), 42L);
    }

    @Test
    void many_writes_of_unknown_outcome_keep_the_search_of_a_register_small() {
        HistoryBuilder<KeyValue.Command<String, Integer>, Optional<Integer>> historyBuilder = map();
        for (int i = 0; i < 400; i++) {
            historyBuilder.unknown(i, 1, 2, put("x", i));
        }
        Verdict<?, ?> verdict = verdict(historyBuilder.answered(400, 3, 4, get("x"), some(-1)));
        assertBlames(verdict, 401L);
        assertThat(verdict.steps()).isLessThan(1_000_000);
    }

    @Test
    void equal_commands_of_unknown_outcome_are_treated_as_interchangeable() {
        HistoryBuilder<Integer, Integer> historyBuilder = new HistoryBuilder<>();
        for (int i = 0; i < 60; i++) {
            historyBuilder.unknown(i, i, i + 1, 1);
        }
        Verdict<Integer, Integer> verdict = counter(historyBuilder.answered(100, 100, 101, 0, 61));
        assertBlames(verdict, 61L);
        assertThat(verdict.steps()).isLessThan(1_000);
    }
}
