package dev.multipaxos.testkit;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.PaxosException.StorageRefused.Reason;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.storage.FileStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests whether a node is allowed to vote with a given disk. The cases are the first start, a wiped disk, a duplicate
 * node, and a stale copy of a data directory ({@code docs/internals/protocol.md} §8, Identity).
 */
@Timeout(120)
class IdentityTest {

    private static final Duration SOON = Duration.ofMillis(100);

    @TempDir
    Path root;

    private static void assertStops(PaxosNode<Long, Long> node, Reason reason, String... parts) {
        Cluster.await(() -> node.status().failure() != null);
        assertThat(node.status().failure())
                .isInstanceOfSatisfying(
                        StorageRefused.class,
                        refused -> assertThat(refused.reason()).isEqualTo(reason))
                .satisfies(refused -> assertThat(refused.getMessage()).contains(List.of(parts)));
        assertThatThrownBy(() -> node.propose(1L).join())
                .hasCauseInstanceOf(PaxosException.NodeStopped.class)
                .hasRootCauseInstanceOf(StorageRefused.class);
    }

    private static void assertServes(PaxosNode<Long, Long> node, long sum) {
        assertThat(node.propose(1L).join()).isEqualTo(sum);
    }

    // ---- the first start

    @Test
    void a_cluster_of_three_needs_all_members_only_for_its_first_start() {
        try (Cluster cluster = new Cluster(3)) {
            PaxosNode<Long, Long> one = cluster.start(1);
            PaxosNode<Long, Long> two = cluster.start(2);
            Cluster.await(() -> one.status().membership().awaitedFounders().equals(List.of(3))
                    && two.status().membership().awaitedFounders().equals(List.of(3)));
            assertThatThrownBy(() -> one.propose(1L, SOON).join())
                    .hasCauseInstanceOf(PaxosException.Unavailable.class)
                    .hasMessageContaining("awaitedFounders");
            for (NodeStatus waiting : List.of(one.status(), two.status())) {
                assertThat(waiting.ballot()).as("no member started an election").isEqualTo(Ballot.ZERO);
                assertThat(waiting.leader()).isZero();
            }
            cluster.start(3);
            assertServes(one, 1);
            Cluster.await(() -> cluster.nodes.values().stream()
                    .allMatch(
                            node -> node.status().membership().awaitedFounders().isEmpty()));

            cluster.crash(3);
            assertServes(two, 2);
            cluster.crash(1);
            cluster.crash(2);
            cluster.start(1);
            assertServes(cluster.start(2), 3); // The permission to vote is durable, so node 3 is no longer needed.
        }
    }

    @Test
    void a_cluster_of_five_needs_four_members_for_its_first_start() {
        try (Cluster cluster = new Cluster(5)) {
            PaxosNode<Long, Long> one = cluster.start(1);
            cluster.start(2);
            cluster.start(3);
            Cluster.await(() -> one.status().membership().awaitedFounders().equals(List.of(4, 5)));
            assertThatThrownBy(() -> one.propose(1L, SOON).join()).hasCauseInstanceOf(PaxosException.Unavailable.class);
            cluster.start(4);
            assertServes(one, 1);
            assertServes(cluster.start(5), 2);
        }
    }

    @Test
    void an_initial_member_that_crashes_during_bootstrap_resumes_waiting() {
        try (Cluster cluster = new Cluster(3)) {
            PaxosNode<Long, Long> one = cluster.start(1);
            cluster.start(2);
            Cluster.await(() -> one.status().membership().awaitedFounders().equals(List.of(3)));
            cluster.crash(1);
            cluster.crash(2);
            cluster.start(3);
            PaxosNode<Long, Long> again = cluster.start(1);
            Cluster.await(() -> again.status().membership().awaitedFounders().equals(List.of(2)));
            assertServes(cluster.start(2), 1);
        }
    }

    @Test
    void the_first_start_completes_despite_lost_frames() {
        try (Cluster cluster = new Cluster(3)) {
            cluster.network.lose(0.5);
            cluster.startAll();
            Cluster.await(() -> cluster.nodes.values().stream()
                    .allMatch(
                            node -> node.status().membership().awaitedFounders().isEmpty()));
        }
    }

    @Test
    void a_single_node_bootstraps_without_waiting() {
        try (Cluster cluster = new Cluster(1)) {
            PaxosNode<Long, Long> alone = cluster.start(1);
            assertThat(alone.status().membership().awaitedFounders()).isEmpty();
            assertServes(alone, 1);
        }
    }

