package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.PaxosException.StorageRefused.Reason;
import dev.multipaxos.StopSafety;
import dev.multipaxos.runtime.status.Verdict;
import dev.multipaxos.testkit.sim.SteppedCluster.Sum;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how complete nodes detect divergence: replicas whose states or results differ although the log is the same. */
@Tag("slow")
@Tag("search")
class DifferingCopiesTest {

    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration DEADLINE = Duration.ofSeconds(10);

    /**
     * The number of seconds in which the members complete one comparison of their replicas. Each comparison covers an
     * interval of ten seconds, and the first command after those ten seconds closes the interval.
     */
    private static final int INTERVAL = 12;

    private static final long FIRST_SEED = 5_000_001;
    private static final int SEEDS = 20;
    private static final long EVENTS = 4_000;

    /** A state machine with a field that affects its digest but none of its results. */
    private static final class SumWithHiddenState extends Sum {
        private long hiddenState;

        @Override
        public Long apply(Context at, Long delta) {
            hiddenState += 2 * delta;
            return super.apply(at, delta);
        }

        @Override
        public OptionalLong digest(Context at) {
            return OptionalLong.of(sum + 31 * hiddenState);
        }
    }

    private static SteppedCluster cluster(IntFunction<Sum> machines) throws Exception {
        SteppedCluster cluster = new SteppedCluster(machines);
        work(cluster, 3 * INTERVAL);
        return cluster;
    }

    /** Proposes one command per second at member 1, or at member 2 if member 1 has stopped. */
    private static void work(SteppedCluster cluster, int seconds) throws Exception {
        for (int second = 0; second < seconds; second++) {
            int member = cluster.member(1).failure() == null ? 1 : 2;
            cluster.propose(member, 1, DEADLINE).join();
            cluster.pass(SECOND);
        }
    }

    private static List<NodeStatus> statuses(SteppedCluster cluster) {
        return Stream.of(1, 2, 3).map(id -> cluster.member(id).node.status()).toList();
    }

    private static void assertNothingDiffers(SteppedCluster cluster) {
        assertThat(cluster.differences()).isEmpty();
        for (int id = 1; id <= SteppedCluster.SIZE; id++) {
            assertThat(cluster.member(id).failure()).isNull();
        }
    }

    @Test
    void members_with_identical_replicas_keep_running_across_restarts() throws Exception {
        SteppedCluster cluster = cluster(id -> new SumWithHiddenState());
        for (int id = 1; id <= SteppedCluster.SIZE; id++) {
            cluster.restart(id, new SumWithHiddenState(), 0);
            work(cluster, INTERVAL + id);
        }
        assertNothingDiffers(cluster);
    }

    @Test
    void a_member_with_a_flipped_bit_stops_within_an_interval_and_reports_the_first_differing_result()
            throws Exception {
        SteppedCluster cluster = cluster(id -> new Sum());
        cluster.member(3).machine.sum ^= 1 << 20;
        work(cluster, INTERVAL);
        StorageRefused failure = cluster.member(3).failure();
        assertThat(failure)
                .hasMessageContaining("node 3 has diverged from the majority: members differ in the results of slots ")
                .hasMessageMatching(".* is that of command \\d+ of session \\d+ in slot \\d+\\. .*");
        assertThat(cluster.differences())
                .isNotEmpty()
                .allMatch(what -> what.matches(".* nodes \\[1, 2] computed [0-9a-f]+, \\[3] computed [0-9a-f]+\\. .*"));
        work(cluster, INTERVAL);
    }

    @Test
    void a_flipped_bit_that_affects_no_result_is_detected_by_the_state_digest() throws Exception {
        SteppedCluster cluster = cluster(id -> new SumWithHiddenState());
        ((SumWithHiddenState) cluster.member(2).machine).hiddenState ^= 1;
        work(cluster, INTERVAL);
        assertThat(cluster.member(2).failure())
                .hasMessageContaining("node 2 has diverged from the majority: members differ in the state after slot ");
    }

