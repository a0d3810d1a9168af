package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.Table.bytes;
import static dev.multipaxos.rocksdb.Table.row;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.ranges.RangeStore;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDBException;

/** Deleted rows neither keep their space nor slow the digest. */
@Tag("slow")
class AgingStoreTest {
    private static final int ROWS = 1_000; // 4 MiB
    private static final int TOMBSTONES = 30_000;
    private static final Table.At AT = new Table.At(7, Instant.EPOCH);

    @TempDir
    Path directory;

    private RocksStore store() {
        return RocksStore.at(directory);
    }

    private RocksStore withoutCompaction() {
        return store().withFamilyOptions((family, options) -> options.setDisableAutoCompactions(true));
    }

    private static Table started(RocksStore store) throws IOException {
        Table table = new Table(store);
        table.start();
        return table;
    }

    /** RocksDB may delete a file at any time, so this method uses calls that tolerate a missing file. */
    private long tableBytes() {
        return Arrays.stream(requireNonNull(directory.resolve("db-0").toFile().listFiles()))
                .filter(file -> StoreDirectory.isImmutable(file.toPath()))
                .mapToLong(File::length)
                .sum();
    }

    private static byte[] small(int number) {
        return ByteBuffer.allocate(5).put((byte) 'a').putInt(number).array();
    }

    private static void fillAndDelete(Table table) {
        table.write(transaction -> Table.fill(transaction, 0, ROWS, 0));
        table.requestFlush().join();
        table.write(transaction -> transaction.deleteRange("default", KeyRange.between(row(10), null)));
    }

    @Test
    void a_few_large_rows_among_many_small_ones_free_their_space_without_further_writes() throws IOException {
        try (Table table = started(store())) {
            table.write(transaction -> IntStream.range(0, 20_000).forEach(i -> transaction.put(small(i), small(i))));
            table.requestFlush().join();
            fillAndDelete(table);

            Cluster.await(() -> tableBytes() < 1 << 20);
            assertThat(Table.summary(table.state())).startsWith("10:");
        }
    }

    @Test
    void deleted_rows_free_the_space_of_their_blob_files() throws IOException {
        try (Table table = started(store().withFamilyOptions((family, options) -> options.setEnableBlobFiles(true)))) {
            fillAndDelete(table);
            table.write(transaction -> transaction.deleteRange("default", KeyRange.all()));

            Cluster.await(() -> tableBytes() < 1 << 20);
        }
    }

    @Test
    void deleted_rows_free_their_space_after_a_restart() throws IOException {
        try (Table table = started(withoutCompaction())) {
            fillAndDelete(table);
        }
        assertThat(tableBytes()).isGreaterThan(3 << 20);

        try (Table table = started(store())) {
            Cluster.await(() -> tableBytes() < 1 << 20);
            assertThat(Table.summary(table.state())).startsWith("10:");
        }
    }

    @Test
    void rows_that_a_view_still_reads_free_their_space_once_it_is_closed() throws Exception {
        try (Database database = Database.open(store(), directory.resolve("db-0"), Database.Mode.CREATE)) {
            for (int i = 0; i < ROWS; i++) {
                database.db().put(database.writeOptions(), row(i), Table.value(i));
            }
            try (RocksView view = new RocksView(database, closed -> {})) {
                for (int i = 0; i < ROWS; i++) {
                    database.db().delete(database.writeOptions(), row(i));
                }
                // The rows and their tombstones reach the bottom level, which RocksDB does not compact again.
                database.db().compactRange();
                database.reclaimer().run();
                assertThat(Table.summary(view)).startsWith(ROWS + ":");
            }
            Cluster.await(() -> tableBytes() == 0);
        }
    }

    @Test
    void a_compaction_flushes_the_applied_slot_together_with_the_rows() throws IOException, RocksDBException {
        try (Database database = Database.open(store(), directory.resolve("db-0"), Database.Mode.CREATE)) {
            database.db().put(database.writeOptions(), row(1), row(1));
            database.db().put(database.libraryFamily(), database.writeOptions(), row(1), row(1));

            database.reclaimer().reclaim("default", KeyRange.all());
            database.reclaimer().run();

            assertThat(database.db().getAggregatedLongProperty("rocksdb.num-entries-active-mem-table"))
                    .isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_range_store_frees_the_space_of_deletions_that_preceded_a_restart(boolean isOneByOne) throws IOException {
        try (RangeStore.Open open = RocksRangeStore.of(withoutCompaction()).open()) {
            open.write(rows(0, ROWS, true));
            open.flush().join();
            if (isOneByOne) {
                open.write(rows(10, ROWS, false));
            } else {
                open.delete(Bytes.wrap(row(10)), Bytes.wrap(row(ROWS)));
            }
        }
        try (RangeStore.Open open = RocksRangeStore.of(store()).open()) {
            Cluster.await(() -> tableBytes() < 1 << 20);
            assertThat(open.scan(Bytes.EMPTY, Bytes.utf8("z"), false, 100)).isEqualTo(rows(0, 10, true));
        }
    }

    private static List<RangeStore.Row> rows(int from, int before, boolean hasValues) {
        return IntStream.range(from, before)
                .mapToObj(i -> new RangeStore.Row(Bytes.wrap(row(i)), hasValues ? Bytes.wrap(Table.value(i)) : null))
                .toList();
    }

    @Test
    void a_scan_of_a_range_store_crosses_many_tombstones_and_has_them_removed() throws IOException {
        List<RangeStore.Row> ends = List.of(
                rows(0, 1, true).get(0), rows(TOMBSTONES, TOMBSTONES + 1, true).get(0));
        try (RangeStore.Open open = RocksRangeStore.of(store()).open()) {
            open.write(rows(1, TOMBSTONES, false));
            open.write(ends);

            assertThat(open.scan(Bytes.wrap(row(1)), Bytes.utf8("z"), false, 9)).containsExactly(ends.get(1));
            assertThat(open.scan(Bytes.EMPTY, Bytes.wrap(row(TOMBSTONES)), true, 9))
                    .containsExactly(ends.get(0));
            Cluster.await(() -> tableBytes() > 0 && tableBytes() < 20_000);
        }
    }

    /** The tombstones hide no data, so only the digest has a reason to remove them. */
    private static OptionalLong digestThenAddTombstones(Table table) {
        table.write(transaction -> transaction.put(bytes("counter"), bytes("1")));
        OptionalLong digest = table.digest(AT);
        assertThat(digest).isPresent();
        table.write(transaction -> IntStream.range(0, TOMBSTONES).forEach(i -> transaction.delete(small(i))));
        return digest;
    }

    @Test
    void a_digest_is_skipped_until_the_tombstones_in_its_way_are_removed() throws IOException {
        try (Table table = started(store())) {
            OptionalLong expected = digestThenAddTombstones(table);

            assertThat(table.digest(AT)).isEmpty();

            Cluster.await(() -> tableBytes() > 0 && "1".equals(table.property("default", "rocksdb.estimate-num-keys")));
            assertThat(table.digest(AT)).isEqualTo(expected);
        }
    }

    @Test
    void tombstones_that_stay_do_not_end_the_comparison_of_the_replicas() throws IOException {
        try (Table table = started(withoutCompaction())) {
            OptionalLong expected = digestThenAddTombstones(table);

            for (int i = 0; i < 6; i++) {
                assertThat(table.digest(AT)).isEmpty();
            }

            assertThat(table.digest(AT)).isEqualTo(expected);
            table.write(transaction -> transaction.put(bytes("counter"), bytes("2")));
            assertThat(table.digest(AT)).isPresent().isNotEqualTo(expected);
        }
    }
}
