package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.MILLI;
import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A cluster whose {@code apply} is overloaded keeps working at its capacity. In every run, {@link ResourceCluster} also
 * checks that no refused command is applied. {@link EfficiencyTrial} describes how to select seeds and parameters.
 */
class OverloadEfficiencyTest {

    private static final int COMMAND_BYTES = 100;

    /** Starts a cluster with a costly {@code apply}, and returns its capacity in commands per second. */
    private static double start(EfficiencyTrial trial, ResourceCluster cluster) {
        return start(trial, cluster, trial.draw("applyMicros", 4_000, 10_000));
    }

    private static double start(EfficiencyTrial trial, ResourceCluster cluster, long cost) {
        cluster.roundTrip(MILLI * trial.draw("isDistant", 0, 1) * trial.draw("rttMillis", 2, 80) + 200);
        cluster.start();
        cluster.applyCost(cost);
        return (double) SECOND / cost;
    }

    @Test
    void twice_the_capacity_is_served_at_the_capacity_and_leaves_no_backlog() {
        EfficiencyTrial.run((trial, cluster) -> checkOverload(trial, cluster, start(trial, cluster), 2));
    }

    @Test
    @Tag("extended")
    void ten_times_the_capacity_is_served_at_the_capacity_and_leaves_no_backlog() {
        EfficiencyTrial.run((trial, cluster) -> checkOverload(trial, cluster, start(trial, cluster), 10));
    }

    /** The commands that fit into the session's window meet their deadlines, so only the caller sees failures. */
    @Test
    @Tag("extended")
    void an_overload_that_only_the_caller_sees_leaves_no_backlog_on_the_leader() {
        EfficiencyTrial.run((trial, cluster) ->
                checkOverload(trial, cluster, start(trial, cluster, trial.draw("applyMicros", 1_000, 1_200)), 10));
    }

    private static void checkOverload(EfficiencyTrial trial, ResourceCluster cluster, double capacity, int times) {
        int elections = cluster.elections();
        int member = trial.draw("isAtFollower", 0, 1) == 1
                ? cluster.others(cluster.leader()).get(0)
                : cluster.leader();
        OpenLoopClient client = new OpenLoopClient(cluster, () -> member, COMMAND_BYTES, capacity / 2);
        cluster.pass(2 * SECOND);
        double healthy =
                cluster.calls().endedIn(cluster.now() - SECOND, cluster.now()).millis(0.5);

        client.rate(times * capacity);
        cluster.pass(trial.draw("seconds", 25, 30) * SECOND);
        long ended = cluster.now();
        client.rate(capacity / 2);
        cluster.pass(4 * SECOND);

        Calls during = cluster.calls().endedIn(ended - 10 * SECOND, ended);
        Calls failed = during.where(call -> !call.isSuccess());
        trial.atLeast("share of the capacity", during.successes().count() / 10.0 / capacity, 0.9);
        trial.atLeast("share of Overloaded among failures", failed.share(Calls.Call::isOverloaded), 0.99);
        trial.atMost("p90 of failures in ms", failed.millis(0.9), 2_000);
        Calls after = cluster.calls().sentIn(ended + 2 * SECOND, ended + 3 * SECOND);
        trial.atLeast("share of successes 2 s later", after.share(Calls.Call::isSuccess), 1);
        trial.atMost("p50 in ms 2 s later", after.millis(0.5), 2 * healthy);
        trial.atMost("elections", cluster.elections() - elections, 0);
    }

    @Test
    @Tag("extended")
    void a_burst_that_fits_its_deadlines_completes() {
        EfficiencyTrial.run((trial, cluster) -> {
            double capacity = start(trial, cluster);
            int member = trial.draw("proposer", 1, 3);
            if (trial.draw("isWarm", 0, 1) == 1) {
                OpenLoopClient client = new OpenLoopClient(cluster, () -> member, COMMAND_BYTES, capacity / 2);
                cluster.pass(SECOND);
                client.rate(0);
            }
            int seconds = trial.draw("deadlineSeconds", 5, 20);
            cluster.deadline = Duration.ofSeconds(seconds);

            for (double left = capacity * seconds * trial.draw("fillPercent", 60, 85) / 100; left > 0; left--) {
                cluster.propose(member, 0, COMMAND_BYTES);
            }
            cluster.awaitCalls();

            trial.atLeast("share of successes", cluster.calls().share(Calls.Call::isSuccess), 1);
        });
    }

