package dev.multipaxos.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.HostStatus;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StoreStatus;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Every kind of RocksDB store appears in health. The warning threshold is above the free space of any volume. */
@Timeout(120)
class StoreHealthTest {

    @TempDir
    private Path directory;

    private final Membership members =
            Membership.of("1=" + Ports.freeAddresses(1).get(0));

    private FileStorage storage() throws IOException {
        return undeclared().withClearStores();
    }

    private FileStorage undeclared() throws IOException {
        Path keys = Files.writeString(directory.resolve("keys"), "k1 " + "1".repeat(64) + "\n");
        return FileStorage.at(directory.resolve("log"), StorageKeys.file(keys))
                .withEncryptionRequired()
                .withSegmentBytes(1 << 20)
                .withSpaceWatermarks(Long.MAX_VALUE / 2, 1 << 20);
    }

    private PaxosHost.Builder host() throws IOException {
        return PaxosHost.builder().member(1, members).storage(storage()).transport(NettyTransport.tcp());
    }

    private PaxosNode<String, Long> node(FileStorage storage) {
        return PaxosNode.builder(new Users(RocksStore.at(directory.resolve("store"))), Codec.utf8(), Codec.int64())
                .member(1, members)
                .storage(storage)
                .transport(NettyTransport.tcp())
                .start();
    }

    private void assertReadyWithWarnings(Supplier<NodeHealth> health) {
        Cluster.await(() -> health.get().isReady() && health.get().has(Reason.STORE_DISK_LOW));
        assertThat(health.get().problems())
                .filteredOn(problem ->
                        problem.what().contains(directory.resolve("store").toString()))
                .extracting(NodeHealth.Problem::reason)
                .containsExactly(Reason.STORE_DISK_LOW);
    }

    @Test
    void a_node_with_keys_needs_a_choice_about_its_store_and_reports_its_space() throws IOException {
        assertThatThrownBy(() -> node(undeclared()).close()).hasMessageContaining("withEncryptedStores()");
        try (PaxosNode<String, Long> node = node(storage())) {
            assertReadyWithWarnings(() -> node.status().health());
        }
        try (PaxosNode<String, Long> node =
                node(undeclared().withEncryptedStores().withSpaceWatermarks(2, 1))) {
            node.propose("ann", Cluster.LONG).join();
            Cluster.await(() -> node.status().storage().stores().get(0).disk().usableBytes() < Long.MAX_VALUE);
            Cluster.await(() -> node.status().health().problems().isEmpty());
        }
    }

    @Test
    void a_host_reports_the_directory_of_its_factory_before_it_has_a_group() throws IOException {
        var type = GroupType.stored(
                "users",
                RocksStore.at(directory.resolve("store")).perGroup((group, store) -> new Users(store)),
                Codec.utf8(),
                Codec.int64());
        try (PaxosHost host = host().types(type).start()) {
            assertReadyWithWarnings(() -> host.status().health());
        }
    }

    @Test
    void a_host_asks_the_state_machines_if_their_factory_reports_nothing() throws IOException {
        GroupType<Users, String, Long> type = GroupType.stored(
                "users",
                (group, store) ->
                        new Users(RocksStore.at(directory.resolve("store").resolve(group))),
                Codec.utf8(),
                Codec.int64());
        try (PaxosHost host = host().types(type).start()) {
            host.create(type, "tenant-a").join().propose("ann").join();
            assertReadyWithWarnings(() -> host.status().health());

            HostStatus anonymous = host.status().withoutGroupNames();
            assertThat(anonymous.catalog().storage().stores())
                    .extracting(StoreStatus::directory)
                    .containsExactly("");
            assertThat(anonymous.health().has(Reason.STORE_DISK_LOW)).isTrue();
        }
    }

    @Test
    void a_range_server_reports_its_store() throws IOException {
        try (RangeServer server = RangeServer.on(host())
                .store(RocksRangeStore.at(directory.resolve("store")))
                .start()) {
            assertReadyWithWarnings(() -> server.host().status().health());
        }
    }
}