    // ---- a wiped disk

    @Test
    void a_node_with_a_wiped_disk_stops_and_the_others_continue() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            int other = cluster.awaitLeader();
            int wiped = cluster.follower(other);
            assertServes(cluster.node(wiped), 1);
            cluster.crash(wiped);
            cluster.disks.put(wiped, new MemoryStorage());
            PaxosNode<Long, Long> forgetful = cluster.start(wiped);
            assertStops(forgetful, Reason.LOST_MEMORY, "node " + wiped + " has lost its data, or was started twice");
            assertThat(forgetful.status().ballot())
                    .as("the node made no promise")
                    .isEqualTo(Ballot.ZERO);
            assertServes(cluster.node(other), 2);
        }
    }

    @Test
    void two_wiped_disks_of_three_do_not_become_a_cluster_of_their_own() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            assertServes(cluster.node(1), 1);
            for (int wiped = 2; wiped <= 3; wiped++) {
                cluster.crash(wiped);
                cluster.disks.put(wiped, new MemoryStorage());
            }
            cluster.crash(1);
            PaxosNode<Long, Long> two = cluster.start(2);
            PaxosNode<Long, Long> three = cluster.start(3);
            Cluster.await(() -> two.status().membership().awaitedFounders().equals(List.of(1))
                    && three.status().membership().awaitedFounders().equals(List.of(1)));
            assertThatThrownBy(() -> two.propose(1L, SOON).join()).hasCauseInstanceOf(PaxosException.Unavailable.class);
            cluster.start(1);
            assertStops(two, Reason.LOST_MEMORY, "has lost its data");
            assertStops(three, Reason.LOST_MEMORY, "has lost its data");
        }
    }

    // ---- a duplicate node

    @Test
    void a_duplicate_node_with_another_directory_stops_and_the_original_continues() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            int node = cluster.follower(cluster.awaitLeader());
            PaxosNode<Long, Long> first = cluster.node(node);
            assertServes(first, 1);
            LocalTransport firstTransport = (LocalTransport) requireNonNull(cluster.transports.get(node));
            cluster.network.down(firstTransport); // The duplicate takes over the node's address.
            try (PaxosNode<Long, Long> twin = cluster.start(node, new MemoryStorage())) {
                assertStops(twin, Reason.LOST_MEMORY, "started twice");
            }
            cluster.network.up(firstTransport);
            cluster.nodes.put(node, first);
            assertThat(first.status().failure()).isNull();
            assertServes(first, 2);
        }
    }

    // ---- a stale copy

    private FileStorage directory(String name) {
        return FileStorage.at(root.resolve(name)).withSegmentBytes(1 << 20);
    }

    /** Starts three nodes, the third on a data directory, and executes a command. */
    private void bootstrapWithDirectory(Cluster cluster) {
        PaxosNode<Long, Long> one = cluster.start(1);
        PaxosNode<Long, Long> two = cluster.start(2);
        assertServes(cluster.start(3, directory("node")), 1);
        Cluster.awaitBootstrapped(one, two);
    }

    private void copy(String from, String to) {
        Path source = root.resolve(from);
        Path target = root.resolve(to);
        try (Stream<Path> files = Files.walk(source)) {
            for (Path file : files.toList()) {
                Files.copy(file, target.resolve(source.relativize(file).toString()));
            }
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private void stop(Cluster cluster, int node) {
        requireNonNull(cluster.nodes.remove(node)).close();
    }

    @Test
    void a_node_stops_when_its_directory_is_restored_from_a_stale_copy() {
        try (Cluster cluster = new Cluster(3)) {
            bootstrapWithDirectory(cluster);
            stop(cluster, 3);
            copy("node", "backup");
            PaxosNode<Long, Long> continued = cluster.start(3, directory("node"));
            assertServes(continued, 2);
            stop(cluster, 3);

            PaxosNode<Long, Long> restored = cluster.start(3, directory("backup"));
            assertStops(
                    restored,
                    Reason.OLD_COPY,
                    "old copy",
                    "Start the node with the original",
                    "a different run with boot count 2");
            stop(cluster, 3);
            assertServes(cluster.node(1), 3);
            assertServes(cluster.start(3, directory("node")), 4); // The original directory is still accepted.
        }
    }

    /**
     * Peers recognize a stale copy by its journal length and its boot count (the number of starts). Each start
     * increases both values, so repeated starts must not make the copy look current.
     */
    @Test
    void a_stale_copy_is_rejected_however_often_it_is_started() {
        try (Cluster cluster = new Cluster(3)) {
            bootstrapWithDirectory(cluster);
            stop(cluster, 3);
            copy("node", "backup");
            assertServes(cluster.start(3, directory("node")), 2);
            stop(cluster, 3);

            assertStops(cluster.start(3, directory("backup")), Reason.OLD_COPY, "old copy");
            stop(cluster, 3);
            for (int start = 0; start < 30; start++) {
                assertThatThrownBy(() -> cluster.start(3, directory("backup")))
                        .isInstanceOf(PaxosException.StartFailed.class)
                        .hasCauseInstanceOf(StorageRefused.class)
                        .hasMessageContaining("old copy");
            }
            assertServes(cluster.start(3, directory("node")), 3);
        }
    }

    /**
     * An operator has copied the disks of members and started a clone of the cluster on the copies. The clone can reach
     * the real member 3, and rejects that member because the clone's own node 3 has newer data.
     */
    @Test
    @Tag("slow")
    void a_member_rejected_by_a_copy_of_the_cluster_can_restart_after_forgetting_the_refusal() {
        try (Cluster cluster = new Cluster(3)) {
            PaxosNode<Long, Long> one = cluster.start(1, directory("one"));
            PaxosNode<Long, Long> two = cluster.start(2);
            assertServes(cluster.start(3, directory("three")), 1);
            Cluster.awaitBootstrapped(one, two);
            List.of(1, 3, 2).forEach(node -> stop(cluster, node));
            copy("one", "copy-of-one");
            copy("three", "copy-of-three");
            cluster.start(1, directory("copy-of-one"));
            assertServes(cluster.start(3, directory("copy-of-three")), 2);
            stop(cluster, 3);
            assertStops(cluster.start(3, directory("three")), Reason.OLD_COPY, "old copy");
            stop(cluster, 3);
            stop(cluster, 1);

            cluster.start(1, directory("one"));
            cluster.start(2);
            assertThatThrownBy(() -> cluster.start(3, directory("three"))).hasMessageContaining("forgetRefusal(true)");
            cluster.customizer = (id, builder) -> builder.forgetRefusal(true);
            assertServes(cluster.start(3, directory("three")), 2);
            stop(cluster, 3);
            cluster.customizer = (id, builder) -> builder.forgetRefusal(false);
            assertServes(cluster.start(3, directory("three")), 3);
        }
    }

    @Test
    void restarted_peers_recognize_a_stale_copy_by_its_boot_count() {
        try (Cluster cluster = new Cluster(3)) {
            bootstrapWithDirectory(cluster);
            stop(cluster, 3);
            copy("node", "backup");
            for (int life = 2; life <= 4; life++) {
                assertServes(cluster.start(3, directory("node")), life);
                stop(cluster, 3);
            }
            for (int peer = 1; peer <= 2; peer++) {
                cluster.crash(peer);
                cluster.start(peer);
            }
            assertStops(cluster.start(3, directory("backup")), Reason.OLD_COPY, "boot count");
        }
    }

    @Test
    void when_a_directory_and_its_copy_both_run_the_copy_stops() {
        try (Cluster cluster = new Cluster(3)) {
            bootstrapWithDirectory(cluster);
            stop(cluster, 3);
            copy("node", "copy");
            PaxosNode<Long, Long> original = cluster.start(3, directory("node"));
            assertServes(original, 2);
            LocalTransport originalTransport = (LocalTransport) requireNonNull(cluster.transports.get(3));
            cluster.network.down(originalTransport);
            try (PaxosNode<Long, Long> copied = cluster.start(3, directory("copy"))) {
                assertStops(copied, Reason.OLD_COPY, "another process runs on a copy");
            }
            cluster.network.up(originalTransport);
            cluster.nodes.put(3, original);
            assertServes(original, 3);
        }
    }

    @Test
    @Tag("slow")
    void nodes_that_crash_repeatedly_are_never_mistaken_for_stale_copies() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            for (int kills = 1; kills <= 30; kills++) {
                assertServes(cluster.node(1 + kills % 3), kills);
                cluster.crash(1 + kills % 3);
                cluster.start(1 + kills % 3);
            }
            cluster.nodes
                    .values()
                    .forEach(node -> assertThat(node.status().failure()).isNull());
        }
    }
}
