package dev.multipaxos.rocksdb;

import dev.multipaxos.StoreFailedException;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractComparator;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.BuiltinComparator;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactionStyle;
import org.rocksdb.CompressionType;
import org.rocksdb.Filter;
import org.rocksdb.IndexType;
import org.rocksdb.MergeOperator;
import org.rocksdb.NativeComparatorWrapper;
import org.rocksdb.SkipListMemTableConfig;

/**
 * Creates the options of a database's column families, from the library's defaults, the application's function and the
 * stored OPTIONS file. The {@link DatabaseOptions} own the native objects.
 */
final class FamilyOptionsFactory {
    private static final int BLOOM_BITS_PER_KEY = 10;

    /** The options of a column family, and whether commands may merge into it. */
    record Family(ColumnFamilyOptions options, KeyOrder order, boolean isMergeable) {}

    private final RocksStore store;
    private final DatabaseOptions database;
    private final StoredOptions stored;
    private final Filter defaultFilter;

    FamilyOptionsFactory(RocksStore store, DatabaseOptions database, StoredOptions stored) {
        this.store = store;
        this.database = database;
        this.stored = stored;
        this.defaultFilter = database.own(new BloomFilter(BLOOM_BITS_PER_KEY));
    }

    /**
     * Creates the options of a column family, and checks that they work and fit the stored data.
     *
     * @throws IllegalArgumentException if an option is not supported
     * @throws StoreFailedException if the data was written with another merge operator
     */
    Family create(String name) throws IOException {
        FamilyOptions options = defaults();
        if (name.equals(Database.LIBRARY_FAMILY)) {
            return new Family(options, KeyOrder.BYTEWISE, false);
        }
        StoredOptions.Family recorded = stored.family(name);
        if (recorded != null && !store.families().contains(name)) {
            return undeclared(name, options, recorded);
        }
        Set<String> changes = database.changes(options, () -> store.customize(name, options));
        refuseUnsafe(options);
        boolean isMergeable = options.hasMergeOperator();
        if (!store.isScratch() && checkOnScratch(name, options, changes) == null && isMergeable) {
            isMergeable = false;
            database.warnIgnored(
                    "the name of the merge operator in " + options.rememberedSettings(),
                    "RocksDB has no such operator");
        }
        AbstractComparator custom = options.customComparator();
        if (custom == null) {
            KeyOrder order = options.isReverseBytewise() ? KeyOrder.REVERSE_BYTEWISE : KeyOrder.BYTEWISE;
            return new Family(withTableFormat(options, true), order, isMergeable);
        }
        if (store.isScratch()) {
            // The keys of a trial are invented, so the application's comparator must not see them.
            options.setComparator(database.guard().standIn(options.comparatorName()));
        } else if (!(custom instanceof NativeComparatorWrapper)) {
            options.setComparator(database.guard().wrap(name, custom));
        }
        disableShortcuts(options);
        return new Family(withTableFormat(options, false), KeyOrder.CUSTOM, isMergeable);
    }

    private FamilyOptions defaults() {
        FamilyOptions options;
        try (ColumnFamilyOptions base = withStableBottomLevel()) {
            options = database.own(new FamilyOptions(base));
        }
        options.setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setTableFormatConfig(new BlockBasedTableConfig()
                        .setBlockCache(database.cache())
                        .setFilterPolicy(defaultFilter)
                        .setCacheIndexAndFilterBlocks(true)
                        .setCacheIndexAndFilterBlocksWithHighPriority(true)
                        .setPinL0FilterAndIndexBlocksInCache(true));
        if (store.isHosted()) {
            options.setArenaBlockSize(RocksMemory.SMALL_ARENA_BYTES);
        }
        return options;
    }

    private void refuseUnsafe(FamilyOptions options) {
        database.refuseIf(
                options.compactionStyle() == CompactionStyle.FIFO
                        || options.compactionFilter() != null
                        || options.compactionFilterFactory() != null,
                "FIFO compaction and compaction filters",
                "each member would drop data at a different time. Delete expired data in onTimer instead");
        database.refuseIf(!options.cfPaths().isEmpty(), "setCfPaths", "a checkpoint must contain all files");
        database.refuseIf(options.inplaceUpdateSupport(), "setInplaceUpdateSupport", "a view must not change");
    }

