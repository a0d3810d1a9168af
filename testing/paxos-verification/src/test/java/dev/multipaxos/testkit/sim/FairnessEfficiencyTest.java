package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.MILLI;
import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A caller whose own work fits its deadlines and its fair share sees no failure, whatever other callers do, and after
 * any change of latency or rate. {@link EfficiencyTrial} describes how to select seeds and parameters.
 */
class FairnessEfficiencyTest {
    private static final int COMMAND_BYTES = 100;

    /** Starts a cluster with a costly {@code apply}, and returns its capacity in commands per second. */
    private static double start(EfficiencyTrial trial, ResourceCluster cluster) {
        cluster.isOrdered = trial.draw("isOrdered", 0, 1) == 1;
        cluster.roundTrip(trial.draw("rttMillis", 0, 40) * MILLI + 200);
        cluster.start();
        long cost = trial.draw("applyMicros", 8_000, 12_000);
        cluster.applyCost(cost);
        cluster.propose(cluster.leader(), 0, COMMAND_BYTES); // The leader learns the cost.
        cluster.awaitCalls();
        return (double) SECOND / cost;
    }

    private static OpenLoopClient client(ResourceCluster cluster, int member, double perSecond, int deadlineMillis) {
        OpenLoopClient client = new OpenLoopClient(cluster, () -> member, COMMAND_BYTES, perSecond);
        client.deadline = Duration.ofMillis(deadlineMillis);
        return client;
    }

    private static void checkNoFailure(EfficiencyTrial trial, String who, Calls calls) {
        trial.atLeast("successes of " + who, calls.successes().count(), 1);
        trial.atMost(
                "failures of " + who, calls.where(call -> call.failure != null).count(), 0);
    }

    @Test
    void an_import_is_not_refused_for_the_short_deadlines_of_another_session() {
        EfficiencyTrial.run((trial, cluster) -> checkImport(trial, cluster, false));
    }

    @Test
    @Tag("extended")
    void an_import_is_not_refused_for_shorter_deadlines_in_its_own_session() {
        EfficiencyTrial.run((trial, cluster) -> checkImport(trial, cluster, true));
    }

    private static void checkImport(EfficiencyTrial trial, ResourceCluster cluster, boolean sharesSession) {
        double capacity = start(trial, cluster);
        int member = trial.draw("importer", 1, 3);
        ClosedLoopClient importer = new ClosedLoopClient(cluster, member, COMMAND_BYTES, (int) (2 * capacity));
        cluster.pass(2 * SECOND);
        int other = sharesSession ? member : cluster.others(member).get(0);
        OpenLoopClient hasty = client(cluster, other, trial.draw("percent", 20, 300) * capacity / 100, 1_000);
        cluster.pass(5 * SECOND);
        hasty.rate(0);
        cluster.pass(4 * SECOND);

        checkNoFailure(trial, "the import", importer.calls());
    }

    @Test
    @Tag("extended")
    void fitting_callers_see_no_failure_while_the_latency_and_another_load_change() {
        EfficiencyTrial.run((trial, cluster) -> {
            double capacity = start(trial, cluster);
            int wild = trial.draw("wild", 1, 3);
            List<Integer> others = cluster.others(wild);
            OpenLoopClient steady = client(cluster, others.get(0), capacity / 4, 4_000);
            ClosedLoopClient importer =
                    new ClosedLoopClient(cluster, others.get(1), COMMAND_BYTES, (int) (2 * capacity));
            for (int phase = 0; phase < 6; phase++) {
                cluster.roundTrip(cluster.random.nextInt(250) * MILLI + 200);
                steady.rate(cluster.random.nextDouble(0.02, 0.25) * capacity);
                OpenLoopClient other = client(
                        cluster,
                        wild,
                        cluster.random.nextDouble(0.1, 8) * capacity,
                        cluster.random.nextInt(100, 6_000));
                cluster.pass(cluster.random.nextLong(2 * SECOND, 8 * SECOND));
                other.rate(0);
            }

            checkNoFailure(trial, "the steady caller", steady.calls());
            checkNoFailure(trial, "the import", importer.calls());
        });
    }