    @Test
    @Tag("extended")
    void a_short_surge_that_fits_its_deadlines_completes() {
        EfficiencyTrial.run((trial, cluster) -> {
            double capacity = start(trial, cluster);
            int member = trial.draw("proposer", 1, 3);
            int times = trial.draw("times", 3, 10);

            OpenLoopClient client = new OpenLoopClient(cluster, () -> member, COMMAND_BYTES, times * capacity);
            cluster.pass(trial.draw("workSeconds", 4, 8) * SECOND / times);
            client.rate(0);
            cluster.awaitCalls();

            trial.atLeast("share of successes", cluster.calls().share(Calls.Call::isSuccess), 1);
        });
    }

    @Test
    @Tag("extended")
    void a_long_surge_that_fits_its_deadlines_completes() {
        EfficiencyTrial.run((trial, cluster) -> {
            double capacity = start(trial, cluster);
            int member = trial.draw("proposer", 1, 3);
            OpenLoopClient client = new OpenLoopClient(cluster, () -> member, COMMAND_BYTES, 2 * capacity);
            cluster.pass(trial.draw("seconds", 5, 8) * SECOND);
            client.rate(0);
            cluster.awaitCalls();

            trial.atLeast("share of successes", cluster.calls().share(Calls.Call::isSuccess), 1);
        });
    }

    @Test
    @Tag("extended")
    void a_modest_session_is_served_beside_a_greedy_one() {
        EfficiencyTrial.run((trial, cluster) -> {
            double capacity = start(trial, cluster);
            int greedy = trial.draw("greedy", 1, 3);
            int modest = cluster.others(greedy).get(trial.draw("modest", 0, 1));

            new OpenLoopClient(cluster, () -> greedy, COMMAND_BYTES, 5 * capacity);
            OpenLoopClient client = new OpenLoopClient(cluster, () -> modest, COMMAND_BYTES, capacity / 10);
            cluster.pass(20 * SECOND);

            Calls calls = cluster.calls().endedIn(cluster.now() - 8 * SECOND, cluster.now());
            Calls modests = client.calls().endedIn(cluster.now() - 8 * SECOND, cluster.now());
            trial.atLeast("share of the modest session's successes", modests.share(Calls.Call::isSuccess), 0.9);
            trial.atLeast("share of the capacity", calls.successes().count() / 8.0 / capacity, 0.9);
        });
    }

    @Test
    @Tag("extended")
    void a_refused_command_is_never_applied_although_frames_are_lost_and_leaders_change() {
        EfficiencyTrial.run((trial, cluster) -> {
            double capacity = start(trial, cluster);
            cluster.deadline = Duration.ofMillis(trial.draw("deadlineMillis", 1_000, 2_000));
            cluster.network().enable(Fault.LOSS, trial.draw("lossPercent", 1, 10) / 100.0, false);
            List<OpenLoopClient> clients = new ArrayList<>();
            for (ResourceProcess process : cluster.nodes()) {
                clients.add(new OpenLoopClient(cluster, process::id, COMMAND_BYTES, capacity));
            }

            for (int round = 0; round < 3; round++) {
                cluster.pass(cluster.deadline.toMillis() * MILLI + 3 * SECOND); // The leader begins to refuse.
                cluster.network().isolate(cluster.leader());
                cluster.pass(cluster.random.nextLong(SECOND));
                cluster.network().heal();
            }
            clients.forEach(client -> client.rate(0));
            cluster.applyCost(0);
            cluster.awaitCalls();
            cluster.pass(2 * SECOND);

            trial.atLeast(
                    "refused commands",
                    cluster.calls().where(Calls.Call::isOverloaded).count(),
                    1);
        });
    }
}
