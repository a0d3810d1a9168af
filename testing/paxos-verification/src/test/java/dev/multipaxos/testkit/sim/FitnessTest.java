package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.MILLI;
import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeHealth.Reason;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests which members are selected as leaders, and that health names a slow member and the cause. {@link
 * SlowMemberEfficiencyTest} measures the effect on the service.
 */
class FitnessTest {
    private static final int BYTES = 200;

    private static OpenLoopClient startWithLoad(ResourceCluster cluster) {
        cluster.start();
        OpenLoopClient client = new OpenLoopClient(cluster, cluster::leader, BYTES, 20);
        cluster.pass(SECOND);
        return client;
    }

    private static void awaitProblem(ResourceCluster cluster, int at, Reason reason, String text) {
        cluster.passUntil(15 * SECOND, () -> cluster.node(at).health().has(reason));
        assertThat(cluster.node(at).health().problems())
                .anyMatch(
                        problem -> problem.reason() == reason && problem.what().contains(text));
    }

    private static void awaitHealthy(ResourceCluster cluster) {
        cluster.await(
                "no member has a problem",
                () -> cluster.nodes().stream()
                        .allMatch(each -> each.health().problems().isEmpty()));
    }

    @Test
    @Tag("slow")
    void a_hung_state_machine_is_named_and_does_not_get_the_leadership_back_until_it_recovers() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.node(1).priority = 1;
            startWithLoad(cluster);
            if (cluster.node(1) instanceof ResourceHost host) {
                cluster.await(host.prefer(0, 1));
            }
            cluster.await("the preferred member leads", () -> cluster.leader() == 1);

            cluster.node(1).applyMicros = ResourceProcess.FOREVER;
            if (cluster.node(1) instanceof ResourceHost) {
                awaitProblem(cluster, 1, Reason.GROUPS_HANGING, "the state machine has not returned");
            } else {
                awaitProblem(cluster, 2, Reason.MEMBERS_SLOW, "the state machine of member 1 has been stuck");
            }
            assertThat(cluster.passUntil(10 * SECOND, () -> cluster.leader() == 1))
                    .isFalse();

