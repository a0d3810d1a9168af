package dev.multipaxos.rocksdb;

import java.util.List;
import java.util.function.Consumer;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactionStyle;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.DataBlockIndexType;
import org.rocksdb.Env;
import org.rocksdb.HashLinkedListMemTableConfig;
import org.rocksdb.HashSkipListMemTableConfig;
import org.rocksdb.IndexType;
import org.rocksdb.LRUCache;
import org.rocksdb.PlainTableConfig;
import org.rocksdb.RocksMemEnv;
import org.rocksdb.VectorMemTableConfig;

/** A change to RocksDB's options that an application might make, and the setter that a refusal must name. */
record Tuning(String setter, Consumer<DBOptions> general, Consumer<ColumnFamilyOptions> family) {
    /** These work with every comparator and merge operator. */
    static final List<Tuning> HARMLESS = List.of(
            ofFamily("setCompactionStyle", options -> options.setCompactionStyle(CompactionStyle.UNIVERSAL)),
            ofFamily("setCompressionType", options -> options.setCompressionType(CompressionType.ZSTD_COMPRESSION)),
            ofFamily("setEnableBlobFiles", options -> options.setEnableBlobFiles(true)),
            ofFamily("setNumLevels", options -> options.setNumLevels(9)),
            ofFamily("setMaxSuccessiveMerges", options -> options.setMaxSuccessiveMerges(2)),
            ofFamily("optimizeForPointLookup", options -> options.optimizeForPointLookup(1)),
            ofFamily(
                    "setMemtablePrefixBloomSizeRatio",
                    options -> options.useCappedPrefixExtractor(2).setMemtablePrefixBloomSizeRatio(0.001)),
            ofFamily(
                    "setFilterPolicy",
                    options -> options.setTableFormatConfig(
                            new BlockBasedTableConfig().setFilterPolicy(new BloomFilter(12)))),
            ofFamily(
                    "setIndexType",
                    options -> options.useCappedPrefixExtractor(1)
                            .setTableFormatConfig(new BlockBasedTableConfig()
                                    .setIndexType(IndexType.kHashSearch)
                                    .setDataBlockIndexType(DataBlockIndexType.kDataBlockBinaryAndHash))),
            ofDatabase("setAllowMmapReads", options -> options.setAllowMmapReads(true)),
            ofDatabase("setManualWalFlush", options -> options.setManualWalFlush(true)),
            ofDatabase("setMaxOpenFiles", options -> options.setMaxOpenFiles(20)));

    /** These may be refused. */
    static final List<Tuning> RISKY = List.of(
            ofDatabase("setRowCache", options -> options.setRowCache(new LRUCache(1 << 20))),
            ofDatabase("setRecycleLogFileNum", options -> options.setRecycleLogFileNum(2)),
            ofDatabase("setEnablePipelinedWrite", options -> options.setEnablePipelinedWrite(true)),
            ofDatabase("setTwoWriteQueues", options -> options.setTwoWriteQueues(true)),
            ofDatabase("setAllow2pc", options -> options.setAllow2pc(true)),
            ofDatabase("setAllowIngestBehind", options -> options.setAllowIngestBehind(true)),
            ofDatabase("setAllowMmapWrites", options -> options.setAllowMmapWrites(true)),
            ofDatabase("setUseDirectReads", options -> options.setUseDirectReads(true)),
            ofDatabase("setPersistStatsToDisk", options -> options.setPersistStatsToDisk(true)),
            ofDatabase("setEnv", options -> options.setEnv(new RocksMemEnv(Env.getDefault()))),
            ofFamily("setCompressionType", options -> options.setCompressionType(CompressionType.XPRESS_COMPRESSION)),
            ofFamily("setTableFormatConfig", options -> options.setTableFormatConfig(new PlainTableConfig())),
            ofFamily(
                    "setTableFormatConfig",
                    options -> options.useCappedPrefixExtractor(1).setTableFormatConfig(new PlainTableConfig())),
            ofFamily("setMemTableConfig", options -> options.setMemTableConfig(new VectorMemTableConfig())),
            new Tuning(
                    "setMemTableConfig",
                    options -> options.setAllowConcurrentMemtableWrite(false),
                    options -> options.useCappedPrefixExtractor(1).setMemTableConfig(new HashSkipListMemTableConfig())),
            new Tuning(
                    "setMemTableConfig",
                    options -> options.setAllowConcurrentMemtableWrite(false),
                    options ->
                            options.useCappedPrefixExtractor(1).setMemTableConfig(new HashLinkedListMemTableConfig())));

    private static Tuning ofDatabase(String setter, Consumer<DBOptions> change) {
        return new Tuning(setter, change, options -> {});
    }

    private static Tuning ofFamily(String setter, Consumer<ColumnFamilyOptions> change) {
        return new Tuning(setter, options -> {}, change);
    }

    @Override
    public String toString() {
        return setter;
    }
}
