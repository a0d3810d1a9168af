package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.MILLI;
import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeHealth.Reason;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The windows follow the latency. {@link EfficiencyTrial} describes how to select seeds and parameters. */
class LatencyEfficiencyTest {

    /** Keeps a number of commands outstanding at a member from now on. */
    private static void keepBusy(ResourceCluster cluster, int member, int outstanding, int commandBytes) {
        List<Calls.Call> open = new ArrayList<>();
        repeat(cluster, 10 * MILLI, () -> {
            open.removeIf(call -> call.endedAt >= 0);
            while (open.size() < outstanding) {
                open.add(cluster.propose(member, 0, commandBytes));
            }
        });
    }

    private static void repeat(ResourceCluster cluster, long micros, Runnable action) {
        action.run();
        cluster.after(micros, () -> repeat(cluster, micros, action));
    }

    private static double successesPerSecond(ResourceCluster cluster, int seconds) {
        long begun = cluster.now();
        cluster.pass(seconds * SECOND);
        return (double) cluster.calls()
                        .endedIn(begun, cluster.now())
                        .successes()
                        .count()
                / seconds;
    }

    /** Returns how long the commands of another session take, which wait only for the work in the log. */
    private static double bystanderMillis(ResourceCluster cluster) {
        int follower = cluster.others(cluster.leader()).get(0);
        OpenLoopClient client = new OpenLoopClient(cluster, () -> follower, 100, 1);
        cluster.pass(8 * SECOND);
        client.rate(0);
        return client.calls().millis(0.5);
    }

    @Test
    void a_busy_leader_learns_that_the_round_trip_has_risen_and_fallen() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.roundTrip(20 * MILLI);
            cluster.applyCost(4 * MILLI);
            cluster.start();
            int elections = cluster.elections();
            keepBusy(cluster, cluster.leader(), 500, 100);
            cluster.pass(8 * SECOND);

            int rttMillis = trial.draw("rttMillis", 200, 260);
            cluster.roundTrip(rttMillis * MILLI);
            cluster.pass(7 * SECOND);
            trial.atLeast("share of the capacity", successesPerSecond(cluster, 8) / 250, 0.9);

            cluster.roundTrip(20 * MILLI);
            cluster.pass(SECOND);
            // An embedded bystander also waits for its follower's apply. The long route has delayed that by half a
            // round trip, which a state machine without spare capacity does not make up.
            double lagMillis = cluster.hasRemoteCallers ? 0 : (rttMillis - 20) / 2.0;
            // With the higher latency, the log would hold at least 450 ms of work.
            trial.atMost("p50 of a bystander in ms", bystanderMillis(cluster), 300 + lagMillis);
            trial.atMost("elections", cluster.elections() - elections, 0);
        });
    }

    @Test
    @Tag("extended")
    void a_full_link_stays_full_when_its_round_trip_rises() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.roundTrip(20 * MILLI);
            cluster.limitLinks(1_000_000, 20 * MILLI);
            cluster.start();
            keepBusy(cluster, trial.draw("proposer", 1, 3), 600, 4_000);
            cluster.pass(8 * SECOND);

            cluster.roundTrip(trial.draw("rttMillis", 200, 260) * MILLI);
            cluster.pass(10 * SECOND);

            trial.atLeast("share of the link", successesPerSecond(cluster, 20) / 250, 0.9);
        });
    }

    @Test
    @Tag("extended")
    void a_narrow_link_keeps_a_short_queue() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.roundTrip(trial.draw("rttMillis", 20, 40) * MILLI);
            cluster.limitLinks(1_000_000, 20 * MILLI);
            cluster.start();
            keepBusy(cluster, cluster.leader(), 600, 4_000);
            cluster.pass(40 * SECOND);

            // A window that took its queue for latency would hold 900 ms of work.
            trial.atMost("p50 of a bystander in ms", bystanderMillis(cluster), 700);
        });
    }

    @Test
    @Tag("extended")
    void a_member_that_is_starved_of_cpu_does_not_blame_the_bandwidth() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.roundTrip(2 * MILLI);
            cluster.start();
            ResourceProcess starved = cluster.node(1);

            for (ResourceProcess each : cluster.nodes()) {
                repeat(cluster, 100 * MILLI, () -> each.pauseUntil(cluster.now() + 99 * MILLI));
                cluster.pass(33 * MILLI);
            }

            cluster.await("the delay is reported", () -> starved.health().has(Reason.LINKS_SLOW));
            assertThat(starved.health().problems().toString()).contains("CPU").doesNotContain("bandwidth");
        });
    }

    @Test
    void a_burst_of_small_commands_takes_one_round_trip_from_the_leader() {
        EfficiencyTrial.runFromMembers((trial, cluster) -> checkBursts(trial, cluster, true));
    }

    @Test
    @Tag("extended")
    void a_burst_of_small_commands_takes_two_round_trips_from_a_follower() {
        EfficiencyTrial.runFromMembers((trial, cluster) -> checkBursts(trial, cluster, false));
    }

    @Test
    void the_rest_of_a_burst_on_an_idle_host_is_proposed_at_the_first_tick_at_which_it_is_due() {
        EfficiencyTrial.runFromHosts((trial, cluster) -> {
            cluster.roundTrip(100 * MILLI);
            cluster.start();
            for (int phaseMillis = 0; phaseMillis < 10; phaseMillis++) {
                cluster.propose(cluster.leader(), 0, 4);
                cluster.awaitCalls();
                cluster.pass(SECOND + phaseMillis * MILLI);
                long begun = cluster.now();
                for (int i = 0; i < 20; i++) {
                    cluster.propose(cluster.leader(), 0, 4);
                    cluster.pass(50);
                }
                cluster.awaitCalls();
                trial.atMost("ms", cluster.calls().sentIn(begun, cluster.now()).millis(1), 120);
            }
        });
    }

    /** Sends the first burst of a cluster, and another one after an idle time. A burst takes 5 ms to arrive. */
    private static void checkBursts(EfficiencyTrial trial, ResourceCluster cluster, boolean isAtLeader) {
        int roundTripMillis = trial.draw("rttMillis", 100, 300);
        // The first window of a host is smaller.
        int commandBytes = trial.draw("commandBytes", 4, cluster.node(1) instanceof ResourceHost ? 4 : 32);
        cluster.roundTrip(roundTripMillis * MILLI);
        cluster.start();
        int member =
                isAtLeader ? cluster.leader() : cluster.others(cluster.leader()).get(0);
        for (int burst = 0; burst < 2; burst++) {
            cluster.pass(burst * 30L * SECOND);
            cluster.propose(member, 0, commandBytes); // An idle group of a host must open a new session.
            cluster.awaitCalls();
            long begun = cluster.now();
            for (int i = 0; i < 1_000; i++) {
                cluster.propose(member, 0, commandBytes);
                cluster.pass(5);
            }
            cluster.awaitCalls();
            Calls calls = cluster.calls().sentIn(begun, cluster.now());
            trial.atMost("round trips", calls.millis(1) / roundTripMillis, 1.2 * (isAtLeader ? 1 : 2));
            trial.atLeast("share of successes", calls.share(Calls.Call::isSuccess), 1);
        }
    }
}
