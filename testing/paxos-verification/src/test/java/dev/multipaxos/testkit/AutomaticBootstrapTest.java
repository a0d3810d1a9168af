package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests nodes and hosts that are started with {@code cluster(…)}, and that form a cluster from a list of addresses.
 * Machine N has the address {@code local:N}.
 */
class AutomaticBootstrapTest {
    private static final Timing TIMING = Timing.defaults().withCallDeadline(Duration.ofMinutes(1));
    private static final GroupType<Counter, Long, Long> COUNTERS =
            GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64());

    private final LocalNetwork network = new LocalNetwork(1);
    private final Map<Integer, MemoryStorage> disks = new TreeMap<>();
    private final Map<Integer, PaxosNode<Long, Long>> nodes = new TreeMap<>();
    private final List<PaxosHost> hosts = new ArrayList<>();

    @AfterEach
    void close() {
        nodes.values().forEach(PaxosNode::close);
        hosts.forEach(PaxosHost::close);
    }

    private static List<String> addresses(int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(machine -> "local:" + machine)
                .toList();
    }

    private PaxosNode<Long, Long> start(int machine, int listed) {
        return start(machine, "meta", addresses(listed), "local:" + machine);
    }

    private PaxosNode<Long, Long> start(int machine, String name, List<String> addresses, String own) {
        nodes.put(
                machine,
                PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                        .cluster(name, addresses, own)
                        .storage(disks.computeIfAbsent(machine, none -> new MemoryStorage()))
                        .transport(network.transport(machine))
                        .timing(TIMING)
                        .start());
        return node(machine);
    }

    private PaxosNode<Long, Long> node(int machine) {
        return requireNonNull(nodes.get(machine));
    }

    private void stop(int machine) {
        requireNonNull(nodes.remove(machine)).close();
        disks.put(machine, requireNonNull(disks.get(machine)).crash());
    }

    private void wipe(int machine) {
        stop(machine);
        disks.remove(machine);
    }

    private void bootstrap(int count) {
        IntStream.rangeClosed(1, count).forEach(machine -> start(machine, count));
        assertThat(node(1).propose(7L).join()).isEqualTo(7);
        awaitWhole();
    }

    /** Waits until exactly the running nodes are members, and checks that each has applied the test's first command. */
    private void awaitWhole() {
        await(Duration.ofMinutes(1), () -> {
            List<NodeStatus> all =
                    nodes.values().stream().map(PaxosNode::status).toList();
            List<Integer> ids = all.stream().map(NodeStatus::node).sorted().toList();
            return all.stream()
                    .allMatch(status -> status.health().isReady()
                            && status.membership().isSettled()
                            && status.membership().members().equals(ids));
        });
        nodes.values().forEach(node -> assertThat(node.propose(0L).join()).isEqualTo(7));
    }

    private static void awaitReason(PaxosNode<?, ?> node, String text) {
        await(() -> node.status().health().toString().contains(text));
        assertThat(node.status().node()).isZero();
        assertThat(node.status().health().has(NodeHealth.Reason.JOINING)).isTrue();
        assertThat(node.status().health().isLive()).isTrue();
    }

    @Test
    @Tag("slow")
    void nodes_wait_for_every_address_and_then_run_the_waiting_calls() {
        start(2, 3);
        awaitReason(start(1, 3), "local:3: unreachable");
        assertThatThrownBy(() -> node(1).propose(1L, Duration.ofMillis(1)).join())
                .hasCauseInstanceOf(PaxosException.Unavailable.class)
                .hasMessageContaining("every listed address");
        CompletableFuture<Long> early = node(1).propose(7L);

        awaitReason(start(3, "other", addresses(3), "local:3"), "belongs to cluster \"meta\"");
        CompletableFuture<Long> abandoned = node(3).propose(1L);
        stop(3);
        assertThatThrownBy(abandoned::join).hasCauseInstanceOf(PaxosException.NodeStopped.class);
        awaitReason(start(3, 4), "local:1 is configured with");
        stop(3);
        start(3, "meta", List.of(" local:3", "LOCAL:1", "local:2 "), "local:3");

        assertThat(early.join()).isEqualTo(7);
        awaitWhole();
        assertThat(node(3).assignedId().join()).isEqualTo(3);
        stop(3);
        assertThatThrownBy(() -> start(3, "other", addresses(3), "local:3"))
                .hasMessageContaining("belongs to cluster \"meta\"");
    }

    /**
     * A node with an empty data directory waits instead of replacing a member in two cases: a majority of the
     * directories are empty, or a running member has the node's address.
     */
    @Test
    @Tag("slow")
    void wiped_members_are_replaced_automatically_only_if_they_are_a_minority() {
        bootstrap(3);
        awaitReason(start(9, "meta", addresses(3), "local:2"), "member 2 has this node's address");
        stop(9);
        for (int machine = 1; machine <= 3; machine++) {
            wipe(machine);
            start(machine, 3);
            awaitWhole();
        }
        assertThat(node(1).status().membership().members()).doesNotContain(1, 2, 3);

        wipe(1);
        stop(2);
        MemoryStorage unmounted = requireNonNull(disks.remove(2));
        start(2, 3);
        awaitReason(start(1, 3), "the directories at [local:1, local:2] are empty");
        wipe(2);
        disks.put(2, unmounted);
        start(2, 3);
        awaitWhole();
    }

    @Test
    @Tag("slow")
    void two_of_five_initial_members_are_replaced_together_after_all_have_restarted() {
        bootstrap(5);
        List.of(1, 2).forEach(this::wipe);
        List.of(3, 4, 5).forEach(this::stop);
        IntStream.rangeClosed(1, 5).forEach(machine -> start(machine, 5));
        awaitWhole();
    }

    /** The cluster grows from one member to three. The first member is then wiped and started with its old list. */
    @Test
    @Tag("slow")
    void a_wiped_first_member_rejoins_instead_of_bootstrapping_again() {
        bootstrap(1);
        start(2, 3);
        start(3, 1);
        awaitWhole();
        wipe(1);
        start(1, 1);
        awaitWhole();
    }

    @Test
    void invalid_addresses_are_reported_together() {
        assertThatThrownBy(() -> start(1, "meta", List.of("a:1", "A:1", "b:1,c:1"), "0.0.0.0:1"))
                .isInstanceOf(PaxosException.InvalidConfiguration.class)
                .hasMessageContainingAll("occurs twice", "must be one host:port", "bind(…)");
    }

    /** {@return the builder of a node that waits, because the other listed machine is not running} */
    private PaxosNode.Builder<Long, Long> waiting(StateMachine<Long, Long> machine, Path directory) {
        return PaxosNode.builder(machine, Codec.int64(), Codec.int64())
                .cluster("meta", addresses(2), "local:1")
                .storage(FileStorage.at(directory).withSegmentBytes(1 << 20))
                .transport(network.transport(1));
    }

    private static void format(Path directory) throws StorageException {
        try (FileStorage storage = FileStorage.at(directory).withSegmentBytes(1 << 20)) {
            storage.open(1, Bytes.utf8("a record"));
        }
    }

    @Test
    void a_waiting_node_keeps_its_directory_locked_until_it_is_closed(@TempDir Path directory) throws StorageException {
        try (PaxosNode<Long, Long> node = waiting(new Counter(), directory).start()) {
            assertThatThrownBy(() -> format(directory)).hasMessageContaining("is locked");
            assertThatThrownBy(waiting(new Counter(), directory)::start).hasMessageContaining("is locked");
            assertThat(node.status().health().isLive()).isTrue();
        }
        format(directory);
    }

    @Test
    void a_directory_that_has_lost_its_identity_file_does_not_count_as_empty(@TempDir Path directory)
            throws IOException {
        format(directory);
        Files.delete(directory.resolve("IDENTITY"));

        assertThatThrownBy(waiting(new Counter(), directory)::start)
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining("IDENTITY");
    }

    @Test
    void a_node_whose_store_is_already_open_stops_when_data_appears(@TempDir Path directory) throws IOException {
        format(directory.resolve("volume"));
        try (PaxosNode<Long, Long> node = waiting(
                        new OwnStoreTest.DurableCounter(new OwnStoreTest.Committed(0, 0, Map.of())),
                        directory.resolve("data"))
                .start()) {
            Files.move(directory.resolve("volume/IDENTITY"), directory.resolve("data/IDENTITY"));

            await(() -> !node.status().health().isLive());
            assertThat(node.status().failure()).hasMessageContaining("mount its volumes before it starts");
        }
    }

    @Test
    void a_node_or_host_without_its_marker_file_does_not_start(@TempDir Path directory) throws IOException {
        Path data = directory.resolve("data");
        Path marker = data.resolve("VOLUME");
        assertThatThrownBy(waiting(new Counter(), data).requireMarker(marker)::start)
                .hasMessageContaining(marker + " does not exist");
        assertThatThrownBy(PaxosHost.builder().requireMarker(marker)::start)
                .hasMessageContaining(marker + " does not exist");
        assertThat(data).doesNotExist();

        Files.createDirectory(data);
        Files.createFile(marker);
        waiting(new Counter(), data).requireMarker(marker).start().close();
    }

    @Test
    @Tag("slow")
    void a_witness_does_not_replace_one_of_two_members_with_a_state_machine() {
        start(1, 3);
        start(2, 3);
        try (PaxosNode<Void, Void> witness = startWitness(3)) {
            await(Duration.ofMinutes(1), () -> witness.status().health().isReady());
            node(1).propose(7L).join();
            wipe(2);
            try (PaxosNode<Void, Void> second = startWitness(2)) {
                await(
                        Duration.ofMinutes(1),
                        () -> second.status().health().toString().contains("machines that may fail from 1 to 0"));
            }
        }
    }

    private PaxosNode<Void, Void> startWitness(int machine) {
        return PaxosNode.witness()
                .cluster("meta", addresses(3), "local:" + machine)
                .storage(new MemoryStorage())
                .transport(network.transport(machine))
                .start();
    }

    private PaxosHost startHost(List<String> addresses, int index, Path directory) {
        PaxosHost host = PaxosHost.builder()
                .cluster("meta", addresses, addresses.get(index))
                .types(COUNTERS)
                .storage(FileStorage.at(directory.resolve("host-" + hosts.size()))
                        .withSegmentBytes(1 << 20))
                .transport(NettyTransport.tcp())
                .timing(TIMING)
                .start();
        hosts.add(host);
        return host;
    }

    @Test
    @Tag("extended")
    void a_host_with_an_empty_directory_takes_over_the_groups_of_its_predecessor(@TempDir Path directory) {
        List<String> addresses = Ports.freeAddresses(3);
        PaxosHost first = startHost(addresses, 0, directory);
        assertThat(first.status().health().has(NodeHealth.Reason.JOINING)).isTrue();
        CompletableFuture<PaxosGroup<Counter, Long, Long>> created = first.create(COUNTERS, "a");
        startHost(addresses, 1, directory);
        PaxosHost lost = startHost(addresses, 2, directory);
        assertThat(created.join().propose(7L).join()).isEqualTo(7);

        await(
                Duration.ofMinutes(1),
                () -> hosts.stream().allMatch(host -> host.status().health().isReady()));
        hosts.forEach(host -> host.group(COUNTERS, "a").propose(0L).join());
        lost.close();
        PaxosHost successor = startHost(addresses, 2, directory);
        CompletableFuture<Long> early = successor.group(COUNTERS, "a").propose(0L);

        await(Duration.ofMinutes(1), () -> successor.status().health().isReady());
        successor.liveStores().join(); // This read waits until the host has applied the catalog.
        assertThat(successor.status().hosts())
                .hasSize(3)
                .contains(successor.assignedId().join());
        assertThat(early.join()).isEqualTo(7);
    }
}
