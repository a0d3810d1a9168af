package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.MILLI;
import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;

import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Several hosts lead groups, so their commands fill both directions of a link. {@link EfficiencyTrial} describes how to
 * select seeds and parameters.
 */
class HostLinkEfficiencyTest {

    private static final int COMMAND_BYTES = 4_096;
    private static final long BYTES_PER_SECOND = 500_000;

    /** Sets the preferred leader of each group, where 0 stands for none, and gives the leaders time to move. */
    private static void prefer(ResourceCluster cluster, IntUnaryOperator leader, int seconds) {
        IntStream.range(0, cluster.groups())
                .mapToObj(group -> ((ResourceHost) cluster.node(1)).prefer(group, leader.applyAsInt(group)))
                .toList()
                .forEach(cluster::await);
        cluster.pass(seconds * SECOND);
    }

    private static int leaderOf(ResourceCluster cluster, int group, int otherwise) {
        for (ResourceProcess host : cluster.nodes()) {
            Replica replica = host.replica(group);
            if (replica != null && replica.isLeader()) {
                return host.id();
            }
        }
        return otherwise;
    }

    /** Keeps commands outstanding for some time, at the latest leaders of all groups in turn. */
    private static void load(ResourceCluster cluster, long outstanding, int seconds) {
        List<Calls.Call> open = new ArrayList<>();
        int[] leaders = IntStream.generate(() -> 1).limit(cluster.groups()).toArray();
        int group = 0;
        for (long until = cluster.now() + seconds * SECOND; cluster.now() < until; cluster.pass(20 * MILLI)) {
            open.removeIf(call -> call.endedAt >= 0);
            for (; open.size() < outstanding; group = (group + 1) % cluster.groups()) {
                leaders[group] = leaderOf(cluster, group, leaders[group]);
                open.add(cluster.propose(leaders[group], group, COMMAND_BYTES));
            }
        }
        cluster.awaitCalls();
    }

    @Test
    @Tag("extended")
    void leaders_are_balanced_on_full_links_without_failed_calls() {
        EfficiencyTrial.runOnHosts((trial, cluster) -> {
            long roundTrip = trial.draw("rttMillis", 200, 300) * MILLI;
            cluster.roundTrip(roundTrip);
            cluster.limitLinks(BYTES_PER_SECOND, 250 * MILLI);
            cluster.start(30);
            prefer(cluster, group -> group < 9 ? 1 : group < 14 ? 2 : 3, 12);
            prefer(cluster, group -> 0, 0);
            int elections = cluster.elections();

            load(cluster, 3 * 2 * BYTES_PER_SECOND * roundTrip / SECOND / COMMAND_BYTES, 15);

            trial.atLeast("transfers", cluster.elections() - elections, 1);
            trial.atLeast("share of successes", cluster.calls().share(Calls.Call::isSuccess), 1);
        });
    }

    @Test
    @Tag("extended")
    void many_groups_share_a_slow_link_when_more_is_offered_than_it_carries() {
        EfficiencyTrial.runOnHosts((trial, cluster) -> {
            int commandBytes = trial.draw("commandBytes", 4_000, 10_000);
            long rate = trial.draw("kilobytesPerSecond", 100, 150) * 1_000L;
            int rttMillis = trial.draw("rttMillis", 30, 150);
            cluster.roundTrip(rttMillis * MILLI);
            cluster.start(trial.draw("groups", 20, 24));
            prefer(cluster, group -> 1, 5);
            cluster.limitLinks(rate, trial.draw("queueMillis", 5, 250) * MILLI);
            int elections = cluster.elections();

            double capacity = (double) rate / commandBytes;
            OpenLoopClient client =
                    new OpenLoopClient(cluster, () -> 1, commandBytes, trial.draw("times", 2, 10) * capacity);
            cluster.pass(SECOND);
            // The smallest send window, 64 KiB, fills before any probe has measured the queue. If the link needs longer
            // than the election timeout for it, the followers of the catalog, the only group that is awake, may elect.
            long timeoutMillis = Parameters.electionTimeout(
                    cluster.timing.electionTimeout().toMillis(),
                    cluster.timing.heartbeat().toMillis(),
                    rttMillis);
            int atOnset = cluster.elections() - elections;
            trial.atMost("elections in the first second", atOnset, (64 << 10) * 1_000 / rate > timeoutMillis ? 1 : 0);
            cluster.pass(39 * SECOND);
            long ended = cluster.now();
            client.rate(capacity / 4);
            cluster.pass(16 * SECOND);

            Calls during = cluster.calls().endedIn(ended - 10 * SECOND, ended);
            // The heartbeats of so many groups take a third of such a link.
            trial.atLeast("share of the link", during.successes().count() / 10.0 / capacity, 0.5);
            Calls after = cluster.calls().sentIn(ended + 10 * SECOND, ended + 14 * SECOND);
            trial.atLeast("share of later successes", after.share(Calls.Call::isSuccess), 1);
            trial.atMost("later elections", cluster.elections() - elections - atOnset, 0);
        });
    }

