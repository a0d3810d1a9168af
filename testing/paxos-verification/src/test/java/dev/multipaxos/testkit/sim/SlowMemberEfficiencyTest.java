package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.MILLI;
import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;

import java.util.function.IntConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * One slow or hung member does not hold back the cluster. {@link EfficiencyTrial} describes how to select seeds and
 * parameters.
 */
class SlowMemberEfficiencyTest {

    private static final int SHORT_BYTES = 200;
    private static final int LONG_BYTES = 32_000;

    /** Starts a cluster on a local network or in nearby data centers. */
    private static void start(EfficiencyTrial trial, ResourceCluster cluster) {
        cluster.roundTrip(MILLI * trial.draw("isDistant", 0, 1) * trial.draw("rttMillis", 2, 80) + 200);
        cluster.start();
    }

    /**
     * Passes the leader to {@code fault}, and checks how long two clients stall. One client follows the leader, as a
     * remote client does. The other proposes at a follower.
     */
    private static void checkPause(EfficiencyTrial trial, ResourceCluster cluster, int bytes, IntConsumer fault) {
        int leader = cluster.leader();
        int follower = cluster.others(leader).get(0);
        int perSecond = trial.draw("perSecond", 20, 100);
        OpenLoopClient atLeader = new OpenLoopClient(cluster, cluster::leader, bytes, perSecond);
        OpenLoopClient atFollower = new OpenLoopClient(cluster, () -> follower, bytes, perSecond);
        cluster.pass(trial.draw("healthyMillis", 1_000, 3_000) * MILLI);
        int elections = cluster.elections();
        long begun = cluster.now();

        fault.accept(leader);
        cluster.pass(8 * SECOND);

        trial.atMost("pause at the leader in ms", atLeader.calls().longestPauseMillis(begun, cluster.now()), 2_000);
        trial.atMost("pause at a follower in ms", atFollower.calls().longestPauseMillis(begun, cluster.now()), 2_000);
        Calls later = cluster.calls().sentIn(begun + 3 * SECOND, begun + 6 * SECOND);
        trial.atLeast("share of later successes", later.share(Calls.Call::isSuccess), 1);
        trial.atMost("elections", cluster.elections() - elections, 4);
    }

    @Test
    void commands_resume_when_the_leaders_apply_hangs() {
        EfficiencyTrial.run((trial, cluster) -> {
            start(trial, cluster);
            checkPause(trial, cluster, SHORT_BYTES, id -> cluster.node(id).applyMicros = ResourceProcess.FOREVER);
        });
    }

    @Test
    @Tag("extended")
    void a_priority_does_not_keep_a_hung_leader() {
        EfficiencyTrial.run((trial, cluster) -> {
            prefer(cluster, trial.draw("preferred", 1, 3));
            checkPause(trial, cluster, SHORT_BYTES, id -> cluster.node(id).applyMicros = ResourceProcess.FOREVER);
        });
    }

    @Test
    @Tag("extended")
    void a_priority_keeps_a_distant_leader() {
        EfficiencyTrial.run((trial, cluster) -> {
            int preferred = trial.draw("preferred", 1, 3);
            prefer(cluster, preferred);
            new OpenLoopClient(cluster, cluster::leader, SHORT_BYTES, 50);
            long roundTrip = trial.draw("rttMillis", 100, 200) * MILLI;
            for (int second = 0; second < 20; second++) {
                // A sudden 200 ms would add up with a heartbeat interval to the election timeout, like a failure.
                cluster.roundTrip(preferred, second == 0 ? Math.min(roundTrip, 180 * MILLI) : roundTrip);
                cluster.pass(SECOND);
                Checks.check(cluster.leader() == preferred, () -> "member " + cluster.leader() + " has taken over");
            }
        });
    }

    private static void prefer(ResourceCluster cluster, int preferred) {
        cluster.node(preferred).priority = 1;
        cluster.start();
        if (cluster.node(preferred) instanceof ResourceHost host) {
            cluster.await(host.prefer(0, preferred));
        }
        cluster.await("the preferred member leads", () -> cluster.leader() == preferred);
    }

    @Test
    @Tag("extended")
    void commands_resume_when_the_leaders_disk_hangs() {
        EfficiencyTrial.run((trial, cluster) -> {
            start(trial, cluster);
            checkPause(trial, cluster, SHORT_BYTES, id -> cluster.node(id).fsyncMicros = ResourceProcess.FOREVER);
        });
    }