            cluster.node(1).applyMicros = 0;
            cluster.await("the preferred member leads again", () -> cluster.leader() == 1);
            awaitHealthy(cluster);
        });
    }

    @Test
    void a_command_that_is_expensive_everywhere_names_no_member() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.start();
            cluster.applyCost(18 * SECOND);
            cluster.propose(cluster.leader(), 0, BYTES);

            assertThat(cluster.passUntil(
                            15 * SECOND, () -> cluster.node(1).health().has(Reason.MEMBERS_SLOW)))
                    .isFalse();
        });
    }

    @Test
    void a_slow_state_machine_is_named() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.applyCost(MILLI);
            startWithLoad(cluster);
            int slow = cluster.leader();

            cluster.node(slow).applyMicros = 20 * MILLI;

            awaitProblem(cluster, slow, Reason.MEMBERS_SLOW, "the state machine of member " + slow + " takes 20 ms");
        });
    }

    @Test
    void the_other_members_name_a_slow_or_hung_disk() {
        EfficiencyTrial.run((trial, cluster) -> {
            startWithLoad(cluster);
            int leader = cluster.leader();
            int slow = cluster.others(leader).get(0);

            cluster.node(slow).fsyncMicros = 100 * MILLI;
            awaitProblem(cluster, leader, Reason.MEMBERS_SLOW, "the disk of member " + slow + " delays");

            cluster.node(slow).fsyncMicros = ResourceProcess.FOREVER;
            cluster.pass(3 * SECOND);
            awaitProblem(cluster, leader, Reason.MEMBERS_SLOW, "a disk write of member " + slow);

            cluster.node(slow).fsyncMicros = MILLI;
            awaitHealthy(cluster);
        });
    }

    @Test
    void a_link_that_has_become_slow_is_named() {
        EfficiencyTrial.run((trial, cluster) -> {
            startWithLoad(cluster);
            int slow = cluster.others(cluster.leader()).get(0);

            cluster.roundTrip(slow, 150 * MILLI);

            awaitProblem(
                    cluster, cluster.leader(), Reason.LINKS_SLOW, "the round trip to member " + slow + " has risen");
        });
    }

    @Test
    void a_member_that_is_connected_but_silent_is_named() {
        EfficiencyTrial.run((trial, cluster) -> {
            startWithLoad(cluster);
            int silent = cluster.others(cluster.leader()).get(0);

            cluster.node(silent).pauseUntil(cluster.now() + 20 * SECOND);

            awaitProblem(cluster, cluster.leader(), Reason.LINKS_SLOW, "member " + silent);
        });
    }

    @Test
    @Tag("slow")
    void overload_is_named_and_is_only_a_warning() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.applyCost(10 * MILLI);
            OpenLoopClient client = startWithLoad(cluster);
            int leader = cluster.leader();

            client.rate(500);
            awaitProblem(cluster, leader, Reason.BUSY, "member " + leader + " is overloaded");
            assertThat(cluster.node(leader).health().isReady()).isTrue();

            client.rate(20);
            awaitHealthy(cluster);
        });
    }

    @Test
    @Tag("slow")
    void a_healthy_cluster_across_regions_has_no_problem_and_keeps_its_leader() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.roundTrip(120 * MILLI);
            cluster.roundTrip(3, 160 * MILLI);
            startWithLoad(cluster);
            int elections = cluster.elections();

            assertThat(cluster.passUntil(
                            15 * SECOND,
                            () -> cluster.nodes().stream()
                                    .anyMatch(each -> !each.health().problems().isEmpty())))
                    .isFalse();
            assertThat(cluster.elections()).isEqualTo(elections);
        });
    }

    @Test
    void a_leader_with_a_fast_clock_does_not_look_distant() {
        EfficiencyTrial.runFromMembers((trial, cluster) -> {
            cluster.timing = cluster.timing.withElectionTimeout(Duration.ofSeconds(1));
            cluster.node(1).drift(1.3);
            cluster.others(1).forEach(id -> cluster.node(id).drift(0.7));
            cluster.start();
            cluster.await("the member with the fast clock leads", () -> cluster.leader() == 1);

            assertThat(cluster.passUntil(
                            30 * SECOND, () -> cluster.node(1).health().has(Reason.LINKS_SLOW)))
                    .isFalse();
        });
    }

    @Test
    @Tag("slow")
    void a_leader_stays_although_its_own_load_makes_its_links_look_long() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.roundTrip(40 * MILLI);
            cluster.limitLinks(250_000, 500 * MILLI);
            cluster.start();
            int elections = cluster.elections();

            new OpenLoopClient(cluster, cluster::leader, 4_000, 100);
            cluster.pass(25 * SECOND);

            assertThat(cluster.elections()).isEqualTo(elections);
        });
    }

    @Test
    @Tag("slow")
    void a_leader_stays_although_forwarded_commands_make_its_links_look_long() {
        EfficiencyTrial.runFromMembers((trial, cluster) -> {
            cluster.roundTrip(40 * MILLI);
            cluster.limitLinks(250_000, 500 * MILLI);
            cluster.start();
            int elections = cluster.elections();

            cluster.others(cluster.leader()).forEach(id -> new OpenLoopClient(cluster, () -> id, 4_000, 100));
            cluster.pass(25 * SECOND);

            assertThat(cluster.elections()).isEqualTo(elections);
        });
    }

    @Test
    void a_distant_leader_that_an_operator_has_selected_stays_unless_it_hangs() {
        EfficiencyTrial.run((trial, cluster) -> {
            startWithLoad(cluster);
            int distant = cluster.others(cluster.leader()).get(0);
            cluster.roundTrip(distant, 100 * MILLI);
            cluster.pass(2 * SECOND);

            cluster.await(cluster.node(cluster.leader()).transferLeadership(0, distant));
            cluster.pass(SECOND);
            assertThat(cluster.passUntil(15 * SECOND, () -> cluster.leader() != distant))
                    .isFalse();

            cluster.node(distant).applyMicros = ResourceProcess.FOREVER;
            assertThat(cluster.passUntil(2 * SECOND, () -> cluster.leader() != distant))
                    .isTrue();
        });
    }

    @Test
    void a_leader_that_was_elected_in_a_distant_region_is_replaced() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.roundTrip(200 * MILLI);
            startWithLoad(cluster);
            int distant = cluster.leader();

            cluster.roundTrip(10 * MILLI);
            cluster.roundTrip(distant, 200 * MILLI);

            assertThat(cluster.passUntil(15 * SECOND, () -> cluster.leader() != distant))
                    .isTrue();
        });
    }

    @Test
    void a_pause_of_all_processes_causes_no_transfer() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.applyCost(20 * MILLI);
            startWithLoad(cluster);
            int elections = cluster.elections();

            for (int i = 0; i < 5; i++) {
                cluster.nodes().forEach(each -> each.pauseUntil(cluster.now() + 2 * SECOND));
                cluster.pass(2_500 * MILLI);
            }

            assertThat(cluster.elections()).isEqualTo(elections);
        });
    }

    @Test
    void a_pause_of_all_processes_closes_no_connection() {
        EfficiencyTrial.run((trial, cluster) -> {
            startWithLoad(cluster);

            cluster.nodes().forEach(each -> each.pauseUntil(cluster.now() + 2 * SECOND));
            cluster.pass(2 * SECOND);

            for (int millis = 0; millis < 200; millis++) {
                cluster.pass(MILLI);
                assertThat(cluster.nodes())
                        .allMatch(each ->
                                each.transport().linkCount() == cluster.nodes().size() - 1);
            }
        });
    }

    @Test
    void a_hung_member_is_not_the_first_candidate_after_a_crash() {
        EfficiencyTrial.run((trial, cluster) -> {
            startWithLoad(cluster);
            int leader = cluster.leader();
            int hung = cluster.others(leader).get(0);
            cluster.node(hung).applyMicros = ResourceProcess.FOREVER;
            cluster.pass(2 * SECOND);
            long crashed = cluster.now();

            cluster.crash(cluster.node(leader), false);
            cluster.pass(4 * SECOND);

            assertThat(cluster.leader()).isEqualTo(cluster.others(leader).get(1));
            trial.atMost("pause in ms", cluster.calls().longestPauseMillis(crashed, cluster.now()), 2_000);
        });
    }
}
