package dev.multipaxos.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.LockProbe;
import dev.multipaxos.util.Directories;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.CompactionStyle;
import org.rocksdb.RocksDBException;

/** Deletes, moves and replaces the files of a store. */
@Timeout(120)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "open files cannot be deleted or moved")
class LostStoreFilesTest {
    @TempDir
    private Path directory;

    private int rows;

    private RocksStore store() {
        return RocksStore.at(directory.resolve("store"));
    }

    private Path database() {
        return directory.resolve("store/db-0");
    }

    private Table filled(RocksStore store, int flushes) throws IOException {
        Table table = new Table(store);
        table.start();
        for (int i = 0; i < flushes; i++) {
            addRow(table);
            table.requestFlush().join();
        }
        return table;
    }

    private void addRow(Table table) {
        table.write(transaction -> Table.fill(transaction, 0, ++rows, 0));
    }

    private void assertStored(RocksStore store) throws IOException {
        try (Table table = filled(store, 0)) {
            assertThat(Table.summary(table.state())).startsWith(rows + ":");
            assertThat(table.checkStoreFiles()).isEmpty();
        }
    }

    private static void delete(Path place, String part) throws IOException {
        for (Path file : Directories.list(place)) {
            if (String.valueOf(file.getFileName()).contains(part)) {
                Files.deleteIfExists(file);
            }
        }
    }

    private static Path copy(Path source, Path target) throws IOException {
        Files.createDirectories(target);
        for (Path file : Directories.list(source)) {
            Files.copy(file, target.resolve(source.relativize(file)), StandardCopyOption.REPLACE_EXISTING);
        }
        return target;
    }

    @ParameterizedTest
    @CsvSource({"LEVEL, true", "LEVEL, false", "UNIVERSAL, true", "UNIVERSAL, false"})
    void deleted_tables_are_written_again_after_a_check_or_at_the_close(CompactionStyle style, boolean checks)
            throws IOException {
        RocksStore store = store().withFamilyOptions((family, options) -> options.setCompactionStyle(style));
        try (Table table = filled(store, 4)) {
            Await.until(
                    "the tables are compacted",
                    () -> "0".equals(table.property("default", "rocksdb.num-files-at-level0"))
                            && "0".equals(table.property("default", "rocksdb.num-running-compactions")));
        }
        try (Table table =
                filled(store.withFamilyOptions((family, options) -> options.setDisableAutoCompactions(true)), 2)) {
            delete(database(), ".sst");
            if (checks) {
                assertThat(table.checkStoreFiles()).contains(".sst", "stop none");
                Await.until("the tables are back", () -> table.checkStoreFiles().isEmpty());
            }
        }
        assertStored(store);
    }

    @ParameterizedTest
    @ValueSource(strings = {".sst", ".blob", "MANIFEST", "OPTIONS"})
    void a_checkpoint_of_lost_files_fails_without_stopping_the_member(String lost) throws IOException {
        RocksStore store = store().withOptions(options -> options.setMaxOpenFiles(100))
                .withFamilyOptions((family, options) -> options.setEnableBlobFiles(true));
        try (Table table = filled(store, 1)) {
            delete(database(), lost);
            assertThatThrownBy(() -> table.checkpoint(directory.resolve("checkpoint")))
                    .isInstanceOf(IOException.class);
            assertThat(table.checkStoreFiles().isEmpty())
                    .as("a restart has its files")
                    .isEqualTo(lost.equals("OPTIONS"));
            addRow(table);
        }
    }

    @Test
    void a_checkpoint_that_has_lost_files_does_not_stop_the_member() throws IOException {
        Path checkpoint = directory.resolve("checkpoint");
        try (Table table = filled(store(), 1)) {
            table.checkpoint(checkpoint);
            delete(checkpoint, ".sst");
            assertThatThrownBy(() -> table.verifyCheckpoint(checkpoint)).isInstanceOf(IOException.class);
        }
    }

    @Test
    void a_flush_waits_until_the_moved_directory_is_back() throws IOException {
        try (Table table = filled(store(), 1)) {
            Path away = Files.move(database(), directory.resolve("away"));
            addRow(table);
            CompletableFuture<?> flush = table.requestFlush();
            assertThatThrownBy(() -> table.checkpoint(directory.resolve("checkpoint")))
                    .isInstanceOf(IOException.class);
            assertThat(table.durableSlot()).isEqualTo(1);

            Files.move(away, database());
            assertThat(table.checkStoreFiles()).isEmpty();
            flush.join();
            assertThat(table.durableSlot()).isEqualTo(2);
        }
        assertStored(store());
    }

    @Test
    void files_that_return_from_another_volume_need_a_restart() throws IOException {
        try (Table table = filled(store(), 1)) {
            copy(copy(database(), directory.resolve("away")), database());
            assertThat(table.checkStoreFiles()).contains("complete copy", "Restart this member");
        }
        assertStored(store());
    }

