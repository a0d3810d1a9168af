package dev.multipaxos.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.rocksdb.RocksRangeStore;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.Directories;
import dev.multipaxos.wire.Requirement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Recovers members whose state is in a store, after their logs were trimmed. */
@Timeout(600)
class RecoverStoresTest {
    private static final Duration LONG = Duration.ofMinutes(2);
    private static final Timing TIMING = Timing.defaults().withCallDeadline(LONG);
    private static final Retention SHORT =
            Retention.defaults().withSnapshotEveryBytes(256 << 10).withKeepBytes(0);
    private static final String LARGE = "x".repeat(100_000);

    @TempDir
    Path directory;

    private final List<String> addresses = Ports.freeAddresses(4);

    private Path data(int id) {
        return directory.resolve("data-" + id);
    }

    private Path store(int id) {
        return directory.resolve("store-" + id);
    }

    private FileStorage storage(int id) {
        return FileStorage.at(data(id)).withSegmentBytes(1 << 20);
    }

    private String list(int... ids) {
        return IntStream.of(ids)
                .mapToObj(id -> id + "=" + addresses.get(id - 1))
                .collect(Collectors.joining(","));
    }

    private Membership members(int... ids) {
        return Membership.of(list(ids).split(",", -1));
    }

    private PaxosNode.Builder<String, Long> node(int id, DurableStorage storage) {
        return PaxosNode.builder(new StoredCounter(StoredCounter.at(store(id))), Codec.utf8(), Codec.int64())
                .storage(storage)
                .transport(NettyTransport.tcp())
                .timing(TIMING)
                .retention(SHORT);
    }

    private PaxosHost.Builder host(int id, int... all) {
        return PaxosHost.builder()
                .member(id, members(all))
                .storage(storage(id))
                .transport(NettyTransport.tcp())
                .timing(TIMING)
                .retention(SHORT);
    }

    private GroupType<StoredCounter, String, Long> counters(int id) {
        return GroupType.stored(
                "counter",
                StoredCounter.at(store(id)).perGroup((group, store) -> new StoredCounter(store)),
                Codec.utf8(),
                Codec.int64());
    }

    /** Writes until the journal has lost the files that it has now. */
    private static void trim(Path data, Runnable write) throws IOException {
        Path first = Directories.list(data).stream()
                .filter(file -> String.valueOf(file.getFileName()).startsWith("journal-"))
                .findFirst()
                .orElseThrow();
        Cluster.await(LONG, () -> {
            write.run();
            return !Files.exists(first);
        });
    }

    /** {@return the count} The last commands are only in the journal. */
    private long runNode(FileStorage storage) throws IOException {
        try (var node = node(1, storage).member(1, members(1)).start()) {
            trim(data(1), () -> node.propose(LARGE).join());
            node.propose("a").join();
            return node.propose("b").join();
        }
    }

    private static CommandOutput paxos(Object... words) {
        return CommandOutput.paxos(Stream.of(words).map(String::valueOf).toArray(String[]::new));
    }

    private CommandOutput recover(int id, String members, Object... sources) {
        List<Object> words = new ArrayList<>(List.of("recover", "--to", data(id), "--node", id));
        words.addAll(List.of("--members", members, "--founding", "new"));
        words.addAll(List.of(sources));
        return paxos(words.toArray());
    }

    private static void succeeds(CommandOutput output) {
        assertThat(output.code()).as(output.out() + output.err()).isZero();
    }

    private static Map<Path, Bytes> contents(Path tree) throws IOException {
        Map<Path, Bytes> contents = new TreeMap<>();
        for (Path file : Directories.files(tree)) {
            contents.put(file, Bytes.wrap(Files.readAllBytes(file)));
        }
        return contents;
    }

    private static void deleteSegments(Path data) throws IOException {
        for (Path file : Directories.list(data)) {
            if (file.toString().endsWith(".log")) {
                Files.delete(file);
            }
        }
    }