    @Test
    @Tag("extended")
    void commands_continue_when_a_followers_apply_or_disk_hangs() {
        EfficiencyTrial.run((trial, cluster) -> {
            start(trial, cluster);
            checkPause(trial, cluster, SHORT_BYTES, leader -> {
                ResourceProcess hung = cluster.node(cluster.others(leader).get(1));
                if (trial.draw("isDisk", 0, 1) == 1) {
                    hung.fsyncMicros = ResourceProcess.FOREVER;
                } else {
                    hung.applyMicros = ResourceProcess.FOREVER;
                }
            });
        });
    }

    @Test
    @Tag("extended")
    void commands_resume_when_the_connection_for_long_frames_goes_silent() {
        EfficiencyTrial.run((trial, cluster) -> checkSilence(trial, cluster, SimulatedLink.Lane.LONG, LONG_BYTES));
    }

    @Test
    @Tag("extended")
    void commands_resume_when_the_connection_for_short_frames_goes_silent() {
        EfficiencyTrial.runFromMembers(
                (trial, cluster) -> checkSilence(trial, cluster, SimulatedLink.Lane.SHORT, SHORT_BYTES));
    }

    /** Silences a connection between the only two members that run. */
    private static void checkSilence(
            EfficiencyTrial trial, ResourceCluster cluster, SimulatedLink.Lane lane, int bytes) {
        start(trial, cluster);
        cluster.crash(cluster.node(cluster.others(cluster.leader()).get(1)), false);
        checkPause(trial, cluster, bytes, leader -> {
            int follower = cluster.others(leader).get(0);
            boolean isFromLeader = trial.draw("isFromLeader", 0, 1) == 1;
            cluster.network().silence(isFromLeader ? leader : follower, isFromLeader ? follower : leader, lane);
        });
    }

    /** Slows down the leader, and compares the service 15 s later with the service before. */
    private static void checkRecovery(EfficiencyTrial trial, ResourceCluster cluster, double rate, IntConsumer fault) {
        new OpenLoopClient(cluster, cluster::leader, SHORT_BYTES, rate);
        cluster.pass(3 * SECOND);
        long begun = cluster.now();
        double healthy = cluster.calls().endedIn(begun - 2 * SECOND, begun).millis(0.5);
        int elections = cluster.elections();

        fault.accept(cluster.leader());
        cluster.pass(17 * SECOND);

        Calls later =
                cluster.calls().endedIn(begun + 15 * SECOND, cluster.now()).successes();
        trial.atLeast("share of the throughput", later.count() / 2.0 / rate, 0.9);
        trial.atMost("p50 in ms", later.millis(0.5), healthy / 0.9);
        trial.atMost("elections", cluster.elections() - elections, 4);
    }

    @Test
    @Tag("extended")
    void a_leader_whose_apply_is_ten_times_slower_is_replaced() {
        EfficiencyTrial.run((trial, cluster) -> {
            start(trial, cluster);
            long cost = trial.draw("applyMicros", 2_000, 5_000);
            cluster.applyCost(cost);
            double rate = trial.draw("loadPercent", 20, 50) / 100.0 * SECOND / cost;
            checkRecovery(trial, cluster, rate, id -> cluster.node(id).applyMicros = 10 * cost);
        });
    }

    /** A busy group's leader asks for the other members' reports only every five seconds. */
    @Test
    @Tag("slow")
    void a_leader_on_a_host_leaves_in_time_wherever_its_slowdown_falls_between_two_reports() {
        for (int second = 3; second < 8; second++) {
            long healthy = second * SECOND;
            EfficiencyTrial.runFromHosts((trial, cluster) -> {
                start(trial, cluster);
                cluster.applyCost(3 * MILLI);
                new OpenLoopClient(cluster, cluster::leader, SHORT_BYTES, 130);
                cluster.pass(healthy);
                int leader = cluster.leader();
                long begun = cluster.now();

                cluster.node(leader).applyMicros = 30 * MILLI;
                cluster.await("another member leads", () -> cluster.leader() != leader);

                trial.atMost("seconds until the transfer", (cluster.now() - begun) / (double) SECOND, 7);
            });
        }
    }

    @Test
    @Tag("extended")
    void a_leader_whose_disk_is_slow_does_not_slow_the_cluster() {
        EfficiencyTrial.run((trial, cluster) -> {
            start(trial, cluster);
            long fsync = trial.draw("fsyncMillis", 10, 200) * MILLI;
            checkRecovery(trial, cluster, 100, id -> cluster.node(id).fsyncMicros = fsync);
        });
    }

