package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.MILLI;
import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Replica;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that one election suffices, and that a returning member catches up, on slow links and disks. */
class ElectionEfficiencyTest {

    private static final long BYTES_PER_MEGABIT = 125_000;

    /** Members that start together also time out together. Their first fsync is slow, as in a new JVM. */
    @Test
    @Tag("extended")
    void members_that_start_together_elect_their_first_candidate() {
        List<Long> contested = new ArrayList<>();
        for (long seed = 1; seed <= 40; seed++) {
            ResourceCluster cluster = new ResourceCluster(seed, 3, false);
            cluster.roundTrip(200 + seed % 2 * 40 * MILLI);
            cluster.nodes().forEach(process -> process.fsyncMicros = cluster.random.nextLong(5 * MILLI, 50 * MILLI));
            cluster.start();
            cluster.pass(SECOND);
            Replica leader = requireNonNull(cluster.node(cluster.leader()).replica(0));
            if (cluster.elections() > 1 || leader.ballot().round() > 1) {
                contested.add(seed);
            }
            cluster.close();
        }
        assertThat(contested).isEmpty();
    }

    @Test
    void a_candidate_waits_for_a_promise_that_outlasts_the_election_timeout() {
        EfficiencyTrial.runFromMembers((trial, cluster) -> {
            cluster.roundTrip(trial.draw("rttMillis", 30, 300) * MILLI);
            cluster.start();
            int leader = cluster.leader();
            List<Integer> others = cluster.others(leader);
            long rate = trial.draw("megabits", 1, 1) * BYTES_PER_MEGABIT;
            int bytes = trial.draw("commandBytes", 700_000, 1_000_000);
            // Only one follower gets the value, and it does not learn that the value is chosen.
            cluster.limitLinks(others.get(0), rate, 50 * MILLI);
            long before = cluster.bytesTo(others.get(1));
            cluster.propose(leader, 0, bytes);
            cluster.await("the value", () -> cluster.bytesTo(others.get(1)) - before > bytes);
            cluster.pass(10 * MILLI);
            cluster.crash(cluster.node(leader), false);
            int elections = cluster.elections();
            long sent = cluster.bytesTo(others.get(0)) + cluster.bytesTo(others.get(1));
            long begun = cluster.now();

            Calls.Call call = cluster.propose(others.get(1), 0, 100);
            while (cluster.now() - begun < 60 * SECOND && !cluster.passUntil(11 * SECOND, call::isSuccess)) {
                call = cluster.propose(others.get(1), 0, 100);
            }

            // The old leader's proposal is still in transit. The promise and the new proposal add a copy each.
            trial.atMost("seconds", (double) (cluster.now() - begun) / SECOND, 2.5 * bytes / rate + 8);
            long total = cluster.bytesTo(others.get(0)) + cluster.bytesTo(others.get(1)) - sent;
            trial.atMost("copies of the value", (double) total / bytes, 3.5);
            trial.atMost("elections", cluster.elections() - elections, cluster.groups() + 1);
        });
    }

    @Test
    @Tag("extended")
    void a_member_catches_up_although_new_commands_need_most_of_its_link() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.limits = cluster.limits.withAlpha(64).withRing(128);
            cluster.start();
            int absent = cluster.others(cluster.leader()).get(0);
            cluster.crash(cluster.node(absent), false);
            int commandBytes = 4_000;
            int perSecond = 150;
            new OpenLoopClient(cluster, cluster::leader, commandBytes, perSecond);
            cluster.pass(6 * SECOND);
            cluster.roundTrip(absent, trial.draw("rttMillis", 1, 40) * MILLI);
            cluster.limitLinks(absent, 8 * BYTES_PER_MEGABIT, 20 * MILLI);
            long before = cluster.bytesTo(absent);
            long begun = cluster.now();

            cluster.node(absent).start();
            cluster.passUntil(
                    40 * SECOND, () -> cluster.applied(cluster.leader()) - cluster.applied(absent) < perSecond / 2);

            trial.atMost("seconds", (double) (cluster.now() - begun) / SECOND, 25);
            double needed = (double) cluster.applied(absent) * commandBytes;
            trial.atMost("bytes per needed byte", (cluster.bytesTo(absent) - before) / needed, 1.2);
        });
    }
}