    /** Closes member 1 after its store was flushed, and leaves the metadata files that a crash would have left. */
    private void crash(Runnable close, Runnable write) throws IOException {
        try {
            trim(data(1), write);
            for (String name : List.of("IDENTITY", "MANIFEST")) {
                Files.copy(data(1).resolve(name), directory.resolve(name));
            }
        } finally {
            close.run();
        }
        Files.delete(data(1).resolve("CLOSED"));
        for (String name : List.of("IDENTITY", "MANIFEST")) {
            Files.move(directory.resolve(name), data(1).resolve(name), StandardCopyOption.REPLACE_EXISTING);
        }
    }

    @Test
    @Tag("slow")
    void a_store_without_a_journal_is_preferred_to_an_older_survivor_and_needs_consent() throws Exception {
        try (var two = node(2, storage(2)).member(2, members(1, 2)).start();
                var one = node(1, storage(1)).member(1, members(1, 2)).start()) {
            one.propose("a").join();
            two.propose("b").join();
        }
        Path old = GrownHosts.copy(data(2), directory.resolve("old"));
        Path oldStore = GrownHosts.copy(store(2), directory.resolve("old-store"));
        try (var two = node(2, storage(2)).member(2, members(1, 2)).start()) {
            var one = node(1, storage(1)).member(1, members(1, 2)).start();
            crash(one::close, () -> two.propose(LARGE).join());
        }
        Directories.delete(store(2));
        deleteSegments(data(1));

        CommandOutput report = paxos("recover", old, data(1), "--store", oldStore);
        assertThat(report.out())
                .contains("The best source is node 1", "--allow-incomplete")
                .doesNotContain("1970", "loses nothing");
        assertThat(recover(3, list(3), old, data(1)).err())
                .contains("nothing was restored", "--allow-incomplete")
                .doesNotContain("run paxos recover");
        succeeds(recover(3, list(3), old, data(1), "--allow-incomplete"));

        try (var node = node(3, storage(3)).member(3, members(3)).start()) {
            assertThat(node.propose("").join()).isGreaterThan(3);
        }
    }

    @Test
    @Tag("slow")
    void an_older_survivor_needs_consent_if_a_later_one_has_lost_its_store() throws IOException {
        try (var node = node(1, storage(1)).member(1, members(1)).start()) {
            node.propose("a").join();
        }
        Path old = GrownHosts.copy(data(1), directory.resolve("old"));
        runNode(storage(1));
        Directories.delete(store(1));
        deleteSegments(data(1));

        assertThat(recover(2, list(2), old, data(1)).err()).contains("no store was found", "--allow-incomplete");
        succeeds(recover(2, list(2), old, data(1), "--allow-incomplete"));
    }

    @Test
    @Tag("slow")
    void a_group_is_recovered_from_the_store_of_a_host_without_a_journal() throws Exception {
        var type = counters(1);
        try (PaxosHost two = host(2, 1, 2).types(counters(2)).start();
                PaxosHost one = host(1, 1, 2).types(type).start()) {
            one.create(type, "g", 2).join().propose("a").join();
            assertThat(two.status().stopped()).isZero();
        }
        Path old = GrownHosts.copy(data(2), directory.resolve("old"));
        try (PaxosHost two = host(2, 1, 2).types(counters(2)).start()) {
            var restarted = counters(1);
            PaxosHost one = host(1, 1, 2).types(restarted).start();
            crash(one::close, () -> one.group(restarted, "g").propose(LARGE).join());
            assertThat(two.status().stopped()).isZero();
        }
        Directories.delete(store(2));
        deleteSegments(data(1));

        assertThat(recover(3, list(3), old, data(1)).err()).contains("nothing was restored", "--allow-incomplete");
        succeeds(recover(3, list(3), old, data(1), "--allow-incomplete"));

        var restored = counters(3);
        try (PaxosHost host = host(3, 3).types(restored).start()) {
            assertThat(host.group(restored, "g").propose("").join()).isGreaterThan(2);
        }
    }

