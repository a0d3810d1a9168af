package dev.multipaxos.rocksdb;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RocksHostsTest {
    @TempDir
    Path directory;

    private final List<String> addresses = Ports.freeAddresses(2);
    private final RocksMemory memory = RocksMemory.of(256 << 20);
    private final Map<String, Table> tables = new ConcurrentHashMap<>();
    private final Map<Integer, GroupType<Table, String, String>> types = new HashMap<>();

    private Path stores(int id) {
        return directory.resolve("stores-" + id);
    }

    private PaxosHost start(int id, int size) {
        types.put(
                id,
                GroupType.stored(
                        "table",
                        RocksStore.at(stores(id)).withMemory(memory).perGroup((group, store) -> table(group, store)),
                        Codec.utf8(),
                        Codec.utf8()));
        return PaxosHost.builder()
                .member(id, RocksNodesTest.members(addresses.subList(0, size)))
                .types(type(id))
                .storage(FileStorage.at(directory.resolve("journal-" + id)).withSegmentBytes(1 << 20))
                .transport(NettyTransport.tcp())
                .timing(RocksNodesTest.TIMING)
                .retention(RocksNodesTest.SHORT)
                .start();
    }

    private Table table(String group, RocksStore store) {
        Table table = new Table(store);
        tables.put(group, table);
        return table;
    }

    private long storeCount(int id) {
        return Stream.of(stores(id).toFile().list())
                .filter(name -> name.startsWith("store-"))
                .count();
    }

    private static String summary(LocalGroup<String, String> group) {
        return group.reader(Table.class)
                .readView(Consistency.LINEARIZABLE, Table::view, Table::summary)
                .join();
    }

    /** {@code -Drocksdb.groups=2000} runs this test with thousands of groups. */
    @Test
    @Tag("slow")
    void idle_groups_are_flushed_and_all_stores_are_closed_with_their_host() {
        List<String> names = IntStream.range(0, Integer.getInteger("rocksdb.groups", 10))
                .mapToObj(i -> "g" + i)
                .toList();
        try (PaxosHost host = start(1, 1)) {
            names.forEach(name ->
                    host.create(type(1), name).join().propose("increment").join());
            RocksNodesTest.passLog(host.group(type(1), "g0"), List.of(table("g0")));
            Cluster.await(() -> {
                host.group(type(1), "g0").propose("pad " + "x".repeat(10_000)).join();
                return tables.values().stream().allMatch(table -> table.durableSlot() > 0);
            });
            assertThat(memory.usedBytes()).isPositive();
        }
        assertThat(memory.usedBytes()).isZero();
        try (PaxosHost host = start(1, 1)) {
            assertThat(names)
                    .allSatisfy(name -> assertThat(host.group(type(1), name)
                                    .propose("increment")
                                    .join())
                            .isEqualTo("2"));
        }
    }

    @Test
    @Tag("slow")
    void a_moved_group_takes_its_data_along_and_leaves_no_store() {
        try (PaxosHost one = start(1, 2);
                PaxosHost two = start(2, 2)) {
            List<PaxosHost> hosts = List.of(one, two);
            one.create(type(1), "g", 1).join();
            int from = one.liveStores().join().isEmpty() ? 2 : 1;
            int to = 3 - from;
            var group = hosts.get(from - 1).group(type(from), "g");
            group.propose("fill 0 500").join();
            RocksNodesTest.passLog(group, tables.values());
            String expected = summary(group);

            group.move(from, to).join();

            assertThat(summary(hosts.get(to - 1).group(type(to), "g"))).isEqualTo(expected);
            Cluster.await(() -> storeCount(from) == 0);
        }
    }

    @Test
    void a_removed_group_keeps_its_store_until_its_last_query_has_ended() {
        try (PaxosHost host = start(1, 1)) {
            var group = host.create(type(1), "g").join();
            group.propose("increment").join();
            Table table = table("g");
            CompletableFuture<String> seen = new CompletableFuture<>();
            var read = group.reader(Table.class)
                    .readView(
                            Consistency.LINEARIZABLE,
                            Table::view,
                            view -> seen.complete(table.query(new Table.At(0, Instant.EPOCH), "block", view)));
            Cluster.await(() -> table.blockedQueries.get() == 1);

            host.remove("g").join();

            assertThat(read).failsWithin(Cluster.LONG);
            assertThat(storeCount(1)).isEqualTo(1);
            table.unblocked.complete(true);
            assertThat(seen).succeedsWithin(Cluster.LONG).isEqualTo("1");
            Cluster.await(() -> storeCount(1) == 0);
        }
    }

    /** Also checks that a host whose stores belong to another data directory fails to start, and deletes no store. */
    @Test
    @Tag("slow")
    void a_host_deletes_stores_that_belong_to_no_group() throws IOException {
        try (PaxosHost host = start(1, 1)) {
            host.create(type(1), "g").join().propose("increment").join();
        }
        Files.createDirectories(stores(1).resolve("store-999/db-0"));
        try (PaxosHost host = start(1, 1)) {
            Cluster.await(() -> storeCount(1) == 1);
            assertThat(host.liveStores().join())
                    .singleElement()
                    .satisfies(number ->
                            assertThat(stores(1).resolve("store-" + number)).exists());
            assertThat(host.group(type(1), "g").propose("increment").join()).isEqualTo("2");
        }

        Directories.delete(directory.resolve("journal-1"));

        assertThatThrownBy(() -> start(1, 1)).hasMessageContaining("belongs to another data directory");
        assertThat(storeCount(1)).isEqualTo(1);
    }

    private GroupType<Table, String, String> type(int id) {
        return requireNonNull(types.get(id));
    }

    private Table table(String id) {
        return requireNonNull(tables.get(id));
    }
}
