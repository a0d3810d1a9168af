package dev.multipaxos.rocksdb;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactionStyle;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.WriteOptions;

/** Creates and owns the native options of one database: defaults, the application's settings, and required values. */
final class DatabaseOptions implements AutoCloseable {
    private static final int BLOOM_BITS_PER_KEY = 10;

    private final RocksStore store;
    private final RocksMemory.Native memory;
    private final List<AbstractNativeReference> owned = new ArrayList<>();
    private final WriteOptions withoutLog;

    DatabaseOptions(RocksStore store) {
        this.store = store;
        this.memory = store.memory().acquire();
        this.withoutLog = own(new WriteOptions().setDisableWAL(true));
    }

    private <T extends AbstractNativeReference> T own(T option) {
        owned.add(option);
        return option;
    }

    WriteOptions withoutLog() {
        return withoutLog;
    }

    DBOptions general() {
        int cores = Runtime.getRuntime().availableProcessors();
        DBOptions options = own(new DBOptions())
                // All databases share RocksDB's background threads. RocksDB uses a quarter of these threads for
                // flushes.
                .setMaxBackgroundJobs(Math.max(store.isHosted() ? 8 : 2, cores))
                // Sync files in small steps, because one large fsync would delay the fsyncs of the node's journal.
                .setBytesPerSync(1 << 20)
                .setAllowFAllocate(false)
                .setKeepLogFileNum(3)
                .setMaxLogFileSize(8 << 20)
                .setMaxManifestFileSize(16 << 20);
        if (store.isHosted()) {
            options.setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                    .setStatsDumpPeriodSec(0)
                    .setStatsPersistPeriodSec(0)
                    .setMaxFileOpeningThreads(1)
                    .setTableCacheNumshardbits(1);
        }
        store.customize(options);
        refuseIf(
                !options.walDir().isEmpty() || !options.dbPaths().isEmpty(),
                "setWalDir and setDbPaths",
                "a checkpoint must contain all files");
        refuseIf(options.unorderedWrite(), "setUnorderedWrite", "a view must not change");
        refuseIf(
                !options.paranoidChecks() || options.bestEffortsRecovery(),
                "setParanoidChecks(false) and setBestEffortsRecovery",
                "they hide lost data");
        return options.setAtomicFlush(true)
                .setErrorIfExists(false)
                .setCreateMissingColumnFamilies(true)
                .setWriteBufferManager(memory.writeBuffers());
    }

    ColumnFamilyOptions family(String name) {
        ColumnFamilyOptions options = own(withStableBottomLevel())
                .setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setTableFormatConfig(new BlockBasedTableConfig()
                        .setBlockCache(memory.cache())
                        .setFilterPolicy(own(new BloomFilter(BLOOM_BITS_PER_KEY)))
                        .setCacheIndexAndFilterBlocks(true)
                        .setCacheIndexAndFilterBlocksWithHighPriority(true)
                        .setPinL0FilterAndIndexBlocksInCache(true));
        if (store.isHosted()) {
            options.setArenaBlockSize(RocksMemory.SMALL_ARENA_BYTES);
        }
        if (!name.equals(Database.LIBRARY_FAMILY)) {
            store.customize(name, options);
        }
        refuseIf(
                options.compactionStyle() == CompactionStyle.FIFO
                        || options.compactionFilter() != null
                        || options.compactionFilterFactory() != null,
                "FIFO compaction and compaction filters",
                "each member would drop data at a different time. Delete expired data in onTimer instead");
        refuseIf(!options.cfPaths().isEmpty(), "setCfPaths", "a checkpoint must contain all files");
        refuseIf(options.inplaceUpdateSupport(), "setInplaceUpdateSupport", "a view must not change");
        if (options.tableFormatConfig() instanceof BlockBasedTableConfig table) {
            options.setTableFormatConfig(table.setBlockCache(memory.cache()));
        }
        return options;
    }

    /**
     * Returns options that keep RocksDB from rewriting the files in its bottom level. By default, whenever a RocksDB
     * snapshot is released, RocksDB rewrites the bottom-level files whose keys still have sequence numbers. Every query
     * reads from a RocksDB snapshot and then releases it, so the first query would rewrite an imported database on
     * every member. The members would then have no file in common, so a transfer of the state between members could not
     * skip any file.
     */
    private static ColumnFamilyOptions withStableBottomLevel() {
        Properties option = new Properties(); // The Java API has no setter for this option.
        option.setProperty(
                "bottommost_file_compaction_delay",
                String.valueOf(Duration.ofDays(3_650).toSeconds()));
        return Objects.requireNonNull(
                ColumnFamilyOptions.getColumnFamilyOptionsFromProps(option),
                "this version of rocksdbjni is too old; see docs/guide/dependencies.md");
    }

    private void refuseIf(boolean isSet, String option, String reason) {
        if (isSet) {
            throw new IllegalArgumentException(store + " does not support " + option + ", because " + reason);
        }
    }

    @Override
    public void close() {
        owned.forEach(AbstractNativeReference::close);
        store.memory().release();
    }
}