    private void recordDivergence(int id) throws IOException {
        try (FileStorage storage = storage(id)) {
            storage.open(id, Objects.requireNonNull(storage.foundingRecord()));
            storage.replay((group, kind, slotFrom, slotTo, body) -> {});
            storage.require(Requirement.decode(storage.required())
                    .withRefusal("it has diverged", true)
                    .encode());
        }
    }

    @Test
    @Tag("slow")
    void no_group_is_complete_if_a_survivor_has_diverged() throws IOException {
        var type = counters(1);
        try (PaxosHost one = host(1, 1).types(type).start()) {
            one.create(type, "g").join().propose("a").join();
        }
        succeeds(recover(2, list(2), data(1))); // The new directory records every slot as chosen.
        assertThat(paxos("recover", data(2)).out()).contains(" COMPLETE");
        recordDivergence(2);

        assertThat(paxos("recover", data(2)).out())
                .contains("UNCONFIRMED", "it has diverged")
                .doesNotContain(" COMPLETE", "loses nothing");
    }

    @Test
    void the_report_names_a_node_that_has_diverged_and_no_error_advises_a_recovery() throws IOException {
        try (var node = node(1, storage(1)).member(1, members(1)).start()) {
            node.propose("a").join();
        }
        recordDivergence(1);
        assertThat(paxos("recover", data(1)).err()).contains("it has diverged");

        Files.write(data(1).resolve("IDENTITY"), new byte[8192]);
        CommandOutput refused = paxos("recover", data(1));
        assertThat(refused.code()).isNotZero();
        assertThat(refused.err()).doesNotContain("run paxos recover");
    }

    /** File locks belong to a process, so the command runs in another one. */
    @Test
    @Tag("slow")
    void the_store_of_a_running_member_is_refused() throws IOException {
        long count = runNode(storage(1));
        Path copied = GrownHosts.copy(data(1), directory.resolve("copied"));

        try (var node = node(1, storage(1)).member(1, members(1)).start()) {
            String output = Launcher.java(Paxos.class)
                    .options("-XX:TieredStopAtLevel=1")
                    .arguments("recover", copied.toString(), "--to", data(2).toString())
                    .run()
                    .assertCode(CommandFailed.FAILED);

            assertThat(output).contains("is in use: stop the member");
            assertThat(node.propose("").join()).isEqualTo(count + 1);
        }
    }

    @Test
    @Tag("slow")
    void a_member_that_joined_later_is_recovered_into_two_members_and_its_store_is_unchanged() throws IOException {
        long count = runNode(storage(1));
        try (var one = node(1, storage(1))
                        .join(new Member(1, addresses.get(0)), addresses.get(1))
                        .start();
                var two = node(2, storage(2))
                        .join(new Member(2, addresses.get(1)), addresses.get(0))
                        .start()) {
            one.members().add(2).future().join();
            assertThat(two.propose("c").join()).isEqualTo(count + 1);
        }
        Map<Path, Bytes> before = contents(store(2));

        succeeds(recover(3, list(3, 4), data(2)));
        succeeds(recover(4, list(3, 4), data(2)));

        assertThat(contents(store(2)).equals(before)).isTrue();
        try (var three = node(3, storage(3)).member(3, members(3, 4)).start();
                var four = node(4, storage(4)).member(4, members(3, 4)).start()) {
            assertThat(three.propose("").join()).isEqualTo(count + 2);
            assertThat(four.propose("").join()).isEqualTo(count + 3);
        }
    }

    @Test
    @Tag("slow")
    void a_node_that_has_lost_its_store_names_it_and_does_not_blame_its_disk() throws IOException {
        try (var one = node(1, storage(1)).member(1, members(1, 2)).start();
                var two = node(2, storage(2)).member(2, members(1, 2)).start()) {
            trim(data(1), () -> one.propose(LARGE).join());
            assertThat(two.propose("").join()).isPositive();
        }
        Directories.delete(store(1));

        try (var one = node(1, storage(1)).member(1, members(1, 2)).start()) {
            Cluster.await(LONG, () -> one.status().health().toString().contains("the store in " + store(1)));
            assertThat(one.status().health().has(Reason.REBUILDING)).isTrue();
            assertThat(one.status().health().toString()).doesNotContain("corrupt");
        }
    }

