package dev.multipaxos.rocksdb;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.Timing;
import dev.multipaxos.Watch;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RocksNodesTest {
    static final Timing TIMING = Timing.defaults().withCallDeadline(Duration.ofMinutes(1));
    static final Retention SHORT =
            Retention.defaults().withSnapshotEveryBytes(512 << 10).withKeepBytes(0);

    @TempDir
    Path directory;

    private final List<String> addresses = Ports.freeAddresses(3);
    private final Map<Integer, PaxosNode<String, String>> nodes = new TreeMap<>();
    private final Map<Integer, Table> tables = new TreeMap<>();

    @AfterEach
    void close() {
        tables.values().forEach(table -> table.unblocked.complete(true));
        nodes.values().forEach(PaxosNode::close);
    }

    static Membership members(List<String> addresses) {
        return Membership.of(IntStream.range(0, addresses.size())
                .mapToObj(i -> (i + 1) + "=" + addresses.get(i))
                .toArray(String[]::new));
    }

    private Path store(int id) {
        return directory.resolve("store-" + id);
    }

    private FileStorage journal(int id) {
        return FileStorage.at(directory.resolve("journal-" + id)).withSegmentBytes(1 << 20);
    }

    private PaxosNode<String, String> start(int id, int size) {
        return start(id, size, RocksStore.at(store(id)));
    }

    /**
     * Starts a node without RocksDB compactions, for a test that corrupts a file of the store. A compaction could leave
     * an unused copy of the rows on disk, which the test might corrupt instead. A compaction could also detect the
     * corruption before the test reads the corrupt file.
     */
    private PaxosNode<String, String> startWithoutCompaction(int id) {
        return start(
                id,
                3,
                RocksStore.at(store(id))
                        .withFamilyOptions((family, options) -> options.setDisableAutoCompactions(true)));
    }

    private PaxosNode<String, String> start(int id, int size, RocksStore store) {
        tables.put(id, new Table(store));
        nodes.put(
                id,
                PaxosNode.builder(table(id), Codec.utf8(), Codec.utf8())
                        .member(id, members(addresses.subList(0, size)))
                        .storage(journal(id))
                        .transport(NettyTransport.tcp())
                        .timing(TIMING)
                        .retention(SHORT)
                        .start());
        return node(id);
    }

    private String summary(int id) {
        return node(id).reader(Table.class)
                .readView(Consistency.LINEARIZABLE, Table::view, Table::summary)
                .join();
    }

    /**
     * Proposes large commands until the stores have been flushed several times, so that the start of the log is
     * trimmed.
     */
    static void passLog(GroupHandle<String, String> group, Collection<Table> stores) {
        for (int round = 0; round < 6; round++) {
            long durable = stores.stream().mapToLong(Table::durableSlot).max().orElseThrow();
            Cluster.await(Duration.ofMinutes(1), () -> {
                group.propose("pad " + "x".repeat(100_000)).join();
                return stores.stream().allMatch(table -> table.durableSlot() > durable);
            });
        }
    }

    @Test
    @Tag("slow")
    void a_member_with_a_corrupt_store_stops_and_is_rebuilt_after_the_store_is_deleted() throws IOException {
        Cluster.awaitBootstrapped(startWithoutCompaction(1), startWithoutCompaction(2), startWithoutCompaction(3));
        node(1).propose("fill 0 500").join();
        passLog(node(1), tables.values());
        close(); // If node 3 lagged, a running member would send it a snapshot that replaces the corrupt file.
        Table.corrupt(store(3), ".sst");
        startWithoutCompaction(3);

        assertThatThrownBy(() -> node(3).reader(Table.class)
                        .readView(Consistency.LOCAL, Table::view, Table::summary)
                        .join())
                .hasCauseInstanceOf(PaxosException.NodeStopped.class);
        assertThat(node(3).status().failure())
                .isInstanceOf(StoreFailedException.class)
                .hasMessageContaining("is corrupt");

        node(3).close();
        Directories.delete(store(3));
        start(1, 3);
        start(2, 3);
        start(3, 3);
        assertThat(summary(3)).startsWith("500:").isEqualTo(summary(1));
        assertThat(store(3).resolve("db-0")).doesNotExist();
        close();
        assertThat(Directories.files(directory))
                .map(Path::toString)
                .noneMatch(file -> file.contains(".snap") || file.contains("outgoing"));
    }

    @Test
    @Tag("slow")
    void a_request_for_the_snapshot_of_a_corrupt_store_stops_no_member() throws IOException {
        Cluster.awaitBootstrapped(startWithoutCompaction(1), startWithoutCompaction(2), startWithoutCompaction(3));
        node(1).propose("fill 0 500").join();
        passLog(node(1), tables.values());
        node(3).close();
        Directories.delete(store(3));
        Table.corrupt(store(1), ".sst");
        Table.corrupt(store(2), ".sst");

        startWithoutCompaction(3);

        Cluster.await(() -> node(1).status().storage().damaged()
                && node(2).status().storage().damaged());
        assertThat(node(1).checkStopSafety(Duration.ofMinutes(1)).join().toString())
                .contains("stop none");
    }

    @Test
    void a_node_that_is_restored_from_a_backup_has_the_data_and_keeps_no_snapshot_file() throws IOException {
        start(1, 1).propose("fill 0 500").join();
        String expected = summary(1);
        Path backup = directory.resolve("backup");
        try (Operator operator = Operator.start(NettyTransport.tcp());
                OutputStream out = Files.newOutputStream(backup)) {
            operator.backUp(addresses.get(0), out);
        }
        close();
        Directories.delete(store(1));
        Directories.delete(directory.resolve("journal-1"));

        try (Restoration restoration = Restoration.ofBackup(backup)) {
            restoration.restore(1, members(addresses.subList(0, 1)), "restored", journal(1));
        }
        start(1, 1);

        assertThat(summary(1)).isEqualTo(expected);
        Cluster.await(() ->
                Stream.of(directory.resolve("journal-1").toFile().list()).noneMatch(name -> name.contains(".snap")));
    }

    /** Covers every consistency level, and also checks that at most four reads run at once. */
    @Test
    @Tag("slow")
    void slow_reads_do_not_delay_writes() {
        PaxosNode<String, String> node = start(1, 1);
        Table table = table(1);
        node.propose("increment").join();
        List<CompletableFuture<String>> reads = new ArrayList<>();
        for (Consistency level : Consistency.values()) {
            for (int i = 0; i < 2; i++) {
                CompletableFuture<Boolean> opened = new CompletableFuture<>();
                reads.add(node.reader(Table.class)
                        .readView(
                                level,
                                machine -> {
                                    opened.complete(true);
                                    return machine.view();
                                },
                                view -> table.query(new Table.At(0, Instant.EPOCH), "block", view)));
                opened.join();
            }
        }
        Cluster.await(() -> table.blockedQueries.get() >= 4);

        assertThat(node.propose("increment").join()).isEqualTo("2");

        assertThat(table.blockedQueries).hasValue(4);
        table.unblocked.complete(true);
        assertThat(reads).map(CompletableFuture::join).containsOnly("1");
        Cluster.await(() -> "0".equals(table.property("default", "rocksdb.num-snapshots")));
    }

    @Test
    void a_slow_remote_query_does_not_delay_the_writes_of_its_client() {
        start(1, 1).propose("increment").join();
        try (var client = PaxosClient.builder(Codec.utf8(), Codec.utf8())
                .servers(addresses.get(0))
                .deadline(Cluster.LONG)
                .retryInterval(Cluster.LONG)
                .start()) {
            CompletableFuture<String> read = client.read(Consistency.LINEARIZABLE, "block");
            Cluster.await(() -> table(1).blockedQueries.get() == 1);

            assertThat(client.propose("increment").join()).isEqualTo("2");

            table(1).unblocked.complete(true);
            assertThat(read.join()).isEqualTo("1");
        }
    }

    @Test
    void a_failed_start_closes_the_store() throws IOException {
        start(1, 1).propose("increment").join();
        close();
        Files.move(directory.resolve("journal-1"), directory.resolve("aside"));
        assertThatThrownBy(() -> start(1, 1)).hasMessageContaining("FOREIGN");

        Directories.delete(directory.resolve("journal-1"));
        Files.move(directory.resolve("aside"), directory.resolve("journal-1"));
        assertThat(start(1, 1).propose("increment").join()).isEqualTo("2");
    }

    @Test
    void the_example_of_the_guide_works() {
        try (var node = PaxosNode.builder(new Users(RocksStore.at(store(1))), Codec.utf8(), Codec.int64())
                .member(1, members(addresses.subList(0, 1)))
                .storage(journal(1))
                .transport(NettyTransport.tcp())
                .timing(TIMING)
                .start()) {
            assertThat(Stream.of("ada", "ada", "adam", "eve")
                            .map(name -> node.propose(name).join()))
                    .containsExactly(1L, 0L, 1L, 1L);
            assertThat(node.reader(Users.class)
                            .readAt(Freshness.of(Consistency.LINEARIZABLE), (users, at) -> users.query(at, "ad"))
                            .join())
                    .isEqualTo(2);
        }
    }

    private PaxosNode<String, String> node(int id) {
        return requireNonNull(nodes.get(id));
    }

    private Table table(int id) {
        return requireNonNull(tables.get(id));
    }

    @Test
    @Tag("slow")
    void a_slow_watch_does_not_delay_writes_and_misses_no_change() {
        start(1, 1).propose("increment").join();
        List<String> seen = new CopyOnWriteArrayList<>();
        try (var client = PaxosClient.builder(Codec.utf8(), Codec.utf8())
                        .servers(addresses.get(0))
                        .start();
                Watch watch = client.watch("block", seen::add)) {
            Cluster.await(() -> table(1).blockedQueries.get() > 0);

            assertThat(node(1).propose("increment")).succeedsWithin(Cluster.LONG);

            table(1).unblocked.complete(true);
            for (int i = 0; i < 50; i++) {
                CompletableFuture<String> unused = node(1).propose("pad");
                String counter = node(1).propose("increment").join();
                Cluster.await(() -> seen.contains(counter));
            }
            assertThat(seen).doesNotHaveDuplicates();
            assertThat(watch.ended()).isNotDone();
        }
    }

    @Test
    void a_change_feed_cursor_and_its_unread_changes_survive_a_restart() {
        ChangeFeed.Cursor cursor = start(1, 1).changeFeed().openCursor("index").join();
        node(1).propose("increment").join();
        passLog(node(1), tables.values());
        close();

        ChangeFeed<String> feed = start(1, 1).changeFeed();
        assertThat(feed.cursors().join()).containsExactly(cursor);
        assertThat(feed.read(cursor.position(), Duration.ZERO).join().changes())
                .extracting(ChangeFeed.Change::command)
                .startsWith("increment");
    }
}
