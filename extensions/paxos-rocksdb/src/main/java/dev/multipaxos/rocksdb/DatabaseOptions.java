package dev.multipaxos.rocksdb;

import dev.multipaxos.util.OneLineLog;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.Cache;
import org.rocksdb.DBOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.WriteOptions;

/** Creates and owns the native options of one database: defaults, the application's settings, and required values. */
final class DatabaseOptions implements AutoCloseable {
    private static final OneLineLog LOG = OneLineLog.of(DatabaseOptions.class);
    private static final Set<String> WARNED = ConcurrentHashMap.newKeySet(); // options, across all stores

    /** RocksDB's Java API cannot remove a row cache once it is set. */
    private final class WithoutRowCache extends DBOptions {
        @Override
        public DBOptions setRowCache(Cache cache) {
            warnIgnored("setRowCache", "RocksDB could not delete ranges of keys with it");
            return this;
        }
    }

    private final RocksStore store;
    private final RocksMemory.Native memory;
    private final List<AbstractNativeReference> owned = new ArrayList<>();
    private final WriteOptions withoutLog;
    private final ComparatorGuard guard;
    private final Set<String> generalChanges = new HashSet<>();

    DatabaseOptions(RocksStore store) {
        this.store = store;
        this.memory = store.memory().acquire();
        this.withoutLog = own(new WriteOptions().setDisableWAL(true));
        this.guard = new ComparatorGuard(store);
    }

    <T extends AbstractNativeReference> T own(T option) {
        owned.add(option);
        return option;
    }

    WriteOptions withoutLog() {
        return withoutLog;
    }

    ComparatorGuard guard() {
        return guard;
    }

    /** Creates the options of the database. Call this before those of its column families are created. */
    DBOptions general() {
        int cores = Runtime.getRuntime().availableProcessors();
        DBOptions options = own(new WithoutRowCache())
                // All databases share RocksDB's background threads. RocksDB uses a quarter of these threads for
                // flushes. With fewer than four, one long compaction would hold up those of level 0, and stall writes.
                .setMaxBackgroundJobs(Math.max(store.isHosted() ? 8 : 4, cores))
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
        generalChanges.addAll(changes(options, () -> store.customize(options)));
        if (options.allowMmapWrites()) {
            options.setAllowFAllocate(true); // RocksDB would write to pages beyond the end of the file, and crash.
        }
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

    Set<String> generalChanges() {
        return generalChanges;
    }

    Cache cache() {
        return memory.cache();
    }

    /** Runs a function of the application, and returns the options that it has changed. */
    Set<String> changes(Object options, Runnable customization) {
        if (!store.isCustomized()) {
            return Set.of();
        }
        Set<String> before = OptionValues.of(options);
        customization.run();
        Set<String> changes = OptionValues.of(options);
        changes.removeAll(before);
        return changes;
    }

    void refuseIf(boolean isSet, String option, String reason) {
        if (isSet) {
            throw new IllegalArgumentException(store + " does not support " + option + ", because " + reason);
        }
    }

    void warnIgnored(String option, String reason) {
        if (!store.isScratch() && WARNED.add(option)) {
            LOG.warn("{} ignores {}, because {}. Remove that option. This is logged once", store, option, reason);
        }
    }

    @Override
    public void close() {
        owned.forEach(AbstractNativeReference::close);
        guard.close();
        store.memory().release();
    }
}