    @Test
    @Tag("slow")
    void an_encrypted_survivor_whose_store_was_moved_is_recovered_with_the_option_that_the_error_names()
            throws IOException {
        Path keys = Files.writeString(directory.resolve("keys"), "2026 " + "ab".repeat(32) + "\n");
        long count = runNode(FileStorage.at(data(1), StorageKeys.file(keys))
                .withClearStores()
                .withSegmentBytes(1 << 20));
        Path moved = Files.move(store(1), directory.resolve("moved"));

        assertThat(recover(2, list(2), data(1), "--keys", keys).err())
                .contains("no store was found in " + store(1), "--store");
        CommandOutput report = CommandOutput.paxos("recover", data(1).toString(), "--keys", keys.toString());
        assertThat(report.code()).isEqualTo(CommandFailed.FAILED);
        assertThat(report.err()).contains("no store was found in " + store(1));
        succeeds(recover(2, list(2), data(1), "--keys", keys, "--store", moved, "--without-sessions"));

        try (var node = node(2, FileStorage.at(data(2), StorageKeys.file(keys)).withClearStores())
                .member(2, members(2))
                .start()) {
            assertThat(node.propose("").join()).isEqualTo(count + 1);
        }
    }

    @Test
    @Tag("slow")
    void a_foreign_store_an_old_copy_and_a_corrupt_store_are_refused() throws IOException {
        try (var other = node(3, storage(3)).member(3, members(3)).start()) {
            trim(data(3), () -> other.propose(LARGE).join());
        }
        runNode(storage(1));
        Path old = GrownHosts.copy(store(1), directory.resolve("old"));
        for (int round = 0; round < 3; round++) {
            runNode(storage(1));
        }
        Path moved = Files.move(store(1), directory.resolve("moved"));

        assertThat(recover(2, list(2), data(1), "--store", store(3), "--store", old)
                        .err())
                .contains("belongs to another data directory", "old copy");

        for (Path file : Directories.files(moved)) {
            if (file.toString().endsWith(".sst") && Files.size(file) > 0) {
                byte[] bytes = Files.readAllBytes(file);
                bytes[0] ^= 1;
                Files.write(file, bytes);
            }
        }
        CommandOutput corrupt = recover(2, list(2), data(1), "--store", moved);
        assertThat(corrupt.code()).isEqualTo(CommandFailed.FAILED);
        assertThat(corrupt.err()).contains("checksum mismatch").doesNotContain("other members");
    }

    @Test
    void an_application_recovers_a_store_with_its_own_state_machine() throws IOException {
        long count = runNode(storage(1));

        assertThatThrownBy(() -> Restoration.ofSurvivor(storage(1))).hasMessageContaining("SurvivingStores");
        Path oldData = data(1);
        RocksStore oldStore = StoredCounter.at(store(1));
        Path newData = data(2);
        Membership newMembers = members(2);
        try (Restoration recovery =
                Restoration.ofSurvivor(FileStorage.at(oldData), replica -> List.of(new StoredCounter(oldStore)))) {
            recovery.restore(2, newMembers, "recovered", FileStorage.at(newData));
        }

        try (var node = node(2, storage(2)).member(2, members(2)).start()) {
            assertThat(node.propose("").join()).isEqualTo(count + 1);
        }
    }

