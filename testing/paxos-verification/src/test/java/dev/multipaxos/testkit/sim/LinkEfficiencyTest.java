package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.MILLI;
import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Members use slow and distant links well. {@link EfficiencyTrial} describes how to select seeds and parameters. */
class LinkEfficiencyTest {

    private static final long BYTES_PER_MEGABIT = 125_000;
    private static final int COMMAND_BYTES = 4_000;

    /** Gives all links a random round trip, and returns it. */
    private static long drawRoundTrip(EfficiencyTrial trial, ResourceCluster cluster) {
        long micros = trial.draw("rttMillis", 30, 300) * MILLI;
        cluster.roundTrip(micros);
        return micros;
    }

    /** Gives all links a random rate, and returns it in bytes per second. */
    private static long drawRate(EfficiencyTrial trial, ResourceCluster cluster, int megabitsMin, int megabitsMax) {
        long rate = trial.draw("megabits", megabitsMin, megabitsMax) * BYTES_PER_MEGABIT;
        cluster.limitLinks(rate, trial.draw("queueMillis", 5, 50) * MILLI);
        return rate;
    }

    @Test
    void a_follower_receives_each_command_about_once() {
        EfficiencyTrial.run((trial, cluster) -> {
            drawRoundTrip(trial, cluster);
            long rate = drawRate(trial, cluster, 10, 20);
            int bytes = trial.draw("commandBytes", 4_000, 40_000);
            cluster.start(trial.draw("groups", 1, 4));
            int elections = cluster.elections();
            int follower = cluster.others(cluster.leader()).get(0);
            long before = cluster.bytesTo(follower);
            long begun = cluster.now();

            double perSecond = rate * trial.draw("loadPercent", 20, 70) / 100.0 / bytes;
            OpenLoopClient client = new OpenLoopClient(cluster, cluster::leader, bytes, perSecond);
            cluster.pass(trial.draw("seconds", 8, 8) * SECOND);
            client.rate(0);
            cluster.awaitCalls();

            Calls calls = cluster.calls().sentIn(begun, cluster.now());
            double committed = (double) calls.successes().count() * bytes;
            trial.atMost("bytes per committed byte", (cluster.bytesTo(follower) - before) / committed, 1.1);
            trial.atLeast("share of successes", calls.share(Calls.Call::isSuccess), 1);
            trial.atMost("elections", cluster.elections() - elections, 0);
        });
    }

    @Test
    @Tag("extended")
    void commands_fill_a_distant_link_without_an_election() {
        EfficiencyTrial.run((trial, cluster) -> {
            drawRoundTrip(trial, cluster);
            checkFullLink(trial, cluster, trial.draw("groups", 1, 4));
        });
    }