    @Test
    @Tag("extended")
    void groups_keep_working_when_all_links_are_overloaded() {
        EfficiencyTrial.runFromHosts((trial, cluster) -> {
            int commandBytes = 10_000;
            long rate = 100_000;
            cluster.roundTrip(trial.draw("rttMillis", 100, 150) * MILLI);
            cluster.start(24);
            prefer(cluster, group -> group < 7 ? 1 : group < 11 ? 2 : 3, 10);
            prefer(cluster, group -> 0, 0);
            cluster.limitLinks(rate, trial.draw("queueMillis", 50, 2_000) * MILLI);
            double capacity = 3.0 * rate / commandBytes;
            int[] sent = {0};

            OpenLoopClient client = new OpenLoopClient(
                    cluster,
                    () -> leaderOf(cluster, sent[0]++ % cluster.groups(), 1),
                    commandBytes,
                    trial.draw("loadPercent", 100, 400) * capacity / 100);
            cluster.pass(45 * SECOND);
            long ended = cluster.now();
            client.rate(capacity / 5);
            cluster.pass(18 * SECOND);

            Calls during = cluster.calls().endedIn(ended - 15 * SECOND, ended);
            trial.atLeast("share of the links", during.successes().count() / 15.0 / capacity, 0.4);
            Calls after = cluster.calls().sentIn(ended + 12 * SECOND, ended + 15 * SECOND);
            trial.atLeast("share of later successes", after.share(Calls.Call::isSuccess), 1);
        });
    }

    @Test
    @Tag("slow")
    void a_distant_leader_leaves_although_its_link_cannot_carry_the_short_commands_of_another_leader() {
        checkDistantLeaderLeaves(COMMAND_BYTES, 1_000);
    }

    @Test
    @Tag("slow")
    void a_distant_leader_leaves_although_its_link_cannot_carry_the_long_commands_of_another_leader() {
        checkDistantLeaderLeaves(17_000, 50);
    }

    private static void checkDistantLeaderLeaves(int commandBytes, int perSecond) {
        EfficiencyTrial.runFromHosts((trial, cluster) -> {
            cluster.start(2);
            int slow = IntStream.rangeClosed(1, 3)
                    .filter(cluster::leadsCatalog)
                    .findFirst()
                    .orElseThrow();
            prefer(cluster, group -> cluster.others(slow).get(0), 5);
            new OpenLoopClient(cluster, cluster::leader, commandBytes, perSecond);
            cluster.roundTrip(slow, trial.draw("rttMillis", 180, 220) * MILLI);
            cluster.limitLinks(slow, BYTES_PER_SECOND, 20 * MILLI);
            cluster.pass(20 * SECOND);
            long settled = cluster.now();
            cluster.pass(20 * SECOND);

            trial.atMost("catalogs led by the distant host", cluster.leadsCatalog(slow) ? 1 : 0, 0);
            trial.atMost("later pause in ms", cluster.calls().longestPauseMillis(settled, cluster.now()), 100);
            Calls calls = cluster.calls().sentIn(0, cluster.now() - SECOND);
            trial.atLeast("share of successes", calls.share(Calls.Call::isSuccess), 1);
        });
    }

    @Test
    void no_leader_looks_distant_because_of_the_commands_of_other_leaders() {
        EfficiencyTrial.runOnHosts((trial, cluster) -> {
            cluster.roundTrip(trial.draw("rttMillis", 40, 100) * MILLI);
            cluster.limitLinks(BYTES_PER_SECOND / 2, trial.draw("queueMillis", 30, 250) * MILLI);
            cluster.start(4);
            // The catalog has no preferred leader, so only its distance could move it.
            int first = trial.draw("first", 1, 3);
            int leading = trial.draw("leading", 1, 3);
            prefer(cluster, group -> (first + group % leading) % 3 + 1, 5);
            int elections = cluster.elections();

            load(cluster, 60L * leading, 20);

            trial.atMost("elections", cluster.elections() - elections, 0);
            trial.atLeast("share of successes", cluster.calls().share(Calls.Call::isSuccess), 1);
        });
    }
}