    @Test
    void a_replaced_lock_file_is_locked_again() throws IOException {
        Path lock = database().resolve("LOCK");
        try (Table table = filled(store(), 1)) {
            Files.delete(lock);
            Files.createFile(lock);
            assertThat(table.checkStoreFiles()).isEmpty();
            assertThat(LockProbe.isLocked(lock)).isTrue();
        }
        assertStored(store());
    }

    @Test
    void a_lost_pointer_is_written_again_as_advised() throws IOException {
        Path current = database().resolve("CURRENT");
        String manifest;
        try (Table table = filled(store(), 1)) {
            manifest = Files.readString(current).strip();
            Files.delete(current);
            assertThat(table.checkStoreFiles()).contains("Write the line " + manifest);
        }
        assertThatThrownBy(new Table(store())::start).hasMessageContaining("Write the line " + manifest);
        Files.writeString(current, manifest + "\n");
        assertStored(store());
    }

    @Test
    void earlier_files_that_are_put_back_do_not_replace_later_ones() throws IOException {
        filled(store(), 1).close();
        Path earlier = copy(database(), directory.resolve("earlier"));
        filled(store(), 1).close();
        copy(earlier, database());
        assertStored(store());
    }

    /** At its close, RocksDB finds that its manifest is too short, and writes a new one that names the live tables. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_store_that_an_earlier_copy_has_replaced_opens_only_if_its_tables_were_written_again(boolean compacts)
            throws IOException, RocksDBException {
        Path earlier = directory.resolve("earlier");
        RocksStore store = store().withFamilyOptions((family, options) -> options.setDisableAutoCompactions(true));
        filled(store, 1).close();
        try (Database open = Database.open(store, database(), Database.Mode.EXISTING)) {
            copy(database(), earlier);
            for (int key = 0; key < 2; key++) {
                open.db().put(open.writeOptions(), new byte[] {0}, new byte[] {(byte) key});
                open.flush();
            }
            Files.move(database(), directory.resolve("away"));
            Files.move(earlier, database());
            if (compacts) {
                try (CompactRangeOptions all = new CompactRangeOptions()) {
                    all.setBottommostLevelCompaction(BottommostLevelCompaction.kForce);
                    open.db().compactRange(open.family("default"), null, null, all);
                }
            }
        }
        if (compacts) {
            try (Database open = Database.open(store, database(), Database.Mode.EXISTING)) {
                assertThat(open.db().get(new byte[] {0})).containsExactly(1);
            }
        } else {
            assertThatThrownBy(() -> filled(store, 0)).hasMessageContaining("is corrupt");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 30, 90})
    void a_manifest_that_a_crash_has_left_incomplete_is_ignored(int percent) throws IOException {
        filled(store(), 2).close();
        filled(store(), 0).close();
        byte[] whole = Files.readAllBytes(database().resolve(CurrentFile.read(database())));
        Files.write(database().resolve("MANIFEST-000099"), Arrays.copyOf(whole, whole.length * percent / 100));
        assertStored(store());
    }

    @Test
    void an_earlier_database_with_a_higher_number_is_moved_out_as_advised() throws IOException {
        filled(store(), 1).close();
        Path earlier = copy(database(), directory.resolve("earlier"));
        try (Table table = filled(store(), 1)) {
            Files.move(earlier, database().resolveSibling("db-3"));
            assertThat(table.checkStoreFiles()).contains("higher number");
        }
        try (Table table = new Table(store())) {
            assertThatThrownBy(table::start).hasMessageContaining("db-3 out of the store");
        }
        Files.move(database().resolveSibling("db-3"), earlier);
        assertStored(store());
    }

    @Test
    void a_snapshot_does_not_take_the_name_of_the_deleted_database_that_it_replaces() throws IOException {
        try (Table table = filled(store(), 1)) {
            ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
            table.snapshot().writeTo(snapshot);
            table.installAt(2, new ByteArrayInputStream(snapshot.toByteArray()));
            Directories.delete(database().resolveSibling("db-1"));
            table.installAt(3, new ByteArrayInputStream(snapshot.toByteArray()));
        }
        assertStored(store());
    }

    @Test
    void new_manifests_and_compactions_are_no_loss() throws IOException {
        try (Table table = filled(store().withOptions(options -> options.setMaxManifestFileSize(1)), 0)) {
            for (int i = 0; i < 40; i++) {
                addRow(table);
                for (CompletableFuture<?> flush = table.requestFlush(); !flush.isDone(); ) {
                    assertThat(table.checkStoreFiles()).isEmpty();
                }
            }
        }
    }

    @Test
    void a_host_reports_the_loss_of_the_file_that_marks_its_stores() throws IOException {
        GroupStores<String> stores = new GroupStores<>(directory, (group, place) -> group);
        stores.attach(7);
        Files.delete(directory.resolve("owner-7"));
        assertThat(stores.checkStoreFiles()).contains("owner-7", "create it again");
        Files.createFile(directory.resolve("owner-7"));
        assertThat(stores.checkStoreFiles()).isEmpty();
    }
}