    @Test
    @Tag("extended")
    void a_new_leader_keeps_the_backlog_of_an_import_out_of_the_log() {
        EfficiencyTrial.run((trial, cluster) -> {
            double capacity = start(trial, cluster);
            List<Integer> followers = cluster.others(cluster.leader());
            new ClosedLoopClient(cluster, followers.get(0), COMMAND_BYTES, (int) (5 * capacity));
            OpenLoopClient steady = client(cluster, followers.get(1), capacity / 10, 2_000);
            cluster.pass(2 * SECOND);
            cluster.await(cluster.node(cluster.leader()).transferLeadership(0, followers.get(0)));
            cluster.pass(4 * SECOND);

            checkNoFailure(trial, "the steady caller", steady.calls());
        });
    }

    @Test
    @Tag("extended")
    void cheap_commands_get_their_share_of_the_time_beside_expensive_ones() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.start();
            cluster.applyCost(500);
            cluster.costFactor = commandBytes -> commandBytes == COMMAND_BYTES ? 1 : 100;
            int member = trial.draw("cheap", 1, 3);
            ClosedLoopClient expensive =
                    new ClosedLoopClient(cluster, cluster.others(member).get(0), 50, 20);
            OpenLoopClient cheap = client(cluster, member, 300, 4_000);
            cluster.pass(12 * SECOND);

