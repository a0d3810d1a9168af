package dev.multipaxos.runtime.state.divergence;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.runtime.base.loop.SteppedLoop;
import dev.multipaxos.runtime.state.execution.ExecutedHistory;
import dev.multipaxos.runtime.state.execution.IntervalDigest;
import dev.multipaxos.wire.HistoryDigest;
import dev.multipaxos.wire.peer.ControlMessage.ReplicaDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how node 1 compares its digests with those of the other members. A digest summarizes a member's results for one
 * interval of the log.
 */
class DivergenceDetectorTest {

    private static final long PROGRAM = 17;
    private static final int FORMAT = 3;
    private static final long TIMEOUT_NANOS = 5_000;
    private static final long HOUR = 3_600_000_000_000L;

    private Set<Integer> holders = Set.of(1, 2, 3, 4);
    private final List<ReplicaDigest> sentDigests = new ArrayList<>();
    private final List<StorageRefused> stops = new ArrayList<>();
    private final List<String> reports = new ArrayList<>();
    private final SteppedLoop loop = new SteppedLoop(-HOUR);

    private final DivergenceDetector.Context context = new DivergenceDetector.Context() {
        @Override
        public Set<Integer> holders() {
            return holders;
        }

        @Override
        public Set<Integer> members() {
            return holders();
        }

        @Override
        public boolean hasHistory() {
            return true;
        }

        @Override
        public boolean isConnected(int peer) {
            return true;
        }

        @Override
        public void send(int peer, ReplicaDigest digest) {
            sentDigests.add(digest);
        }

        @Override
        public void broadcast(ReplicaDigest digest) {
            sentDigests.add(digest);
        }

        @Override
        public void stop(StorageRefused why) {
            stops.add(why);
        }

        @Override
        public String replacementAdvice(int member) {
            return "replace it";
        }

        @Override
        public void reportDivergence(String what) {
            reports.add(what);
        }
    };

    private DivergenceDetector divergenceDetector = new DivergenceDetector(
            1,
            new BuildFingerprint(PROGRAM - FORMAT, true),
            FORMAT,
            TIMEOUT_NANOS,
            new ExecutedHistory(),
            context,
            loop.deadlines());

    private static IntervalDigest interval(long upTo, long answers) {
        return new IntervalDigest(
                upTo - 9, upTo, 10, answers, false, Bytes.EMPTY, List.of(), OptionalLong.empty(), HistoryDigest.NONE);
    }

    private void own(long upTo, long answers) {
        divergenceDetector.onInterval(interval(upTo, answers), loop.nanoTime());
    }

    private void other(int node, long upTo, long answers) {
        other(node, upTo, answers, PROGRAM, FORMAT);
    }

    private void other(int node, long upTo, long answers, long program, int format) {
        divergenceDetector.onDigest(node, interval(upTo, answers).digest(program, format), loop.nanoTime());
    }

    private void agree() {
        own(10, 5);
        for (int node = 2; node <= 4; node++) {
            other(node, 10, 5);
        }
    }

    private void compareStates(long upTo, long own, long others) {
        divergenceDetector.onInterval(withState(upTo, own), loop.nanoTime());
        for (int node = 2; node <= 4; node++) {
            divergenceDetector.onDigest(node, withState(upTo, others).digest(PROGRAM, FORMAT), loop.nanoTime());
        }
    }

    private Disagreement disagreement(int... members) {
        return divergenceDetector.disagreement(Configuration.majority(members));
    }

    private void pass(long nanos) {
        loop.passActively(0);
        loop.pass(nanos);
    }

    @Test
    void a_member_stops_when_a_majority_of_all_members_agrees_on_a_different_digest() {
        agree();
        own(20, 6);
        other(2, 20, 7);
        other(3, 20, 7);
        assertThat(stops).as("two of four are not a majority").isEmpty();
        other(4, 20, 7);
        assertThat(stops).hasSize(1);
        assertThat(reports).isEmpty();
    }

    /** The member has restored a snapshot, and its digest has not matched the majority's since then. */
    @Test
    void a_digest_that_differs_right_after_a_restore_is_reported_but_does_not_stop_the_member() {
        compareStates(10, 5, 5);
        divergenceDetector.restored();
        compareStates(20, 6, 7);

        assertThat(stops).isEmpty();
        assertThat(reports).hasSize(1);
        assertThat(disagreement(1, 2, 3, 4).isOutvoted()).isTrue();
    }

