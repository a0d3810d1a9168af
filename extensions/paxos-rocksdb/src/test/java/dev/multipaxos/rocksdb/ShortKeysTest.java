package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.Table.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.HashLinkedListMemTableConfig;
import org.rocksdb.HashSkipListMemTableConfig;
import org.rocksdb.IndexType;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Reads keys that are shorter than the prefix of a fixed-length prefix extractor. */
class ShortKeysTest {
    private static final List<String> KEYS = IntStream.range(0, 200)
            .mapToObj(i -> String.valueOf(i).repeat(i % 5))
            .distinct()
            .toList();

    @TempDir
    Path directory;

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"hash skip list", "hash linked list", "hash index", "prefix filters"})
    void keys_of_all_lengths_are_found_before_and_after_a_flush(String lookup) throws IOException {
        try (Table table = new Table(store(lookup))) {
            table.start();
            table.write(transaction -> KEYS.forEach(key -> transaction.put(bytes(key), Table.value(0))));
            assertThat(missingKeys(table)).as("before the flush").isEmpty();
            table.requestFlush().join();
            assertThat(missingKeys(table)).as("after the flush").isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"hash index", "prefix filters"})
    void keys_of_all_lengths_are_found_in_existing_files(String lookup) throws IOException, RocksDBException {
        RocksDB.loadLibrary();
        Path existing = directory.resolve("existing");
        try (ColumnFamilyOptions family = configure(new ColumnFamilyOptions(), lookup);
                DBOptions general = new DBOptions().setCreateIfMissing(true);
                Options options = new Options(general, family);
                RocksDB db = RocksDB.open(options, existing.toString());
                FlushOptions flush = new FlushOptions()) {
            for (String key : KEYS) {
                db.put(bytes(key), Table.value(0));
            }
            db.flush(flush);
        }
        try (Table table = new Table(store(lookup).importFrom(existing))) {
            table.start();
            assertThat(missingKeys(table)).isEmpty();
        }
    }

    private RocksStore store(String lookup) {
        return RocksStore.at(directory.resolve("store"))
                .withOptions(options -> options.setAllowConcurrentMemtableWrite(false))
                .withFamilyOptions((family, options) -> configure(options, lookup));
    }

    private static ColumnFamilyOptions configure(ColumnFamilyOptions options, String lookup) {
        options.useFixedLengthPrefixExtractor(8);
        return switch (lookup) {
            case "hash skip list" -> options.setMemTableConfig(new HashSkipListMemTableConfig());
            case "hash linked list" -> options.setMemTableConfig(new HashLinkedListMemTableConfig());
            case "hash index" ->
                options.setTableFormatConfig(new BlockBasedTableConfig().setIndexType(IndexType.kHashSearch));
            default ->
                options.setMemtablePrefixBloomSizeRatio(0.01)
                        .setTableFormatConfig(new BlockBasedTableConfig()
                                .setFilterPolicy(new BloomFilter(10))
                                .setWholeKeyFiltering(false));
        };
    }

    private static List<String> missingKeys(Table table) {
        return KEYS.stream()
                .filter(key -> table.state().get(bytes(key)) == null)
                .toList();
    }
}