    /** A group of a host has few slots in flight, which must carry the bytes of a whole round trip. */
    @Test
    @Tag("extended")
    void a_single_group_fills_the_longest_link() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.roundTrip(trial.draw("rttMillis", 250, 300) * MILLI);
            checkFullLink(trial, cluster, 1);
        });
    }

    private static void checkFullLink(EfficiencyTrial trial, ResourceCluster cluster, int groups) {
        long rate = drawRate(trial, cluster, 100, 100);
        cluster.start(groups);
        int elections = cluster.elections();

        double perSecond = rate * trial.draw("loadPercent", 100, 150) / 100.0 / COMMAND_BYTES;
        new OpenLoopClient(cluster, cluster::leader, COMMAND_BYTES, perSecond);
        cluster.pass(trial.draw("warmUpSeconds", 3, 3) * SECOND);
        long begun = cluster.now();
        int seconds = trial.draw("seconds", 2, 2);
        cluster.pass(seconds * SECOND);

        int successes =
                cluster.calls().endedIn(begun, cluster.now()).successes().count();
        trial.atLeast("share of the link", (double) successes * COMMAND_BYTES / seconds / rate, 0.9);
        trial.atMost("elections", cluster.elections() - elections, 0);
    }

    /**
     * A full window runs empty about every 20 s to measure the latency, and may then grow by half a second of commands.
     * Those have used the link but have no result yet. The measurement must therefore span several such intervals.
     */
    @Test
    @Tag("extended")
    void a_slow_link_stays_useful_when_more_is_offered_than_it_carries() {
        EfficiencyTrial.run((trial, cluster) -> {
            drawRoundTrip(trial, cluster);
            long rate = drawRate(trial, cluster, 2, 6);
            cluster.start(trial.draw("groups", 1, 4));
            int elections = cluster.elections();

            double capacity = (double) rate / COMMAND_BYTES;
            OpenLoopClient client =
                    new OpenLoopClient(cluster, cluster::leader, COMMAND_BYTES, trial.draw("times", 2, 10) * capacity);
            cluster.pass(12 * SECOND);
            long begun = cluster.now();
            int seconds = trial.draw("seconds", 40, 40);
            cluster.pass(seconds * SECOND);
            client.rate(0);

            int successes =
                    cluster.calls().endedIn(begun, cluster.now()).successes().count();
            trial.atLeast("share of the link", successes / capacity / seconds, 0.9);
            trial.atMost("elections", cluster.elections() - elections, 0);
        });
    }

    @Test
    @Tag("extended")
    void a_commit_takes_one_round_trip_and_an_fsync() {
        EfficiencyTrial.run((trial, cluster) -> {
            long roundTrip = drawRoundTrip(trial, cluster);
            drawRate(trial, cluster, 100, 100);
            cluster.start();
            long begun = cluster.now();

            int bytes = trial.draw("commandBytes", 100, 4_000);
            new OpenLoopClient(cluster, cluster::leader, bytes, trial.draw("perSecond", 500, 500));
            cluster.pass(5 * SECOND);

            Calls calls = cluster.calls().sentIn(begun + 2 * SECOND, begun + 4 * SECOND);
            trial.atMost("p50 in ms", calls.millis(0.5), (1.1 * roundTrip + cluster.node(1).fsyncMicros) / MILLI);
            trial.atLeast("share of successes", calls.share(Calls.Call::isSuccess), 1);
        });
    }

    @Test
    @Tag("extended")
    void large_commands_are_sent_about_once_and_cause_no_election() {
        EfficiencyTrial.run((trial, cluster) -> {
            drawRoundTrip(trial, cluster);
            drawRate(trial, cluster, 4, 40);
            int bytes = trial.draw("commandBytes", 300_000, 1_000_000);
            cluster.start();
            int elections = cluster.elections();
            int proposer = trial.draw("proposer", 1, 3);
            int follower = cluster.others(cluster.leader()).get(0);
            long before = cluster.bytesTo(follower);
            long begun = cluster.now();

            for (int i = 0; i < 3; i++) {
                cluster.propose(proposer, 0, bytes);
                cluster.awaitCalls();
                cluster.pass(SECOND);
            }
            long after = cluster.bytesTo(follower);
            // Heartbeats grow with the time and not with the commands, so an idle time of equal length is deducted.
            cluster.pass(cluster.now() - begun);
            long idle = cluster.bytesTo(follower) - after;

            trial.atMost("elections", cluster.elections() - elections, 0);
            trial.atMost("bytes per committed byte", (after - before - idle) / (3.0 * bytes), 1.1);
            trial.atLeast("share of successes", cluster.calls().share(Calls.Call::isSuccess), 1);
        });
    }

    @Test
    @Tag("extended")
    void a_member_that_catches_up_receives_the_log_about_once() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.start(trial.draw("groups", 1, 4));
            int absent = cluster.others(cluster.leader()).get(0);
            cluster.crash(cluster.node(absent), false);
            long missed = write(cluster, trial.draw("megabytes", 4, 12) * 1_000_000L);
            cluster.roundTrip(absent, trial.draw("rttMillis", 1, 300) * MILLI);
            long rate = trial.draw("megabits", 4, 40) * BYTES_PER_MEGABIT;
            cluster.limitLinks(absent, rate, trial.draw("queueMillis", 5, 50) * MILLI);

            checkReturn(trial, cluster, absent, missed, rate);
        });
    }

    @Test
    @Tag("extended")
    void a_snapshot_crosses_a_very_slow_link_about_once() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.snapshotBytes = trial.draw("snapshotBytes", 3_000_000, 4_000_000);
            cluster.retention = cluster.retention
                    .withKeepBytes(0)
                    .withSnapshotEveryBytes(1 << 20)
                    .withUnverifiedSnapshotLogBytes(0);
            cluster.limits = cluster.limits.withAlpha(16).withRing(32);
            cluster.start();
            int absent = cluster.others(cluster.leader()).get(0);
            cluster.crash(cluster.node(absent), false);
            write(cluster, 8_000_000);
            cluster.others(absent).forEach(id -> cluster.await(cluster.node(id).snapshot(0)));
            cluster.pass(5 * SECOND);
            cluster.roundTrip(absent, trial.draw("rttMillis", 1, 300) * MILLI);
            long rate = trial.draw("kilobytesPerSecond", 100, 100) * 1_000L;
            cluster.limitLinks(absent, rate, trial.draw("queueMillis", 5, 50) * MILLI);

            checkReturn(trial, cluster, absent, cluster.snapshotBytes, rate);
        });
    }

    /** Commits about the given number of bytes, and returns the exact number. */
    private static long write(ResourceCluster cluster, long bytes) {
        long written = 0;
        for (int round = 0; written < bytes; round++) {
            for (int i = 0; i < 16; i++, written += COMMAND_BYTES) {
                cluster.propose(cluster.leader(), round % cluster.groups(), COMMAND_BYTES);
            }
            cluster.pass(5 * MILLI);
        }
        cluster.awaitCalls();
        return written;
    }

    private static void checkReturn(EfficiencyTrial trial, ResourceCluster cluster, int absent, long bytes, long rate) {
        int elections = cluster.elections();
        long before = cluster.bytesTo(absent);
        long begun = cluster.now();
        double secondsMax = 1.5 * bytes / rate + 5;
        cluster.node(absent).start();
        cluster.passUntil(
                (long) (2 * secondsMax * SECOND), () -> cluster.applied(absent) == cluster.applied(cluster.leader()));
        trial.atMost("seconds to catch up", (double) (cluster.now() - begun) / SECOND, secondsMax);
        cluster.pass(3 * SECOND); // Copies may still be on their way.
        trial.atMost("bytes per missing byte", (double) (cluster.bytesTo(absent) - before) / bytes, 1.2);
        trial.atMost("elections", cluster.elections() - elections, 0);
    }

    @Test
    @Tag("extended")
    void a_follower_on_a_slow_link_does_not_slow_the_others() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.start(trial.draw("groups", 1, 4));
            int elections = cluster.elections();
            new OpenLoopClient(cluster, cluster::leader, COMMAND_BYTES, 1_000);
            cluster.pass(SECOND);
            double healthy = cluster.calls()
                    .endedIn(cluster.now() - SECOND, cluster.now())
                    .millis(0.99);

            List<Integer> others = cluster.others(cluster.leader());
            int slow = others.get(cluster.leadsCatalog(others.get(0)) ? 1 : 0);
            cluster.roundTrip(slow, trial.draw("rttMillis", 1, 300) * MILLI);
            cluster.limitLinks(slow, trial.draw("megabits", 1, 4) * BYTES_PER_MEGABIT, 20 * MILLI);
            long begun = cluster.now();
            cluster.pass(7 * SECOND);

            Calls calls = cluster.calls().sentIn(begun, cluster.now() - 100 * MILLI);
            trial.atMost("p99 in ms", calls.millis(0.99), healthy / 0.9);
            trial.atLeast("share of successes", calls.share(Calls.Call::isSuccess), 1);
            trial.atMost("elections", cluster.elections() - elections, 0);
        });
    }

    @Test
    @Tag("extended")
    void a_new_cluster_elects_one_leader() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.roundTrip(MILLI * trial.draw("isDistant", 0, 1) * trial.draw("rttMillis", 30, 300) + 200);
            for (ResourceProcess process : cluster.nodes()) {
                process.fsyncMicros = trial.draw("fsyncMillis" + process.id(), 1, 20) * MILLI;
                process.start();
                cluster.pass(trial.draw("gapMillis" + process.id(), 0, 500) * MILLI);
            }
            cluster.start();
            cluster.pass(5 * SECOND);

            int logs = cluster.node(1) instanceof ResourceHost ? 2 : 1; // Hosts also have a catalog.
            trial.atMost("elections", cluster.elections(), logs);
        });
    }

    @Test
    @Tag("extended")
    void a_long_round_trip_does_not_lengthen_a_lease() {
        EfficiencyTrial.runOnNodes((trial, cluster) -> {
            cluster.roundTrip(trial.draw("rttMillis", 60, 120) * MILLI);
            cluster.timing = cluster.timing.withLease(Duration.ofMillis(250));
            cluster.start();
            new OpenLoopClient(cluster, cluster::leader, 100, 50);
            cluster.pass(3 * SECOND);
            ResourceNode leader = (ResourceNode) cluster.node(cluster.leader());
            cluster.await("the leader holds a lease", () -> leader.holdsLease());
            long begun = cluster.now();

            cluster.network().isolate(leader.id());
            cluster.await("the lease ends", () -> !leader.holdsLease());

            // The last grant responds to a request that is at least a round trip old.
            long ageMicros = 2 * cluster.network().link(1, 2).delayMicros();
            trial.atMost("lease in ms", (double) (cluster.now() - begun + ageMicros) / MILLI, 250 + 5);
        });
    }

    @Test
    @Tag("extended")
    void a_seed_determines_a_run_although_timeouts_follow_measurements() {
        assertEquals(traceHashOfFailover(), traceHashOfFailover());
    }

    private static long traceHashOfFailover() {
        ResourceCluster cluster = new ResourceCluster(1, 3, false);
        cluster.roundTrip(100 * MILLI);
        cluster.start();
        for (int round = 0; round < 5; round++) {
            cluster.network().isolate(cluster.leader());
            cluster.pass(2 * SECOND);
            cluster.network().heal();
            cluster.pass(SECOND);
        }
        cluster.close();
        return cluster.result(1, 0).traceHash();
    }

    @Test
    @Tag("extended")
    void a_short_round_trip_does_not_shorten_the_configured_election_timeout() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.timing = cluster.timing.withElectionTimeout(Duration.ofSeconds(2));
            cluster.start();
            int elections = cluster.elections();
            new OpenLoopClient(cluster, cluster::leader, 100, 50);
            cluster.pass(3 * SECOND);

            cluster.node(cluster.leader()).pauseUntil(cluster.now() + trial.draw("pauseMillis", 1_200, 1_700) * MILLI);
            cluster.pass(4 * SECOND);

            trial.atMost("elections", cluster.elections() - elections, 0);
        });
    }
}