    @Test
    void responses_that_differ_stop_a_member_that_has_never_agreed() {
        own(10, 6);
        for (int node = 2; node <= 4; node++) {
            other(node, 10, 7);
        }

        assertThat(stops).hasSize(1);
    }

    @Test
    void a_difference_without_a_majority_lasts_until_the_other_member_agrees_or_is_removed() {
        holders = Set.of(1, 2);
        own(10, 6);
        other(2, 10, 7);
        own(20, 6);
        pass(TIMEOUT_NANOS);

        assertThat(disagreement(1, 2).text()).startsWith("no majority agrees; members differ in the results");
        assertThat(disagreement(1, 2).isOutvoted()).isFalse();
        assertThat(disagreement(1, 3)).isEqualTo(Disagreement.NONE);
        other(2, 20, 6);
        assertThat(disagreement(1, 2)).isEqualTo(Disagreement.NONE);
    }

    @Test
    void an_even_split_is_reported_and_stops_no_member() {
        agree();
        own(20, 6);
        other(2, 20, 6);
        other(3, 20, 7);
        assertThat(reports)
                .as("the last member's digest may still break the tie")
                .isEmpty();
        other(4, 20, 7);
        assertThat(reports).hasSize(1);
        assertThat(reports.get(0)).contains("nodes [1, 2] computed 6, [3, 4] computed 7", "No majority agrees");
        assertThat(stops).isEmpty();
    }

    @Test
    void an_offline_member_counts_in_the_cluster_size_but_its_digest_is_awaited_only_until_a_timeout() {
        agree();
        own(20, 6);
        other(2, 20, 7);
        other(3, 20, 7);
        pass(TIMEOUT_NANOS - 1);
        assertThat(reports).isEmpty();
        pass(1);
        assertThat(reports).hasSize(1);
        other(4, 20, 7); // This late digest completes a majority.
        assertThat(stops).hasSize(1);
    }

    @Test
    void a_witness_is_not_counted() {
        agree();
        holders = Set.of(1, 2, 3);
        own(20, 6);
        other(2, 20, 7);
        other(3, 20, 7);
        assertThat(stops).hasSize(1);
    }

    @Test
    void a_node_that_is_not_yet_a_member_also_checks_for_divergence() {
        holders = Set.of(2, 3, 4);
        for (long upTo = 10; upTo <= 20; upTo += 10) {
            for (int node = 2; node <= 4; node++) {
                other(node, upTo, 5);
            }
        }
        own(10, 5);
        own(20, 6);
        assertThat(stops).hasSize(1);
    }

    @Test
    void results_that_differ_from_a_majority_of_another_build_stop_the_member() {
        own(20, 6);
        for (int node = 2; node <= 4; node++) {
            other(node, 20, 7, PROGRAM + 1, FORMAT);
        }
        assertThat(stops).hasSize(1);
        assertThat(stops.getFirst()).hasMessageContainingAll("different builds", "at.version()", "responseFormat");
    }

