package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.MILLI;
import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Timing;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Replica;
import dev.multipaxos.testkit.sim.AutomaticCluster.Kind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what members wait for between their start and their first write. All times are simulated. */
class FirstElectionTest {
    private static final Timing TIMING = Timing.defaults();
    private static final Duration LISTENING = Duration.ofMillis(2_500);
    private static final long ELECTION_MICROS = TIMING.electionTimeout().toMillis() * MILLI;

    private static Replica replica(ResourceCluster cluster, int id) {
        return requireNonNull(cluster.node(id).replica(0));
    }

    private static int leader(ResourceCluster cluster) {
        return cluster.nodes().stream()
                .filter(node -> node.isUp() && replica(cluster, node.id()).isLeader())
                .mapToInt(ResourceProcess::id)
                .findFirst()
                .orElse(0);
    }

    private static void restart(ResourceCluster cluster, List<Integer> ids) {
        cluster.nodes().stream().filter(ResourceProcess::isUp).forEach(node -> cluster.crash(node, false));
        ids.forEach(id -> cluster.node(id).start());
    }

    private static void assertWritesBeforeAnyTimeout(ResourceCluster cluster, int at) {
        Calls.Call call = cluster.propose(at, 0, 100);
        assertThat(cluster.passUntil(ELECTION_MICROS - 10 * MILLI, call::isSuccess))
                .as("seed %d", cluster.seed)
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void a_new_cluster_writes_before_any_election_timeout(int size) {
        for (long seed = 1; seed <= 3; seed++) {
            ResourceCluster cluster = new ResourceCluster(seed, size, false);
            cluster.nodes().forEach(ResourceProcess::start);

            assertWritesBeforeAnyTimeout(cluster, 2);

            assertThat(replica(cluster, leader(cluster)).ballot()).isEqualTo(new Ballot(1, 1));
            cluster.close();
        }
    }

    @Test
    void a_restarted_quorum_writes_before_any_election_timeout_without_the_first_member() {
        ResourceCluster cluster = new ResourceCluster(1, 3, false);
        cluster.start();

        restart(cluster, List.of(2, 3));

        assertWritesBeforeAnyTimeout(cluster, 3);
        cluster.close();
    }

    @Test
    void the_member_with_the_highest_priority_is_the_first_leader() {
        ResourceCluster cluster = new ResourceCluster(1, 3, false);
        cluster.node(2).priority = 1;
        cluster.nodes().forEach(ResourceProcess::start);

        assertWritesBeforeAnyTimeout(cluster, 1);

        assertThat(leader(cluster)).isEqualTo(2);
        cluster.close();
    }

    @Test
    void a_restarted_member_does_not_disturb_a_working_leader() {
        ResourceCluster cluster = new ResourceCluster(1, 3, false);
        cluster.start();
        cluster.crash(cluster.node(1), false);
        cluster.pass(SECOND);
        int leader = leader(cluster);
        Ballot ballot = replica(cluster, leader).ballot();

        for (int restarts = 0; restarts < 10; restarts++) {
            cluster.node(1).start();
            cluster.pass(2 * ELECTION_MICROS);
            assertThat(replica(cluster, 1).leaderBallot()).isEqualTo(ballot);
            cluster.crash(cluster.node(1), false);
        }

        assertThat(replica(cluster, leader).isLeader()).isTrue();
        assertThat(replica(cluster, leader).ballot()).isEqualTo(ballot);
        cluster.close();
    }

    /** The jitter of the timeouts depends on the ballot, so each restart has another order of timeouts. */
    @Test
    void a_first_candidate_that_cannot_catch_up_does_not_win() {
        ResourceCluster cluster = new ResourceCluster(1, 3, false);
        cluster.start();
        cluster.crash(cluster.node(1), false);
        cluster.pass(SECOND);
        cluster.propose(2, 0, 10_000);
        cluster.awaitCalls();
        cluster.pass(SECOND);
        cluster.network().filter = (from, to, frame) -> to != 1 || frame.length() < 10_000;

        for (int restarts = 0; restarts < 20; restarts++) {
            restart(cluster, List.of(1, 2, 3));
            cluster.await("a member leads", () -> leader(cluster) != 0);
            assertThat(leader(cluster)).as("restart %d", restarts).isNotEqualTo(1);
        }
        cluster.close();
    }

    private static List<AutomaticProcess> startAll(AutomaticCluster cluster) {
        return IntStream.range(0, cluster.list.size())
                .mapToObj(index -> cluster.start(cluster.machine(index, false)))
                .toList();
    }

    private static Duration timeUntil(AutomaticCluster cluster, BooleanSupplier condition) {
        Duration passed = Duration.ZERO;
        for (; !condition.getAsBoolean(); passed = passed.plus(TIMING.tick())) {
            cluster.check(passed.toSeconds() < 10, "the condition stays false");
            cluster.pass(TIMING.tick());
        }
        return passed;
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void new_members_vote_as_soon_as_they_have_listened_for_their_cluster(Kind kind) {
        AutomaticCluster cluster = new AutomaticCluster(kind, 3, Duration.ZERO, 1);
        List<AutomaticProcess> all = startAll(cluster);

        Duration untilIds = timeUntil(cluster, () -> all.stream().allMatch(AutomaticProcess::hasId));
        Duration untilLeader = timeUntil(cluster, () -> all.get(2).status().leader() != 0);

        assertThat(untilIds).isBetween(LISTENING, LISTENING.plus(TIMING.heartbeat()));
        assertThat(untilLeader).isLessThan(TIMING.heartbeat());
    }

    @Test
    void nodes_that_are_still_listening_bootstrap_as_soon_as_the_first_member_connects() {
        AutomaticCluster cluster = new AutomaticCluster(Kind.NODES, 3, Duration.ZERO, 1);
        AutomaticProcess first = cluster.start(cluster.machine(0, false));
        cluster.pass(Duration.ofSeconds(1));
        List<AutomaticProcess> later =
                List.of(cluster.start(cluster.machine(1, false)), cluster.start(cluster.machine(2, false)));
        timeUntil(cluster, first::hasId);

        Duration untilIds = timeUntil(cluster, () -> later.stream().allMatch(AutomaticProcess::hasId));

        assertThat(untilIds).isLessThanOrEqualTo(TIMING.tick().multipliedBy(2));
    }

    @Test
    void new_hosts_create_their_first_group_as_soon_as_all_are_in_the_catalog() {
        AutomaticCluster cluster = new AutomaticCluster(Kind.HOSTS, 3, Duration.ZERO, 1);
        List<AutomaticProcess> all = startAll(cluster);
        timeUntil(cluster, () -> all.stream().allMatch(AutomaticProcess::hasId));

        CompletableFuture<?> created =
                all.get(0).host().calls().create(AutomaticProcess.COUNTERS, AutomaticProcess.GROUP, 0);

        assertThat(timeUntil(cluster, created::isDone))
                .isLessThan(TIMING.heartbeat().multipliedBy(3));
        assertThat(created).isCompleted();
    }
}
