package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Member;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.spi.DiskSpace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests complete nodes that join a cluster, replace a dead member, and leave. */
@Timeout(120)
class MembersTest {

    private final Cluster cluster = new Cluster(3);

    @AfterEach
    void end() {
        cluster.close();
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(60, TimeUnit.SECONDS);
    }

    private static boolean holds(MemoryStorage disk, long slot) {
        try {
            return disk.read(1, slot, slot, 1, (group, kind, slotFrom, slotTo, body) -> {}) == slot;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void a_dead_member_is_replaced_with_one_call() throws Exception {
        cluster.startAll();
        int leader = cluster.awaitLeader();
        get(cluster.node(leader).propose(5L));
        int dead = cluster.follower(leader);
        cluster.crash(dead);
        cluster.join(4, "local:" + leader);
        int other = 6 - leader - dead;
        MembershipChange change = cluster.node(other).members().replace(dead, 4);
        assertThat(get(change.future())).containsExactlyInAnyOrder(leader, other, 4);
        assertThat(change.progress().stage()).isEqualTo(MembershipChange.Stage.SETTLED);
        cluster.crash(leader); // The quorum now depends on the new member's vote.
        assertThat(get(cluster.node(4).propose(2L))).isEqualTo(7);
        assertThat(get(cluster.node(4).read(Consistency.LINEARIZABLE, () -> cluster.counter(4).sum)))
                .isEqualTo(7);
        assertThat(cluster.node(4).status().membership().members()).containsExactlyInAnyOrder(leader, other, 4);
    }

    @Test
    void a_removed_member_stops_and_reports_why() throws Exception {
        cluster.startAll();
        int leader = cluster.awaitLeader();
        cluster.join(4, "local:1", "local:2");
        assertThat(get(cluster.node(4).members().replace(leader, 4).future()))
                .contains(4)
                .doesNotContain(leader);
        Cluster.await(() -> cluster.node(leader).status().role() == NodeStatus.Role.STOPPED);
        assertThat(cluster.node(leader).status().failure())
                .isInstanceOfSatisfying(
                        PaxosException.StorageRefused.class,
                        refused -> assertThat(refused.reason()).isEqualTo(PaxosException.StorageRefused.Reason.REMOVED))
                .hasMessageContaining("directory can be deleted");
        get(cluster.node(4).propose(1L));
    }

    @Test
    void members_are_known_after_a_restart_from_journal_and_snapshot() throws Exception {
        cluster.startAll();
        int leader = cluster.awaitLeader();
        cluster.join(4, "local:1", "local:2", "local:3");
        get(cluster.node(leader).members().add(4).future());
        get(cluster.node(4).propose(1L));
        long slot = get(cluster.node(4).snapshot());
        // A chosen slot is not marked as chosen in the journal until the next vote is written. Any member may lag, so
        // wait for all members and then propose one more command.
        Cluster.await(() -> cluster.nodes.values().stream()
                .allMatch(node -> node.status().log().executedSlot() >= slot));
        Bookmark last = new Bookmark();
        get(cluster.node(4).propose(1L, last));
        Cluster.await(() -> cluster.disks.values().stream().allMatch(disk -> holds(disk, last.slot())));
        for (int id = 1; id <= 4; id++) {
            cluster.crash(id);
        }
        for (int id = 1; id <= 3; id++) {
            cluster.start(id);
        }
        cluster.join(4, "local:1");
        for (int id = 1; id <= 4; id++) {
            assertThat(cluster.node(id).status().membership().members()).containsExactly(1, 2, 3, 4);
        }
        assertThat(get(cluster.node(4).propose(1L))).isEqualTo(3);
    }

    @Test
    @Tag("slow")
    void an_impossible_or_cancelled_change_fails_with_an_explanation() throws Exception {
        SteadyLeader.start(cluster);
        assertThatThrownBy(() -> get(cluster.node(1).members().remove(9).future()))
                .hasCauseInstanceOf(PaxosException.NotExecuted.class)
                .hasMessageContaining("node 9 is not a member");
        // If the event loop stalls before the deadline, it cannot send or withdraw the request, and the change fails
        // with a different error. The test then retries.
        Cluster.await(() -> cluster.node(1)
                .members()
                .withDeadline(Duration.ofSeconds(2))
                .add(7)
                .future()
                .handle((members, why) -> why instanceof PaxosException.NotExecuted
                        && String.valueOf(why).contains("node 7 does not respond"))
                .join());
        MembershipChange cancelled = cluster.node(1).members().add(7);
        cancelled.cancel();
        assertThatThrownBy(() -> get(cancelled.future())).hasMessageContaining("cancelled");
        assertThat(Retention.defaults()).isNotNull();
    }

    @Test
    void joining_with_a_used_id_is_rejected_and_suggests_a_free_id() {
        cluster.startAll();
        cluster.disks.put(8, new MemoryStorage());
        assertThatThrownBy(() -> PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                        .join(new Member(2, "local:8"), "local:1")
                        .storage(cluster.disk(8))
                        .transport(cluster.network.transport(8))
                        .start())
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining("node id 2 is taken")
                .hasMessageContaining("Use 4");
    }

    @Test
    void a_new_node_with_a_full_disk_replaces_a_member_only_after_space_is_freed() throws Exception {
        cluster.startAll();
        int leader = cluster.awaitLeader();
        int good = cluster.follower(leader);
        MemoryStorage disk = new MemoryStorage();
        disk.pretend(new DiskSpace(DiskSpace.Level.FULL, 1_000));
        cluster.disks.put(4, disk);
        cluster.join(4, "local:" + leader);
        MembershipChange change = cluster.node(good).members().replace(good, 4);
        Cluster.await(() -> change.progress().why().contains("the disk of node 4 is nearly full, 1000 bytes are left"));
        assertThat(get(cluster.node(leader).propose(5L))).isEqualTo(5);
        assertThat(cluster.node(leader).status().membership().members()).containsExactlyInAnyOrder(1, 2, 3);
        disk.pretend(DiskSpace.PLENTY);
        assertThat(get(change.future())).containsExactlyInAnyOrder(leader, 6 - leader - good, 4);
    }

    @Test
    @Tag("slow")
    void a_member_is_not_removed_while_the_remaining_quorum_needs_a_member_with_a_full_disk() throws Exception {
        CompletableFuture<DiskSpace> noticed = new CompletableFuture<>();
        cluster.listener = new NodeListener() {
            @Override
            public void diskSpaceChanged(DiskSpace space) {
                noticed.complete(space);
            }
        };
        cluster.startAll();
        int leader = cluster.awaitLeader();
        int full = cluster.follower(leader);
        int good = 6 - leader - full;
        cluster.disk(full).pretend(new DiskSpace(DiskSpace.Level.FULL, 1_000));
        assertThat(get(noticed).isFull()).isTrue();
        // The request comes from the member with the full disk, so the leader learns that the disk is full before the
        // request arrives.
        MembershipChange change = cluster.node(full).members().remove(good);
        Cluster.await(() -> change.progress().why().contains("the disk of node " + full + " is nearly full"));
        assertThat(get(cluster.node(leader).propose(5L))).isEqualTo(5);
        cluster.disk(full).pretend(DiskSpace.PLENTY);
        assertThat(get(change.future())).containsExactlyInAnyOrder(leader, full);
    }

    @Test
    void a_single_member_cluster_can_grow_only_after_its_member_is_restarted_with_join() throws Exception {
        try (Cluster alone = new Cluster(1).startAll()) {
            MembershipChange change = alone.node(1).members().add(2);
            Cluster.await(
                    () -> change.future().isDone() || change.progress().why().contains("node 2"));
            assertThatThrownBy(() -> change.future().getNow(Set.of()))
                    .hasCauseInstanceOf(PaxosException.NotExecuted.class)
                    .hasMessageContaining("node 1 bootstrapped the cluster alone")
                    .hasMessageContaining("Restart it on its current directory with join(…)");

            alone.crash(1);
            alone.join(1, "local:2");
            alone.join(2, "local:1");
            assertThat(get(alone.node(1).members().add(2).future())).containsExactly(1, 2);
        }
    }
}