    /** The previous release sends no format, and neither does a member that could not encode a result. */
    @ParameterizedTest
    @ValueSource(ints = {0, FORMAT + 2})
    void results_of_another_build_without_the_same_format_cause_no_stop_and_no_report(int format) {
        agree();
        own(20, 6);
        for (int node = 2; node <= 4; node++) {
            other(node, 20, 7, PROGRAM + 1, format);
        }
        pass(TIMEOUT_NANOS);
        assertThat(stops).isEmpty();
        assertThat(reports).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "1, 0"})
    void a_result_that_cannot_be_encoded_is_compared_only_between_equal_builds(long otherBuild, int expectedStops) {
        divergenceDetector.onInterval(
                new IntervalDigest(
                        1, 10, 10, 6, true, Bytes.EMPTY, List.of(), OptionalLong.empty(), HistoryDigest.NONE),
                loop.nanoTime());
        for (int node = 2; node <= 4; node++) {
            other(node, 10, 7, PROGRAM + otherBuild, FORMAT);
        }
        pass(TIMEOUT_NANOS);
        assertThat(sentDigests.getFirst().resultsFormat()).isZero();
        assertThat(stops).hasSize(expectedStops);
        assertThat(reports).isEmpty();
    }

    @Test
    void state_digests_of_another_build_cause_no_stop_and_no_report() {
        compareStates(10, 6, 6);
        divergenceDetector.onInterval(withState(20, 6), loop.nanoTime());
        for (int node = 2; node <= 4; node++) {
            divergenceDetector.onDigest(node, withState(20, 7).digest(PROGRAM + 1, FORMAT), loop.nanoTime());
        }
        pass(TIMEOUT_NANOS);
        assertThat(stops).isEmpty();
        assertThat(reports).isEmpty();
    }

    /**
     * Covers two cases: the state digest has never agreed with the majority since the start, or it is unknown whether
     * the members run the same classes.
     */
    @Test
    void a_member_with_another_state_digest_keeps_running_if_it_never_agreed_since_startup_or_its_build_is_unknown() {
        compareStates(10, 6, 7);
        divergenceDetector = new DivergenceDetector(
                1,
                new BuildFingerprint(PROGRAM - FORMAT, false),
                FORMAT,
                TIMEOUT_NANOS,
                new ExecutedHistory(),
                context,
                loop.deadlines());
        compareStates(10, 6, 6);
        compareStates(20, 6, 7);
        assertThat(stops).isEmpty();
        assertThat(reports).hasSize(2);
        assertThat(reports.get(0)).contains("has not agreed with the majority at any time since it was started");
        assertThat(reports.get(1)).contains("it is not known whether the other members run the same classes");
    }

    @Test
    void the_same_divergence_is_reported_once_an_hour() {
        agree();
        for (long i = 2; i < 1_000; i++) {
            own(10 * i, 6);
            other(2, 10 * i, 6);
            other(3, 10 * i, 6);
            other(4, 10 * i, 7);
        }
        assertThat(reports).hasSize(1);
        pass(HOUR);
        own(20_000, 6);
        other(2, 20_000, 6);
        other(3, 20_000, 6);
        other(4, 20_000, 7);
        assertThat(reports).hasSize(2);
    }

    @Test
    void a_lagging_member_is_compared_with_the_digests_that_peers_sent_earlier() {
        agree();
        for (int node = 2; node <= 4; node++) {
            for (long upTo = 20; upTo <= 60; upTo += 10) {
                other(node, upTo, upTo);
            }
        }
        for (long upTo = 20; upTo <= 50; upTo += 10) {
            own(upTo, upTo);
        }
        assertThat(stops).isEmpty();
        own(60, 6);
        assertThat(stops).hasSize(1);
    }

    @Test
    void a_member_sends_its_digest_when_an_interval_ends() {
        own(10, 5);
        assertThat(sentDigests).containsExactly(interval(10, 5).digest(PROGRAM, FORMAT));
    }

    @Test
    void the_digest_of_the_disagreeing_member_is_used_to_locate_the_first_differing_result() {
        own(10, 6);
        other(2, 10, 6);
        other(3, 10, 6);
        divergenceDetector.onDigest(
                4,
                new ReplicaDigest(
                        10, PROGRAM, 9, 7, FORMAT, Bytes.EMPTY, OptionalLong.empty(), HistoryDigest.NONE, false),
                loop.nanoTime());
        assertThat(reports.get(0))
                .contains("members differ in the results of slots 1 to 10")
                .contains("The first differing result is that of one of the commands in slots 1 to 10");
    }

    @Test
    void diverged_states_are_detected_even_if_the_results_are_equal() {
        for (long upTo = 10; upTo <= 20; upTo += 10) {
            for (int node = 2; node <= 4; node++) {
                divergenceDetector.onDigest(node, withState(upTo, 10).digest(PROGRAM, FORMAT), loop.nanoTime());
            }
            divergenceDetector.onInterval(withState(upTo, upTo), loop.nanoTime());
        }
        assertThat(stops).hasSize(1);
        assertThat(stops.get(0))
                .hasMessageContaining("the state after slot 20: nodes [1] computed 14, [2, 3, 4] computed a")
                .hasMessageNotContaining("differing result");
    }

    private static IntervalDigest withState(long upTo, long state) {
        return new IntervalDigest(
                upTo - 9, upTo, 10, 5, false, Bytes.EMPTY, List.of(), OptionalLong.of(state), HistoryDigest.NONE);
    }
}