    /** {@return the merge operator that RocksDB uses with these options; null if there is none} */
    private @Nullable MergeOperatorId checkOnScratch(String name, FamilyOptions options, Set<String> changes)
            throws IOException {
        MergeOperatorId recorded = stored.mergeOperator(name);
        if (recorded != null && !options.hasMergeOperator()) {
            // A later release of the application may have added the operator, and then have been rolled back.
            setMergeOperator(name, options, recorded);
        }
        Set<String> all = new TreeSet<>(database.generalChanges());
        all.addAll(changes);
        all.addAll(options.rememberedSettings());
        MergeOperatorId effective = OptionsTrial.check(store, name, options, all);
        if (recorded != null && (effective == null || !recorded.admits(effective))) {
            throw new StoreFailedException(
                    stored.file() + " records that the column family \"" + name + "\" uses the merge operator "
                            + recorded + ", but withFamilyOptions sets " + Objects.toString(effective, "none")
                            + ". That would change the stored values. Set the recorded operator on all members;"
                            + " to use another one, copy the rows to a new column family",
                    null);
        }
        return effective;
    }

    /**
     * Completes the options of a family that only another release of the application uses. The files of such a family
     * are kept as they are, so its comparator needs only the right name.
     */
    private Family undeclared(String name, FamilyOptions options, StoredOptions.Family recorded) {
        options.setNumLevels(recorded.levels()).setDisableAutoCompactions(true);
        setMergeOperator(name, options, recorded.mergeOperator());
        KeyOrder order = switch (recorded.comparator()) {
            case "leveldb.BytewiseComparator" -> KeyOrder.BYTEWISE;
            case "rocksdb.ReverseBytewiseComparator" -> KeyOrder.REVERSE_BYTEWISE;
            default -> KeyOrder.UNKNOWN;
        };
        if (order == KeyOrder.REVERSE_BYTEWISE) {
            options.setComparator(BuiltinComparator.REVERSE_BYTEWISE_COMPARATOR);
        } else if (order == KeyOrder.UNKNOWN) {
            options.setComparator(database.guard().standIn(recorded.comparator()))
                    .setForceConsistencyChecks(false);
        }
        return new Family(options, order, false);
    }

    private void setMergeOperator(String name, FamilyOptions options, @Nullable MergeOperatorId recorded) {
        if (recorded != null && !recorded.hasSettableDelimiter()) {
            // Opening the database with any other delimiter would overwrite the record.
            throw new StoreFailedException(
                    stored.file() + " records that the column family \"" + name + "\" uses the merge operator "
                            + recorded + ", which RocksDB's Java API cannot create. Copy the rows to a new database"
                            + " with the program that wrote them, and import that database",
                    null);
        }
        MergeOperator created = recorded == null ? null : recorded.setIn(options);
        if (created != null) {
            database.own(created);
        }
    }

    /**
     * Applies the table format, with the shared cache. Filters and hash indexes find a key by its bytes, so they would
     * miss a key that a custom comparator treats as equal, but only on the members that have already flushed it.
     */
    private ColumnFamilyOptions withTableFormat(ColumnFamilyOptions options, boolean mayHashKeys) {
        if (options.tableFormatConfig() instanceof BlockBasedTableConfig table) {
            synchronized (table) { // The application may use one object for several families and groups.
                Filter filter = table.filterPolicy();
                IndexType index = table.indexType();
                if (!mayHashKeys) {
                    table.setFilterPolicy(null)
                            .setIndexType(index == IndexType.kHashSearch ? IndexType.kBinarySearch : index);
                }
                options.setTableFormatConfig(table.setBlockCache(database.cache()));
                table.setFilterPolicy(filter).setIndexType(index);
            }
        }
        return options;
    }

    /** Turns off the optimizations that are wrong for some custom comparators, and names those that were requested. */
    private void disableShortcuts(FamilyOptions options) {
        BlockBasedTableConfig table =
                options.tableFormatConfig() instanceof BlockBasedTableConfig set ? set : new BlockBasedTableConfig();
        warnIf(table.filterPolicy() != null && !defaultFilter.equals(table.filterPolicy()), "setFilterPolicy");
        warnIf(table.indexType() == IndexType.kHashSearch, "setIndexType(kHashSearch)");
        warnIf(options.memtablePrefixBloomSizeRatio() > 0, "setMemtablePrefixBloomSizeRatio");
        boolean hasHashTable = options.memTableFactoryName().startsWith("Hash");
        warnIf(hasHashTable, "setMemTableConfig");
        if (hasHashTable) {
            options.setMemTableConfig(new SkipListMemTableConfig());
        }
        // RocksDB reports a blob as corrupt if it is read with another spelling of its key.
        warnIf(options.enableBlobFiles(), "setEnableBlobFiles");
        // With this option, a query would write range tombstones even if one of its comparisons had failed.
        warnIf(options.minTombstonesForRangeConversion() > 0, "setMinTombstonesForRangeConversion");
        options.setMemtablePrefixBloomSizeRatio(0).setEnableBlobFiles(false).setMinTombstonesForRangeConversion(0);
    }

    private void warnIf(boolean isSet, String option) {
        if (isSet) {
            database.warnIgnored(
                    option + " in column families with a custom comparator", "it could make rows unreadable");
        }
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
}