    @Test
    @Tag("slow")
    void each_group_is_recovered_from_the_store_of_the_survivor_that_has_it() throws IOException {
        Map<String, Long> counts = new TreeMap<>();
        var type = counters(1);
        var other = counters(2);
        try (PaxosHost one = host(1, 1, 2).types(type).start();
                PaxosHost two = host(2, 1, 2).types(other).start()) {
            var both = one.create(type, "both", 2).join();
            for (String name : List.of("a", "b", "c")) {
                one.create(type, name, 1).join();
                Cluster.await(
                        LONG,
                        () -> one.group(type, name).status().isPresent()
                                || two.group(other, name).status().isPresent());
                var group = one.group(type, name).status().isPresent() ? one.group(type, name) : two.group(other, name);
                counts.put(name, group.propose(LARGE).join());
            }
            trim(data(1), () -> both.propose(LARGE).join());
            trim(data(2), () -> both.propose(LARGE).join());
            counts.put("both", both.propose("last").join());
        }
        Path first = Files.move(store(1), directory.resolve("first"));
        Path second = Files.move(store(2), directory.resolve("second"));

        assertThat(paxos("recover", data(1), data(2)).out()).contains("group \"both\": LOST", "--store");
        succeeds(recover(3, list(3), data(1), data(2), "--store", second, "--store", first));

        var restored = counters(3);
        try (PaxosHost host = host(3, 3).types(restored).start()) {
            counts.forEach((name, count) ->
                    assertThat(host.group(restored, name).propose("").join()).isEqualTo(count + 1));
        }
    }

    private RangeServer.Builder rangeServer(int id) {
        return RangeServer.on(host(id, id)).replicas(1);
    }

    private Ranges client(int id) {
        return Ranges.builder().servers(addresses.get(id - 1)).deadline(LONG).start();
    }

    @Test
    @Tag("slow")
    void ranges_on_disk_need_their_store_to_start_and_are_recovered_with_all_rows() throws IOException {
        List<Long> keys = new ArrayList<>();
        try (RangeServer server =
                        rangeServer(1).store(RocksRangeStore.at(store(1))).start();
                Ranges client = client(1)) {
            var table = client.table("rows", Codec.int64(), Codec.utf8());
            trim(
                    data(1),
                    () -> keys.add(client.transact(tx -> {
                        tx.put(table, (long) keys.size(), LARGE);
                        return (long) keys.size();
                    })));
            assertThat(server.host().status().stopped()).isZero();
        }
        assertThatThrownBy(() -> rangeServer(1).start())
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContainingAll("add store(...)", store(1).toString());
        Map<Path, Bytes> before = contents(store(1));

        succeeds(recover(2, list(2), data(1), "--allow-inconsistent"));

        assertThat(contents(store(1)).equals(before)).isTrue();
        for (int id = 1; id <= 2; id++) {
            try (RangeServer server =
                            rangeServer(id).store(RocksRangeStore.at(store(id))).start();
                    Ranges client = client(id)) {
                var table = client.table("rows", Codec.int64(), Codec.utf8());
                List<Long> found = client.view(view -> view.scan(table)
                        .filter(row -> row.value().equals(LARGE))
                        .map(row -> row.key())
                        .toList());
                assertThat(found).isEqualTo(keys);
                assertThat(server.host().status().stopped()).isZero();
            }
        }
    }