    @Test
    @Tag("extended")
    void a_leader_that_is_far_from_the_others_is_replaced() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.roundTrip(trial.draw("rttMillis", 1, 20) * MILLI);
            cluster.start();
            long far = trial.draw("farMillis", 150, 400) * MILLI;
            checkRecovery(trial, cluster, 100, id -> cluster.roundTrip(id, far));
        });
    }

    @Test
    @Tag("extended")
    void the_leader_stays_when_all_members_are_equally_slow() {
        EfficiencyTrial.run((trial, cluster) -> {
            start(trial, cluster);
            int elections = cluster.elections();
            long cost = trial.draw("applyMillis", 50, 500) * MILLI;
            cluster.applyCost(cost);
            long fsync = trial.draw("fsyncMillis", 1, 80) * MILLI;
            cluster.nodes().forEach(each -> each.fsyncMicros = fsync);

            new OpenLoopClient(cluster, cluster::leader, SHORT_BYTES, trial.draw("loadPercent", 50, 200) * 1e4 / cost);
            cluster.pass(30 * SECOND);

            trial.atMost("elections", cluster.elections() - elections, 0);
        });
    }

    @Test
    @Tag("extended")
    void the_leader_stays_during_one_expensive_command() {
        EfficiencyTrial.run((trial, cluster) -> {
            start(trial, cluster);
            int elections = cluster.elections();

            cluster.applyCost(trial.draw("applyMillis", 3_000, 8_000) * MILLI);
            cluster.propose(cluster.leader(), 0, SHORT_BYTES);
            cluster.pass(SECOND);
            cluster.applyCost(0);
            cluster.pass(12 * SECOND);

            trial.atMost("elections", cluster.elections() - elections, 0);
            trial.atLeast("share of successes", cluster.calls().share(Calls.Call::isSuccess), 1);
        });
    }

    @Test
    @Tag("extended")
    void an_unfit_member_leads_when_no_other_can() {
        EfficiencyTrial.run((trial, cluster) -> {
            start(trial, cluster);
            int leader = cluster.leader();
            cluster.others(leader).forEach(id -> cluster.node(id).applyMicros = ResourceProcess.FOREVER);
            OpenLoopClient client = new OpenLoopClient(cluster, () -> leader, SHORT_BYTES, 20);
            cluster.pass(5 * SECOND);
            client.rate(0);
            cluster.propose(cluster.others(leader).get(0), 0, SHORT_BYTES);

            cluster.crash(cluster.node(leader), false);
            long begun = cluster.now();
            cluster.passUntil(20 * SECOND, () -> cluster.leader() != leader);

            trial.atMost("seconds without a leader", (double) (cluster.now() - begun) / SECOND, 5);
        });
    }

    @Test
    @Tag("extended")
    void leadership_does_not_chase_a_slowness_that_keeps_moving() {
        EfficiencyTrial.run((trial, cluster) -> {
            start(trial, cluster);
            int elections = cluster.elections();
            new OpenLoopClient(cluster, cluster::leader, SHORT_BYTES, 20);

            for (int round = 0; round < 300; round++) { // Whichever member leads is slow.
                cluster.applyCost(0);
                cluster.node(cluster.leader()).applyMicros = 45 * MILLI;
                cluster.pass(200 * MILLI);
            }

            trial.atMost("elections in a minute", cluster.elections() - elections, 6);
        });
    }

    @Test
    @Tag("extended")
    void leadership_does_not_chase_short_hangs_but_still_escapes_a_lasting_one() {
        EfficiencyTrial.run((trial, cluster) -> {
            start(trial, cluster);
            int elections = cluster.elections();
            new OpenLoopClient(cluster, cluster::leader, SHORT_BYTES, 20);

            for (int round = 0; round < 20; round++) {
                cluster.node(cluster.leader()).applyMicros = ResourceProcess.FOREVER;
                cluster.pass(1_700 * MILLI);
                cluster.applyCost(0);
                cluster.pass(1_300 * MILLI);
            }
            trial.atMost("elections in a minute", cluster.elections() - elections, 6);

            int hung = cluster.leader();
            long begun = cluster.now();
            cluster.node(hung).applyMicros = ResourceProcess.FOREVER;
            cluster.passUntil(20 * SECOND, () -> cluster.leader() != hung);
            trial.atMost("seconds with a hung leader", (double) (cluster.now() - begun) / SECOND, 9.5);
        });
    }

    @Test
    @Tag("extended")
    void a_preferred_member_that_is_slow_only_as_leader_returns_less_and_less_often() {
        EfficiencyTrial.run((trial, cluster) -> {
            int preferred = trial.draw("preferred", 1, 3);
            prefer(cluster, preferred);
            new OpenLoopClient(cluster, cluster::leader, SHORT_BYTES, 20);

            int slowRounds = 0;
            for (int round = 0; round < 400; round++) {
                boolean leads = cluster.leader() == preferred;
                slowRounds += leads ? 1 : 0;
                cluster.node(preferred).applyMicros = leads ? 45 * MILLI : 0;
                cluster.pass(200 * MILLI);
            }

            trial.atMost("share of the time with the slow leader", slowRounds / 400.0, 0.4);
        });
    }
}
