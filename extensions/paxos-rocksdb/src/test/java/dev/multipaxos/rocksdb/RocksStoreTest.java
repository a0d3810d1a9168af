package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.Table.bytes;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.StoreFactory;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.LockProbe;
import dev.multipaxos.util.Directories;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.AbstractComparator;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.CompactionStyle;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.StringAppendOperator;

class RocksStoreTest {
    @TempDir
    Path directory;

    private RocksStore store(String name) {
        return RocksStore.at(directory.resolve(name));
    }

    private static Table filled(RocksStore store, int rows) throws IOException {
        Table table = new Table(store);
        assertThat(table.start()).isEqualTo(DurableStateMachine.LOST);
        table.write(transaction -> Table.fill(transaction, 0, rows, 0));
        table.requestFlush().join();
        return table;
    }

    private static byte[] snapshot(Table table) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        table.snapshot().writeTo(out);
        return out.toByteArray();
    }

    @Test
    void finished_slots_and_their_entries_survive_a_restart_but_an_unfinished_slot_does_not() throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        Map<Bytes, Entry> expected = new HashMap<>();
        try (Table table = new Table(store("a"))) {
            table.start();
            for (int i = 0; i < 1_000; i++) {
                Entry entry = new Entry(
                        Bytes.utf8("e" + random.nextInt(30)),
                        random.nextInt(3) == 0 ? null : Bytes.wrap(Table.value(i), 1, random.nextInt(3) * 2_000));
                expected.put(entry.key(), entry);
                table.endSlot(entry);
            }
            assertThat(table.durableSlot()).isZero();
            table.run(transaction -> transaction.put(bytes("counter"), bytes("1")));
        }
        expected.values().removeIf(entry -> entry.value() == null);
        try (Table table = new Table(store("a"))) {
            List<Entry> found = new ArrayList<>();
            assertThat(table.open(found::add)).isEqualTo(1_000);
            assertThat(found).containsExactlyInAnyOrderElementsOf(expected.values());
            assertThat(Table.text(table.state(), "counter")).isEqualTo("0");
        }
    }

    @Test
    void the_format_of_a_record_is_unchanged() throws Exception {
        try (Table table = new Table(store("a"))) {
            table.start();
            table.endSlot(new Entry(Bytes.utf8("k"), Bytes.utf8("v")), new Entry(Bytes.utf8("x"), null));
        }
        try (Database database = Database.open(store("a"), directory.resolve("a/db-0"), Database.Mode.READ_ONLY)) {
            assertThat(database.libraryFamily().getName()).isEqualTo(bytes("__multipaxos"));
            assertThat(database.db().get(database.libraryFamily(), new byte[] {0, 0, 0, 0, 0, 0, 0, 1}))
                    .asHexString()
                    .isEqualTo("01016B00000001760178FFFFFFFF");
        }
    }

    @Test
    void a_database_that_a_snapshot_replaced_is_kept_until_its_last_view_is_closed() throws IOException {
        try (Table source = filled(store("a"), 20);
                Table target = filled(store("b"), 5)) {
            byte[] snapshot = snapshot(source);
            assertThatThrownBy(() ->
                            target.install(7, List.of(), new ByteArrayInputStream(snapshot, 0, snapshot.length / 2)))
                    .hasMessageContaining("truncated");
            try (RocksView old = target.view()) {
                target.install(7, List.of(), new ByteArrayInputStream(snapshot));
                assertThat(Table.summary(old)).startsWith("5:");
            }
            assertThat(Table.summary(target.state())).isEqualTo(Table.summary(source.state()));
            assertThat(target.durableSlot()).isEqualTo(7);
            assertThat(directory.resolve("b/db-0")).doesNotExist();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {".sst", ".blob"})
    void snapshots_and_commands_fail_on_a_corrupt_file(String suffix) throws IOException {
        RocksStore store =
                store("a").withFamilyOptions((family, options) -> options.setEnableBlobFiles(suffix.equals(".blob")));
        try (Table table = filled(store, 100)) {
            Table.corrupt(directory, suffix);

            assertThatThrownBy(() -> snapshot(table))
                    .isInstanceOf(StoreFailedException.class)
                    .hasMessageContainingAll(
                            "is corrupt",
                            "move that directory away",
                            store.directory().toString());
            assertThatThrownBy(() ->
                            table.run(transaction -> assertThat(catchThrowable(() -> Table.summary(transaction)))
                                    .isNotNull()))
                    .isInstanceOf(StoreFailedException.class);
        }
    }

    @Test
    void a_checkpoint_is_verified_only_in_its_changed_tables() throws IOException {
        Path checkpoint = directory.resolve("checkpoint");
        try (Table table = filled(store("a"), 100)) {
            table.checkpoint(checkpoint);
            Path corrupt = checkpoint.resolve(Table.corrupt(directory, ".sst").getFileName());
            List<Path> others = Directories.list(checkpoint).stream()
                    .filter(file -> !file.equals(corrupt))
                    .toList();
            assertThat(others).anyMatch(StoreDirectory::isImmutable);

            table.verifyCheckpoint(checkpoint, others);

            assertThatThrownBy(() -> table.verifyCheckpoint(checkpoint, List.of(corrupt)))
                    .isInstanceOf(StoreFailedException.class)
                    .hasMessageContaining("is corrupt");
        }
    }

    @Test
    void a_database_that_has_lost_a_file_is_not_created_again() throws IOException {
        filled(store("a"), 5).close();
        Files.delete(directory.resolve("a/db-0/CURRENT"));
        assertThatThrownBy(new Table(store("a"))::start).hasMessageContaining("is corrupt");
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "creating a symbolic link needs a privilege")
    void a_recovery_or_import_in_the_same_process_is_refused_and_leaves_the_store_locked() throws IOException {
        try (Table table = filled(store("a"), 5)) {
            Path link = Files.createSymbolicLink(directory.resolve("link"), directory.resolve("a"));
            assertThatThrownBy(() -> RocksRecovery.ranges(link)).hasMessageContaining("is in use");
            assertThatThrownBy(new Table(store("b").importFrom(link))::start).hasMessageContaining("it is open");
            assertThat(LockProbe.isLocked(directory.resolve("a/db-0/LOCK"))).isTrue();
            assertThat(Table.summary(table.state())).startsWith("5:");
        }
    }

    @Test
    void a_store_that_a_recovery_reads_cannot_be_opened_in_the_same_process() throws IOException {
        filled(store("a"), 5).close();
        try (var recovery = RocksRecovery.ranges(directory.resolve("a"))) {
            assertThat(recovery).isNotNull();
            assertThatThrownBy(new Table(store("a"))::start).hasMessageContaining("is in use");
            assertThatThrownBy(() -> RocksRecovery.ranges(directory.resolve("a")))
                    .hasMessageContaining("is in use");
            assertThat(LockProbe.isLocked(directory.resolve("a/db-0/LOCK"))).isTrue();
        }
    }

    @Test
    void a_store_that_is_in_use_or_has_unsafe_options_is_refused() throws IOException {
        try (Table table = filled(store("a"), 5)) {
            assertThatThrownBy(new Table(store("a/../a"))::start).hasMessageContaining("is in use");
            assertThat(Table.summary(table.state())).startsWith("5:");
        }
        RocksStore fifo =
                store("b").withFamilyOptions((family, options) -> options.setCompactionStyle(CompactionStyle.FIFO));
        assertThatThrownBy(new Table(fifo)::start).hasMessageContaining("does not support FIFO");
    }

    @Test
    void a_merge_operator_that_does_not_exist_counts_as_none_and_cannot_replace_a_recorded_one() throws IOException {
        RocksStore store = store("a").withFamilyOptions((family, options) -> options.setMergeOperatorName("uint46add"));
        try (Table table = filled(store, 5)) {
            assertThat(Table.summary(table.state())).startsWith("5:");
            table.run(transaction -> assertThatThrownBy(() -> transaction.merge("default", bytes("k"), bytes("c")))
                    .hasMessageContaining("no merge operator"));
        }
        try (Table corrected =
                new Table(store.withFamilyOptions((family, options) -> options.setMergeOperatorName("uint64add")))) {
            corrected.start();
        }
        assertThatThrownBy(new Table(store)::start).hasMessageContaining("uses the merge operator UInt64AddOperator");
    }

    @Test
    void a_store_with_a_row_cache_starts_and_installs_a_snapshot() throws IOException {
        RocksDB.loadLibrary();
        try (LRUCache cache = new LRUCache(1 << 20);
                Table table = filled(store("a").withOptions(options -> options.setRowCache(cache)), 5)) {
            table.installAt(7, new ByteArrayInputStream(snapshot(table))); // This deletes a range of keys.
            assertThat(Table.summary(table.state())).startsWith("5:");
        }
    }

    @Test
    void a_release_that_added_a_merge_operator_can_be_rolled_back_but_its_operator_cannot_be_replaced()
            throws IOException {
        RocksStore later = store("a")
                .withFamilyOptions((family, options) -> options.setMergeOperator(new StringAppendOperator(';')));
        filled(store("a"), 1).close();
        try (Table table = new Table(later)) {
            table.start();
            table.write(transaction -> transaction.put(bytes("k"), bytes("a")));
            table.requestFlush().join();
            table.write(transaction -> transaction.merge("default", bytes("k"), bytes("b")));
        }
        try (Table earlier = new Table(store("a"));
                Table other = filled(
                        store("b").withFamilyOptions((family, options) -> options.setMergeOperatorName("stringappend")),
                        1)) {
            earlier.start();
            assertThat(Table.text(earlier.state(), "k")).isEqualTo("a;b");
            earlier.run(transaction -> assertThatThrownBy(() -> transaction.merge("default", bytes("k"), bytes("c")))
                    .hasMessageContaining("no merge operator"));

            byte[] snapshot = snapshot(earlier);
            assertThatThrownBy(() -> other.install(7, List.of(), new ByteArrayInputStream(snapshot)))
                    .isInstanceOf(StoreFailedException.class)
                    .hasMessageContainingAll("delimiter \";\"", "delimiter \",\"");
        }
    }

    /** JNI encodes a NUL and a surrogate pair in a string differently from UTF-8, and passes a char as one byte. */
    @ParameterizedTest
    @Tag("slow")
    @ValueSource(ints = {0, 1, 2, 3, 4})
    void a_delimiter_that_is_not_utf8_survives_a_rollback(int choice) throws IOException {
        RocksDB.loadLibrary();
        try (StringAppendOperator operator = switch (choice) {
            case 0 -> new StringAppendOperator("\0");
            case 1 -> new StringAppendOperator(Character.toString(0x1F600));
            case 2 -> new StringAppendOperator("§\0;");
            case 3 -> new StringAppendOperator((char) 0xFF);
            default -> new StringAppendOperator((char) 0);
        }) {
            RocksStore withoutOperator = store("a").withFamilies("lists");
            RocksStore later = withoutOperator.withFamilyOptions((family, options) -> {
                if (family.equals("lists")) {
                    options.setMergeOperator(operator);
                }
            });
            byte[] merged;
            try (Table table = filled(later, 1)) {
                table.write(transaction -> transaction.put("lists", bytes("k"), bytes("a")));
                table.requestFlush().join();
                table.write(transaction -> transaction.merge("lists", bytes("k"), bytes("b")));
                merged = table.state().get("lists", bytes("k"));
            }
            try (Table withoutFamily = new Table(store("a"))) {
                withoutFamily.start();
            }
            for (RocksStore release : List.of(later, withoutOperator, later)) {
                try (Table table = new Table(release)) {
                    table.start();
                    assertThat(table.state().get("lists", bytes("k")))
                            .isNotNull()
                            .isEqualTo(merged);
                }
            }
        }
    }

    @Test
    void a_recorded_delimiter_that_java_cannot_set_is_refused_and_not_rewritten() throws IOException {
        filled(
                        store("a").withFamilies("lists").withFamilyOptions((family, options) -> {
                            if (family.equals("lists")) {
                                options.setMergeOperator(new StringAppendOperator("<>"));
                            }
                        }),
                        1)
                .close();
        Path database = directory.resolve("a/db-0");
        Path file = Objects.requireNonNull(StoredOptions.of(database).file());
        Files.writeString(file, Files.readString(file, ISO_8859_1).replace("<>", "ÿþ"), ISO_8859_1);

        for (RocksStore release : List.of(store("a"), store("a").withFamilies("lists"))) {
            try (Table table = new Table(release)) {
                assertThatThrownBy(table::start).hasMessageContainingAll("\"lists\"", "Java API cannot create");
            }
        }
        assertThat(StoredOptions.of(database).file()).isEqualTo(file);
    }

    @Test
    void a_family_whose_comparator_has_a_name_that_is_not_utf8_can_be_rolled_back() throws IOException {
        RocksDB.loadLibrary();
        try (AbstractComparator numeric =
                TextComparator.of("Å=\0" + Character.toString(0x1F600), TextComparator.NUMERIC)) {
            RocksStore later = store("a").withFamilies("numbers").withFamilyOptions((family, options) -> {
                if (family.equals("numbers")) {
                    options.setComparator(numeric);
                }
            });
            filled(later, 1).close();
            for (RocksStore release : List.of(store("a"), later)) {
                try (Table table = new Table(release)) {
                    assertThat(table.start()).isEqualTo(1);
                }
            }
        }
    }

    /** In the order of their bytes, the files of this family overlap and are out of order. */
    @Test
    void an_undeclared_family_keeps_its_rows_without_its_comparator() throws Exception {
        List<String> keys = List.of("2", "9", "10", "30", "100", "1000");
        try (AbstractComparator numeric = TextComparator.of("by=number", TextComparator.NUMERIC)) {
            RocksStore later = store("a").withFamilies("numbers").withFamilyOptions((family, options) -> {
                if (family.equals("numbers")) {
                    options.setComparator(numeric).setNumLevels(9);
                }
            });
            Path path = new StoreDirectory(later.directory()).current();
            try (Database database = Database.open(later, path, Database.Mode.CREATE)) {
                for (int i = 0; i < keys.size(); i++) {
                    database.db().put(database.family("numbers"), bytes(keys.get(i)), bytes("v"));
                    if (i % 2 == 1) {
                        database.db().compactRange(database.family("numbers"));
                    }
                }
                assertThat(database.db().getProperty(database.family("numbers"), "rocksdb.num-files-at-level8"))
                        .isEqualTo("3");
            }
            try (Table earlier = filled(store("a"), 5)) {
                earlier.install(7, List.of(), new ByteArrayInputStream(snapshot(earlier)));
            }
            try (Table table = new Table(later)) {
                table.start();
                assertThat(table.state().scan("numbers", KeyRange.all()).map(KeyValue::key))
                        .containsExactlyElementsOf(
                                keys.stream().map(Table::bytes).toList());
            }
        }
    }

    @Test
    void the_groups_of_a_host_share_one_trial_even_if_each_has_its_own_function() throws IOException {
        AtomicInteger calls = new AtomicInteger();
        StoreFactory<Table> groups = store("host")
                .perGroup((group, store) -> new Table(store.withFamilyOptions((family, options) -> {
                    calls.incrementAndGet();
                    options.setMergeOperator(new StringAppendOperator('|'));
                })));
        for (int number = 1; number <= 3; number++) {
            calls.set(0);
            try (Table table = groups.make("group-" + number, number)) {
                table.start();
            }
            assertThat(Directories.list(directory.resolve("host/store-" + number)))
                    .hasSize(1);
        }
        assertThat(calls).hasValue(1);
    }

    @Test
    void digests_ignore_the_layout_of_the_files_and_find_one_different_row() throws IOException {
        try (Table one = filled(store("a"), 1_000);
                Table other = filled(store("b").withFamilies("unused"), 500)) {
            other.write(transaction -> Table.fill(transaction, 400, 600, 0));
            Predicate<Table.At> agree = at -> one.digest(at).equals(other.digest(at));
            List<Table.At> slots = LongStream.range(1, 100)
                    .mapToObj(slot -> new Table.At(slot, Instant.EPOCH))
                    .toList();
            assertThat(slots).allMatch(agree);

            other.write(transaction -> Table.fill(transaction, 777, 1, 1));
            assertThat(slots).anyMatch(agree.negate());
        }
    }

    @Test
    void an_idle_store_is_flushed_when_another_needs_the_memory() throws IOException {
        RocksMemory memory = RocksMemory.of(24 << 20);
        try (Table idle = filled(store("a").withMemory(memory), 0);
                Table busy = filled(store("b").withMemory(memory), 0)) {
            idle.write(transaction -> Table.fill(transaction, 0, 1_500, 0));
            assertThat(idle.durableSlot()).isEqualTo(1);
            assertThat(memory.usedBytes()).isGreaterThan(5 << 20);

            busy.write(transaction -> Table.fill(transaction, 0, 600, 0));

            Cluster.await(() -> idle.durableSlot() == 2);
        }
        assertThat(memory.usedBytes()).isZero();
    }

    /**
     * The imported database keeps its write-ahead log in a separate directory. An import is refused if it could lose
     * data, for example because a merge operator or a column family is not configured.
     */
    @Test
    void an_import_loses_no_data() throws Exception {
        RocksDB.loadLibrary();
        Path source = directory.resolve("old");
        RocksStore plain = store("new").importFrom(source);
        assertThatThrownBy(new Table(plain)::start).hasMessageContaining("no file CURRENT");
        String walName = OS.WINDOWS.isCurrentOs() ? "wal 1" : "wal: 1"; // Windows forbids ":" in names.
        try (Options options = new Options()
                        .setCreateIfMissing(true)
                        .setMergeOperatorName("stringappend")
                        .setWalDir(directory.resolve(walName).toString());
                RocksDB old = RocksDB.open(options, source.toString())) {
            old.createColumnFamily(new ColumnFamilyDescriptor(bytes("extra"))).close();
            old.merge(bytes("k"), bytes("a"));
            old.merge(bytes("k"), bytes("b"));
            assertThatThrownBy(new Table(plain)::start).hasMessageContaining("Close it first");
        }
        List<Path> before = Directories.files(source);
        RocksStore merging = plain.withFamilyOptions((family, options) -> options.setMergeOperatorName("stringappend"));
        assertThatThrownBy(new Table(store("old"))::start).hasMessageContaining("importFrom");
        assertThatThrownBy(new Table(plain.withFamilies("extra"))::start).hasMessageContaining("merge operator");
        assertThatThrownBy(new Table(merging)::start).hasMessageContaining("[default, extra]");

        try (Table table = new Table(merging.withFamilies("extra"))) {
            assertThat(table.start()).isEqualTo(DurableStateMachine.EXISTING_DATA);
            assertThat(Table.text(table.state(), "k")).isEqualTo("a,b");
            table.endSlot();
        }
        assertThat(Directories.files(source)).isEqualTo(before);
        Directories.delete(source);
        assertThatThrownBy(new Table(merging.importFrom(directory.resolve("other")))::start)
                .hasMessageContaining("already has a database");
        try (Table table = new Table(merging)) {
            assertThat(table.start()).isEqualTo(1);
        }
    }

    @Test
    void the_store_of_another_member_can_be_imported_only_into_a_new_store() throws IOException {
        filled(store("survivor"), 5).close();
        filled(store("used"), 1).close();
        assertThatThrownBy(new Table(store("used").importFrom(directory.resolve("survivor")))::start)
                .hasMessageContaining("already has a database");
        try (Table table = new Table(store("new").importFrom(directory.resolve("survivor")))) {
            assertThat(table.start()).isEqualTo(DurableStateMachine.EXISTING_DATA);
            assertThat(Table.summary(table.state())).startsWith("5:");
        }
    }

    @Test
    void a_checkpoint_that_cannot_be_created_leaves_the_store_usable() throws IOException {
        try (Table table = filled(store("a"), 5)) {
            assertThatThrownBy(() -> table.checkpoint(directory)).isInstanceOf(IOException.class);
            table.write(transaction -> Table.fill(transaction, 5, 1, 0));
            assertThat(Table.summary(table.state())).startsWith("6:");
        }
    }
}