            checkNoFailure(trial, "the cheap commands", cheap.calls());
            checkNoFailure(trial, "the expensive commands", expensive.calls());
        });
    }

    @Test
    @Tag("extended")
    void cheap_commands_do_not_let_the_backlog_of_an_expensive_import_into_the_log() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.start();
            cluster.applyCost(20);
            cluster.costFactor = commandBytes -> commandBytes == COMMAND_BYTES ? 1 : 1_000;
            int member = trial.draw("importer", 1, 3);
            OpenLoopClient cheap = client(cluster, cluster.others(member).get(0), 200, 2_000);
            OpenLoopClient first = new OpenLoopClient(cluster, () -> member, 50, 20);
            cluster.pass(SECOND);
            first.rate(0);
            cluster.pass(SECOND);
            ClosedLoopClient importer = new ClosedLoopClient(cluster, member, 50, 300);
            cluster.pass(10 * SECOND);

            checkNoFailure(trial, "the cheap commands", cheap.calls());
            checkNoFailure(trial, "the import", importer.calls());
        });
    }

    @Test
    @Tag("extended")
    void small_commands_get_their_share_of_a_link_that_large_ones_fill() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.roundTrip(trial.draw("rttMillis", 10, 80) * MILLI);
            cluster.limitLinks(1_000_000, 50 * MILLI);
            cluster.start();
            new OpenLoopClient(cluster, cluster::leader, 50_000, 40);
            OpenLoopClient small =
                    client(cluster, cluster.others(cluster.leader()).get(0), 200, 4_000);
            cluster.pass(14 * SECOND);

            checkNoFailure(trial, "the small commands", small.calls());
        });
    }

    @Test
    @Tag("extended")
    void a_caller_that_fills_the_budget_of_the_leader_does_not_lock_out_another() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.limits = cluster.limits.withPendingCalls(1_000);
            double capacity = start(trial, cluster);
            int follower = cluster.others(cluster.leader()).get(0);
            boolean isLeaderGreedy = trial.draw("isLeaderGreedy", 0, 1) == 1;
            client(cluster, isLeaderGreedy ? cluster.leader() : follower, 10 * capacity, 60_000);
            client(cluster, cluster.others(cluster.leader()).get(1), 10 * capacity, 60_000);
            OpenLoopClient modest = client(cluster, isLeaderGreedy ? follower : cluster.leader(), capacity / 10, 2_000);
            cluster.pass(6 * SECOND);

            checkNoFailure(trial, "the modest caller", modest.calls());
        });
    }

    @Test
    @Tag("extended")
    void an_import_that_loses_commands_in_a_long_pause_is_not_refused_afterwards() {
        EfficiencyTrial.run((trial, cluster) -> {
            double capacity = start(trial, cluster);
            int member = trial.draw("importer", 1, 3);
            ClosedLoopClient importer = new ClosedLoopClient(cluster, member, COMMAND_BYTES, (int) (4 * capacity));
            cluster.pass(5 * SECOND);
            cluster.applyCost(ResourceProcess.FOREVER);
            cluster.pass(trial.draw("pauseSeconds", 7, 12) * SECOND);
            cluster.applyCost((long) (SECOND / capacity));
            long resumed = cluster.now();
            cluster.pass(11 * SECOND);

            checkNoFailure(trial, "the later commands", importer.calls().sentIn(resumed, cluster.now()));
        });
    }

    @Test
    @Tag("extended")
    void refusals_end_with_the_excess_and_the_next_burst_completes() {
        EfficiencyTrial.run((trial, cluster) -> {
            double capacity = start(trial, cluster);
            OpenLoopClient client = client(cluster, trial.draw("proposer", 1, 3), 4 * capacity, 4_000);
            cluster.pass(6 * SECOND);
            long ended = cluster.now();
            client.rate(0.8 * capacity);
            cluster.pass(3 * SECOND / 2);
            client.rate(10 * capacity);
            cluster.pass(SECOND / 4);
            client.rate(0);
            cluster.awaitCalls();

            trial.atLeast(
                    "refusals", client.calls().where(Calls.Call::isOverloaded).count(), 1);
            checkNoFailure(trial, "the later commands", client.calls().sentIn(ended + SECOND / 2, cluster.now()));
        });
    }

    @Test
    @Tag("extended")
    void a_slow_admit_is_shared_and_reported_like_a_slow_apply() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.refusedEvery = Integer.MAX_VALUE;
            double capacity = start(trial, cluster);
            cluster.applyCost(1);
            cluster.admitMicros = (long) (SECOND / capacity);
            int member = trial.draw("greedy", 1, 3);
            client(cluster, member, trial.draw("times", 2, 10) * capacity, 3_000);
            OpenLoopClient modest = client(cluster, cluster.others(member).get(0), capacity / 4, 1_000);
            cluster.pass(12 * SECOND);

            Calls last = cluster.calls().endedIn(cluster.now() - 6 * SECOND, cluster.now());
            Calls failed = last.where(call -> !call.isSuccess());
            trial.atLeast("share of the capacity", last.successes().count() / 6.0 / capacity, 0.9);
            trial.atLeast("share of Overloaded among failures", failed.share(Calls.Call::isOverloaded), 0.99);
            checkNoFailure(trial, "the modest caller", modest.calls());
            String health = cluster.node(cluster.leader()).health().problems().toString();
            String expected = cluster.node(1) instanceof ResourceHost ? "is overloaded" : "admit can check";
            assertThat(health).contains(expected);
        });
    }

    /** The leader's own callers are also refused before their commands reach a stage. */
    @Test
    @Tag("slow")
    void health_names_the_bottleneck_for_as_long_as_the_overload_lasts() {
        EfficiencyTrial.runOnNodes((trial, cluster) -> {
            cluster.refusedEvery = Integer.MAX_VALUE;
            start(trial, cluster);
            cluster.applyCost(1);
            cluster.admitMicros = 12_000;
            client(cluster, cluster.leader(), 750, 3_000);
            client(cluster, cluster.others(cluster.leader()).get(0), 20, 1_000);
            cluster.pass(6 * SECOND);

            for (int sample = 0; sample < 1_000; sample++) {
                cluster.pass(10 * MILLI);
                assertThat(cluster.node(cluster.leader()).health().problems().toString())
                        .contains("admit can check");
            }
        });
    }
}