    @Test
    void a_member_whose_digest_has_differed_since_its_start_warns_and_is_not_counted() throws Exception {
        SteppedCluster cluster = cluster(id -> new SumWithHiddenState());
        SumWithHiddenState different = new SumWithHiddenState();
        different.hiddenState = 1;
        cluster.restart(3, different, 0);
        work(cluster, 2 * INTERVAL);

        assertThat(statuses(cluster))
                .extracting(status -> status.health().has(NodeHealth.Reason.REPLICAS_DIFFER))
                .containsExactly(false, false, true);
        assertThat(cluster.member(3).node.status().health().toString()).startsWith("ready; this member is outvoted");
        assertThat(StopSafety.of(statuses(cluster)).unsafe()).containsOnlyKeys(1, 2);
        assertThat(Verdict.ofNodes(statuses(cluster)).explanation()).isEqualTo("Member 3 is outvoted.");

        different.hiddenState--;
        work(cluster, INTERVAL);
        assertThat(Verdict.ofNodes(statuses(cluster)).condition()).isEqualTo(Verdict.Condition.HEALTHY);
    }

    @Test
    void a_restarted_member_whose_responses_differ_only_in_order_keeps_running() throws Exception {
        SteppedCluster cluster = cluster(id -> new Sum());
        Sum reversing = new Sum() {
            @Override
            public Long apply(Context at, Long delta) {
                return Long.reverseBytes(super.apply(at, delta));
            }
        };
        cluster.restart(3, reversing, 0);
        work(cluster, 3 * INTERVAL);

        assertNothingDiffers(cluster);
    }

    @Test
    void a_member_whose_state_has_diverged_refuses_to_restart() throws Exception {
        SteppedCluster cluster = cluster(id -> new Sum());
        cluster.member(3).machine.sum ^= 1;
        CompletableFuture<Long> snapshot = cluster.member(3).node.snapshot();
        work(cluster, INTERVAL);
        assertThat(snapshot).as("the snapshot of the diverged state").isCompleted();
        assertThat(cluster.member(3).failure()).isNotNull();
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> cluster.restart(3, new Sum(), 0))
                    .isInstanceOfSatisfying(
                            StorageRefused.class,
                            refused -> assertThat(refused.reason()).isEqualTo(Reason.DIFFERENT_STATE))
                    .hasMessageContaining("replace the node with members().replace(3, ");
        }
    }

    @Test
    void a_state_machine_that_reads_a_clock_is_reported_once_and_stops_no_member() throws Exception {
        AtomicLong clock = new AtomicLong(); // Every read returns a different time.
        SteppedCluster cluster = cluster(id -> new Sum() {
            @Override
            public Long apply(Context at, Long delta) {
                return clock.incrementAndGet();
            }
        });
        for (int id = 1; id <= SteppedCluster.SIZE; id++) {
            assertThat(cluster.member(id).failure()).isNull();
        }
        assertThat(cluster.differences())
                .hasSize(SteppedCluster.SIZE)
                .allMatch(what -> what.contains("No majority agrees, so no member stops")
                        && what.contains("is that of command 1 of session"));
        assertThat(statuses(cluster)).allMatch(status -> status.health().has(NodeHealth.Reason.REPLICAS_DIFFER));
        assertThat(StopSafety.of(statuses(cluster)).isSafe())
                .as("a corrected release can be deployed")
                .isTrue();
    }

    /**
     * In the middle of a comparison interval, the simulated members are killed, lose power, are upgraded, or install
     * snapshots.
     */
    @Test
    @Tag("extended")
    void simulated_runs_never_report_a_false_divergence() {
        int compared = 0;
        for (long seed = FIRST_SEED; compared < SEEDS; seed++) {
            if (Swarm.intervalMillis(seed) > 0) {
                compared++;
                new Simulation(seed, SimulationConfig.DEFAULT, new Registers()).run(EVENTS);
            }
        }
    }

    @Test
    void members_with_different_response_formats_may_return_different_results() throws Exception {
        SteppedCluster cluster = cluster(id -> new Sum());
        cluster.raiseResponseFormat();
        for (int id = 1; id <= SteppedCluster.SIZE; id++) {
            cluster.restart(
                    id,
                    new Sum() {
                        @Override
                        public Long apply(Context at, Long delta) {
                            return 1_000 * super.apply(at, delta);
                        }
                    },
                    1);
            work(cluster, 2 * INTERVAL);
        }
        assertNothingDiffers(cluster);
    }
}
