package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.MILLI;
import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;

import dev.multipaxos.sender.PriorityCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A member's sessions survive large results, refusals and their own backlog. In every run, {@link ResourceCluster} also
 * checks that each command is applied at most once. {@link EfficiencyTrial} describes how to select seeds.
 */
@Tag("slow")
class SessionLoadTest {
    private static final int COMMAND_BYTES = 100;

    private static void start(EfficiencyTrial trial, ResourceCluster cluster) {
        cluster.roundTrip(MILLI * trial.draw("rttMillis", 1, 40));
        cluster.start();
    }

    private static List<Calls.Call> burst(ResourceCluster cluster, int member, int count) {
        List<Calls.Call> calls = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            calls.add(cluster.propose(member, 0, COMMAND_BYTES));
        }
        return calls;
    }

    @Test
    void the_first_large_results_of_a_group_arrive_although_the_leader_fails() {
        EfficiencyTrial.run((trial, cluster) -> {
            int bytes = trial.draw("resultKiB", 400, 1_000) << 10;
            cluster.resultBytes = position -> position > 3 ? bytes : Long.BYTES;
            cluster.deadline = Duration.ofSeconds(50);
            start(trial, cluster);
            int leader = cluster.leader();

            cluster.others(leader).forEach(member -> burst(cluster, member, 60));
            long failsAfter = trial.draw("failsAfter", 4, 60);
            cluster.await("some commands are applied", () -> cluster.applied(leader) >= failsAfter);
            cluster.network().isolate(leader);
            cluster.awaitCalls();

            trial.atLeast("share of successes", cluster.calls().share(Calls.Call::isSuccess), 1);
        });
    }

    @Test
    void large_results_arrive_in_the_middle_of_a_deep_pipeline_of_small_ones() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.resultBytes = position -> position == 1 || position > 1_000 ? 500_000 : Long.BYTES;
            start(trial, cluster);

            burst(cluster, trial.draw("proposer", 1, 3), 1_100);
            cluster.awaitCalls();

            trial.atLeast("share of successes", cluster.calls().share(Calls.Call::isSuccess), 1);
        });
    }

    @Test
    void each_ordered_command_passes_admit_about_once() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.refusedEvery = 5;
            start(trial, cluster);

            for (int member :
                    List.of(cluster.leader(), cluster.others(cluster.leader()).get(0))) {
                long before = cluster.admitCalls;
                List<Calls.Call> calls = burst(cluster, member, 1_000);
                cluster.awaitCalls();

                checkOrder(trial, calls);
                trial.atLeast("successes", new Calls(calls).successes().count(), 800);
                trial.atMost("calls of admit", (double) (cluster.admitCalls - before), 1_100);
            }
        });
    }

    @Test
    void ordered_commands_with_refusals_keep_their_order_when_the_leader_fails() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.refusedEvery = 5;
            cluster.deadline = Duration.ofSeconds(50);
            start(trial, cluster);
            cluster.applyCost(MILLI);
            int leader = cluster.leader();

            List<Calls.Call> calls = burst(cluster, cluster.others(leader).get(0), 1_000);
            long failsAfter = trial.draw("failsAfter", 4, 500);
            cluster.await("some commands are applied", () -> cluster.applied(leader) >= failsAfter);
            cluster.network().isolate(leader);
            cluster.awaitCalls();

            checkOrder(trial, calls);
            trial.atLeast("successes", new Calls(calls).successes().count(), 800);
            trial.atMost("calls of admit", (double) cluster.admitCalls, 3_000);
        });
    }

    private static void checkOrder(EfficiencyTrial trial, List<Calls.Call> calls) {
        List<Long> positions = calls.stream()
                .map(call -> call.position)
                .filter(position -> position != 0)
                .toList();
        boolean isOrdered = positions.equals(positions.stream().sorted().toList());
        trial.atMost("bursts out of order", isOrdered ? 0 : 1, 0);
    }

    @Test
    void a_session_whose_commands_are_all_refused_stays_open() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.refusedEvery = Integer.MAX_VALUE;
            start(trial, cluster);
            int member = trial.draw("proposer", 1, 3);

            cluster.refusedEvery = 1;
            for (int second = 0; second < 70; second += 5) {
                burst(cluster, member, 1);
                cluster.pass(5 * SECOND);
            }
            cluster.refusedEvery = Integer.MAX_VALUE;
            burst(cluster, cluster.others(member).get(0), 1);
            cluster.awaitCalls();
            Calls last = new Calls(burst(cluster, member, 1));
            cluster.awaitCalls();

            trial.atLeast("successes afterwards", last.successes().count(), 1);
        });
    }

    @Test
    void priority_calls_pass_an_ordered_backlog_that_fills_the_budget() {
        EfficiencyTrial.runFromMembers((trial, cluster) -> {
            cluster.isOrdered = true;
            cluster.limits = cluster.limits.withPendingCalls(1_000);
            start(trial, cluster);
            cluster.applyCost(20 * MILLI);
            // No call can pass the commands in the log, and the leader limits those only by a cost that it has seen.
            burst(cluster, cluster.leader(), 24);
            cluster.awaitCalls();
            int member = trial.draw("proposer", 1, 3);

            List<Calls.Call> renewals = new ArrayList<>();
            for (int round = 0; round < 5; round++) {
                burst(cluster, cluster.leader(), 1_000);
                burst(cluster, member, 1_000);
                renewals.add(PriorityCalls.submit(() -> cluster.propose(member, 0, COMMAND_BYTES)));
                cluster.pass(2 * SECOND);
            }

            Calls refused = cluster.calls().where(Calls.Call::isOverloaded);
            trial.atLeast("refused commands", refused.count(), 1_000);
            trial.atLeast("renewals", new Calls(renewals).successes().count(), 5);
            trial.atMost("the slowest renewal in ms", new Calls(renewals).millis(1), 1_500);
        });
    }
}
