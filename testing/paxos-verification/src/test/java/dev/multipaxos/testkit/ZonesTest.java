package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.Member;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.PaxosException;
import dev.multipaxos.fixtures.Cluster;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests complete nodes in three zones (failure domains, such as sites). */
@Timeout(120)
class ZonesTest {

    private final Cluster cluster = new Cluster(5);

    /** Starts five members, of which a majority are in one zone. */
    private void startAll() {
        cluster.zones = new String[] {"east=1,2,3", "north=4", "west=5"};
        cluster.startAll();
    }

    @AfterEach
    void end() {
        cluster.close();
    }

    private void join(Member self) {
        cluster.join(self, "local:4", "local:5");
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(60, TimeUnit.SECONDS);
    }

    @Test
    void the_cluster_survives_the_loss_of_its_largest_zone_and_replaces_it() throws Exception {
        startAll();
        assertThat(get(cluster.node(1).propose(1L))).isEqualTo(1);
        for (int id = 1; id <= 3; id++) {
            cluster.crash(id);
        }
        assertThat(get(cluster.node(4).propose(1L)))
                .as("two members of five, two zones of three")
                .isEqualTo(2);

        join(new Member(6, "local:6", "South"));
        assertThat(get(cluster.node(5)
                        .members()
                        .change(Set.of(1, 2, 3), Set.of(6))
                        .future()))
                .containsExactly(4, 5, 6);
        cluster.crash(4);
        assertThat(get(cluster.node(6).propose(1L))).as("the new zone votes").isEqualTo(3);
    }

    @Test
    void adding_a_member_without_a_zone_waits_and_reports_the_reason() throws Exception {
        startAll();
        join(new Member(6, "local:6"));
        MembershipChange change = cluster.node(1).members().add(6);
        Cluster.await(() -> change.progress().why().contains("node 6 has not reported a zone"));
        assertThat(change.progress().stage()).isEqualTo(MembershipChange.Stage.WAITING);
        cluster.crash(6);
        join(new Member(6, "local:6", "west"));
        assertThat(get(change.future())).contains(6);
    }

    @Test
    void the_quorums_of_a_membership_change_count_zones() throws Exception {
        startAll();
        join(new Member(6, "local:6", "west"));
        assertThatThrownBy(() ->
                        get(cluster.node(1).members().withQuorums(4, 3).add(6).future()))
                .hasCauseInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContaining("quorums of 4 and 3 of 3 zones are invalid")
                .hasMessageContaining("they must intersect");
        get(cluster.node(1).members().withQuorums(3, 1).add(6).future());
        assertThatThrownBy(() -> get(cluster.node(1).members().remove(6).future()))
                .hasMessageContaining("specify with withQuorums(…) how many of the zones form a quorum");
    }

    @Test
    @Tag("slow")
    void a_running_cluster_can_switch_to_zone_quorums_and_back() throws Exception {
        cluster.startAll();
        get(cluster.node(1).propose(1L));
        MembershipChange change = cluster.node(1).members().withZones(true).change(Set.of(), Set.of());
        Cluster.await(() -> change.progress().why().contains("has not reported a zone"));
        for (int id = 1; id <= 5; id++) {
            cluster.crash(id);
            join(new Member(id, "local:" + id, "east"));
        }
        assertThatThrownBy(() -> get(cluster.node(2)
                        .members()
                        .withZones(true)
                        .change(Set.of(), Set.of())
                        .future()))
                .hasMessageContaining("all members are in zone east");
        for (int id = 4; id <= 5; id++) {
            cluster.crash(id);
            join(new Member(id, "local:" + id, "zone-" + id));
        }
        // Make sure that the leader knows the new zones. The leader learns a member's zone by the time it serves a read
        // for that member.
        for (int id = 4; id <= 5; id++) {
            get(cluster.node(id).read(Consistency.LINEARIZABLE, () -> 0L));
        }
        assertThat(get(cluster.node(2)
                        .members()
                        .withZones(true)
                        .change(Set.of(), Set.of())
                        .future()))
                .containsExactly(1, 2, 3, 4, 5);
        for (int id = 1; id <= 3; id++) {
            cluster.crash(id);
        }
        assertThat(get(cluster.node(4).propose(1L))).as("two members of five").isEqualTo(2);

        for (int id = 1; id <= 3; id++) {
            join(new Member(id, "local:" + id));
        }
        get(cluster.node(2)
                .members()
                .withZones(false)
                .change(Set.of(), Set.of())
                .future());
        cluster.crash(4);
        cluster.crash(5);
        assertThat(get(cluster.node(1).propose(1L))).as("three of five").isEqualTo(3);
    }

    @Test
    void a_member_whose_zones_differ_from_the_bootstrap_configuration_fails_to_start() {
        startAll();
        cluster.crash(5);
        cluster.zones = new String[] {"east=1,2", "north=3,4", "west=5"};
        assertThatThrownBy(() -> cluster.start(5))
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining(
                        "member 3 local:3 in zone east at bootstrap, local:3 in zone north now. Start the node with");
    }
}
