package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DiskSpace.Level;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests complete nodes whose disks fill up and are freed again. */
@Timeout(120)
class DiskFullTest {

    private static final DiskSpace LOW = new DiskSpace(Level.LOW, 2_000);
    private static final DiskSpace FULL = new DiskSpace(Level.FULL, 1_000);

    private static void fill(Cluster cluster, int id) {
        set(cluster, id, FULL);
    }

    private static void free(Cluster cluster, int id) {
        set(cluster, id, DiskSpace.PLENTY);
    }

    private static void set(Cluster cluster, int id, DiskSpace space) {
        cluster.disk(id).pretend(space);
        Cluster.await(() -> cluster.node(id).status().storage().disk().equals(space));
    }

    private static void isRefused(PaxosNode<Long, Long> node) {
        Cluster.await(
                () -> { // The status may show a disk space level before the event loop has seen it.
                    try {
                        node.propose(1_000L, Duration.ofMillis(1)).join();
                        return false;
                    } catch (CompletionException e) {
                        return e.getCause() instanceof PaxosException.DiskFull;
                    }
                });
        assertThatThrownBy(() -> node.propose(1_000L).join())
                .isInstanceOf(CompletionException.class)
                .cause()
                .isInstanceOfSatisfying(
                        PaxosException.DiskFull.class,
                        e -> assertThat(e.mayHaveBeenApplied()).isFalse())
                .hasMessageContaining("1000 bytes are left")
                .hasMessageContaining("free up disk space");
    }

    private static long read(Cluster cluster, int id) {
        return cluster.node(id)
                .read(Consistency.LINEARIZABLE, () -> cluster.counter(id).sum)
                .join();
    }

    @Test
    void a_leader_with_a_full_disk_transfers_leadership_and_writes_continue() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            int old = cluster.awaitLeader();
            cluster.node(old).propose(1L).join();
            fill(cluster, old);

            Cluster.await(() -> {
                int leader = cluster.node(old).status().leader();
                return leader != 0 && leader != old;
            });
            int next = cluster.awaitLeader();
            long stored = cluster.disk(old).durablePosition();
            assertThat(cluster.node(next).propose(2L).join()).isEqualTo(3);
            assertThat(read(cluster, next)).isEqualTo(3);
            isRefused(cluster.node(old));
            assertThat(cluster.disk(old).durablePosition() - stored)
                    .as("the node stores promises and watermarks, which are small, but no values")
                    .isLessThan(1_000);

            free(cluster, old);
            assertThat(read(cluster, old)).isEqualTo(3);
            Cluster.await(() -> accepts(cluster.node(old)));
        }
    }

    @Test
    void a_node_that_is_low_on_disk_space_takes_a_snapshot_and_trims_the_log_up_to_it() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            int id = cluster.awaitLeader();
            for (int i = 0; i < 20; i++) {
                cluster.node(id).propose(1L).join();
            }
            long executed = cluster.node(id).status().log().executedSlot();
            assertThat(cluster.node(id).status().snapshot().slot())
                    .as("the log is still too short for a snapshot")
                    .isZero();
            set(cluster, id, LOW);
            Cluster.await(() -> cluster.node(id).status().snapshot().slot() >= executed);
            Cluster.await(() -> cluster.disk(id).trimmedUpTo(1) >= executed);
            assertThat(cluster.node(id).propose(1L).join()).isEqualTo(21);
        }
    }

    private static boolean accepts(PaxosNode<Long, Long> node) {
        try {
            node.propose(1L).join();
            return true;
        } catch (CompletionException e) {
            assertThat(e).hasCauseInstanceOf(PaxosException.DiskFull.class);
            return false;
        }
    }

    @Test
    @Tag("slow")
    void a_follower_with_a_full_disk_accepts_no_values_and_catches_up_when_space_is_freed() {
        try (Cluster cluster = SteadyLeader.start(new Cluster(3))) {
            int leader = cluster.awaitLeader();
            int follower = cluster.follower(leader);
            fill(cluster, follower);
            isRefused(cluster.node(follower));
            long executed = cluster.node(follower).status().log().executedSlot();
            for (int i = 0; i < 20; i++) {
                cluster.node(leader).propose(1L).join();
            }
            assertThat(cluster.node(leader).status().isLeader()).isTrue();
            assertThat(cluster.node(follower).status().log().executedSlot()).isEqualTo(executed);

            free(cluster, follower);
            assertThat(read(cluster, follower)).isEqualTo(20);
        }
    }

    @Test
    void a_node_whose_disk_is_full_still_votes_for_a_leader() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            int leader = cluster.awaitLeader();
            int follower = cluster.follower(leader);
            int third = 6 - leader - follower;
            fill(cluster, follower);
            isRefused(cluster.node(follower));
            cluster.crash(leader);
            Cluster.await(() -> cluster.node(third).status().isLeader());
        }
    }

    @Test
    void when_all_disks_are_full_commands_are_rejected_until_space_is_freed_and_no_data_is_lost() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            for (int i = 0; i < 30; i++) {
                cluster.node(1 + i % 3).propose(1L).join();
            }
            for (int id = 1; id <= 3; id++) {
                fill(cluster, id);
            }
            for (int id = 1; id <= 3; id++) {
                isRefused(cluster.node(id));
                int node = id;
                // A leader may try to transfer leadership before it steps down.
                Cluster.await(() -> !cluster.node(node).status().isLeader());
                assertThat(cluster.node(id)
                                .read(Consistency.LOCAL, () -> cluster.counter(node).sum)
                                .join())
                        .isLessThanOrEqualTo(30);
            }
            for (int id = 1; id <= 3; id++) {
                free(cluster, id);
            }
            for (int id = 1; id <= 3; id++) {
                assertThat(read(cluster, id)).isEqualTo(30);
            }
            Cluster.await(() -> accepts(cluster.node(1)));
        }
    }

    @Test
    void a_single_node_rejects_commands_and_serves_reads_while_its_disk_is_full() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            cluster.node(1).propose(4L).join();
            fill(cluster, 1);
            isRefused(cluster.node(1));
            assertThat(read(cluster, 1)).isEqualTo(4);
            free(cluster, 1);
            Cluster.await(() -> accepts(cluster.node(1)));
        }
    }

    @Test
    void a_node_that_starts_on_a_full_disk_does_not_lead() {
        try (Cluster cluster = new Cluster(3)) {
            cluster.disk(1).pretend(FULL);
            cluster.startAll();
            assertThat(cluster.awaitLeader()).isNotEqualTo(1);
            isRefused(cluster.node(1));
        }
    }

    @Test
    @Tag("slow")
    void listeners_are_notified_once_of_each_disk_space_level() {
        List<DiskSpace> reported = new CopyOnWriteArrayList<>();
        try (Cluster cluster = new Cluster(1)) {
            cluster.listener = new NodeListener() {
                @Override
                public void diskSpaceChanged(DiskSpace space) {
                    reported.add(space);
                }
            };
            cluster.startAll();
            for (DiskSpace next : List.of(LOW, FULL, new DiskSpace(Level.FULL, 900), DiskSpace.PLENTY)) {
                set(cluster, 1, next);
                cluster.node(1)
                        .read(Consistency.LINEARIZABLE, () -> 0) // Forces an iteration of the event loop.
                        .join();
            }
        } // Closing the cluster waits for the listener thread.
        assertThat(reported).containsExactly(LOW, FULL, DiskSpace.PLENTY);
    }
}