    private SqlDatabase sql(Path home, int id) {
        return SqlDatabase.builder(home)
                .member(id, members(id))
                .node(node -> node.timing(TIMING)
                        .retention(SHORT)
                        .storage(FileStorage.at(home.resolve("log")).withSegmentBytes(1 << 20)))
                .start();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void a_sql_member_is_recovered_from_a_moved_directory_without_an_option(boolean lacksPointer) throws IOException {
        List<Integer> rows = new ArrayList<>();
        try (SqlDatabase database = sql(data(1), 1)) {
            database.migrate("1", "CREATE TABLE t (id INTEGER PRIMARY KEY, v TEXT)");
            trim(
                    data(1).resolve("log"),
                    () -> rows.add(database.transact(sql -> {
                        sql.update("INSERT INTO t (v) VALUES (?)", LARGE);
                        return rows.size();
                    })));
        }
        Path moved = Files.move(data(1), directory.resolve("moved"));
        if (lacksPointer) {
            Files.delete(moved.resolve("sql/CURRENT"));
        }
        Map<Path, Bytes> before = contents(moved.resolve("sql"));
        Path reserve = moved.resolve("log").resolve("RESERVE");
        long reserveBytes = Files.size(reserve);
        assertThat(paxos("recover", moved).err()).contains("For a SQL member, specify " + moved.resolve("log"));

        succeeds(paxos(
                "recover", moved.resolve("log"), "--to", data(2).resolve("log"), "--node", 2, "--members", list(2)));

        assertThat(contents(moved.resolve("sql")).equals(before)).isTrue();
        try (SqlDatabase database = sql(data(2), 2)) {
            assertThat(database.query(Consistency.LINEARIZABLE, "SELECT id FROM t WHERE v = ?", LARGE))
                    .hasSameSizeAs(rows);
        }
        assertThat(reserve).hasSize(reserveBytes);

        Directories.delete(moved.resolve("sql"));
        Path foreign = data(2).resolve("sql").toRealPath();
        assertThat(paxos("recover", moved.resolve("log"), "--store", foreign).err())
                .contains("the store in " + foreign + " cannot be recovered")
                .doesNotContain("paxos-recover-");
    }

    @Test
    void a_node_without_its_store_names_the_mistake_and_starts_again_with_it() {
        try (var node = node(1, storage(1)).member(1, members(1)).start()) {
            node.propose("a").join();
        }

        assertThatThrownBy(() -> PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                        .member(1, members(1))
                        .storage(storage(1))
                        .transport(NettyTransport.tcp())
                        .start())
                .hasMessageContainingAll("is in a store in " + store(1), "DurableStateMachine");

        try (var node = node(1, storage(1)).member(1, members(1)).start()) {
            assertThat(node.propose("").join()).isEqualTo(2);
        }
    }

    @Test
    @Tag("slow")
    void a_directory_of_an_earlier_version_is_recovered_with_the_option_and_gains_the_record_at_its_next_start()
            throws IOException {
        long count = runNode(storage(1));
        try (FileStorage earlier = storage(1)) {
            earlier.open(1, Objects.requireNonNull(earlier.foundingRecord()));
            earlier.replay((group, kind, slotFrom, slotTo, body) -> {});
            earlier.require(
                    Requirement.decode(earlier.required()).withStores(Map.of()).encode());
        }

        assertThat(recover(2, list(2), data(1)).err()).contains("no store was found.", "--store");
        succeeds(recover(2, list(2), data(1), "--store", store(1)));

        try (var node = node(1, storage(1)).member(1, members(1)).start()) {
            assertThat(node.propose("").join()).isEqualTo(count + 1);
        }
        succeeds(recover(3, list(3), data(1)));
    }

    @Test
    @Tag("slow")
    void a_type_loses_its_store_only_after_its_last_group_has_left_the_host() {
        var stored = counters(1);
        var inHeap = GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64());
        var other = GroupType.of("other", name -> new Counter(), Codec.int64(), Codec.int64());
        try (PaxosHost host = host(1, 1).types(stored, other).start()) {
            host.create(stored, "g").join().propose("a").join();
        }

        assertThatThrownBy(() -> host(1, 1).types(inHeap, other).start())
                .hasMessageContainingAll("\"counter\" is in a store in " + store(1), "GroupType.stored");

        try (PaxosHost host = host(1, 1).types(stored, other).start()) {
            assertThat(host.group(stored, "g").propose("").join()).isEqualTo(2);
            host.remove("g").join();
            // A later write makes the journal record that the removal is chosen.
            host.create(other, "later").join().propose(1L).join();
        }
        try (PaxosHost host = host(1, 1).types(inHeap, other).start()) {
            assertThat(host.create(inHeap, "h").join().propose(1L).join()).isEqualTo(1);
        }
    }
}
