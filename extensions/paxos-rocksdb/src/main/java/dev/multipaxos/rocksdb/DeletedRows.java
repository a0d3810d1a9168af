package dev.multipaxos.rocksdb;

import java.io.File;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.TableProperties;

/**
 * An estimate of the deleted rows in the files of a column family. It is computed from RocksDB's own counters, so
 * it also covers the deletions that preceded a restart or came with a checkpoint.
 *
 * @param bytes the size of the deleted rows, assuming that the largest rows were deleted
 * @param totalBytes the size of all rows
 * @param rangeDeletions the key ranges of the files that hold a range tombstone, which may hide any number of rows
 */
record DeletedRows(long bytes, long totalBytes, List<KeyRange> rangeDeletions) {
    private static final long BYTES_MIN = 1 << 20;

    /** A compaction rewrites at most this many bytes for each byte that it is expected to free. */
    private static final int REWRITES_MAX = 5;

    /** RocksDB splits a compaction into steps of about 1.6 GiB, and frees the input files after each step. */
    private static final long STEP_BYTES = 2L << 30;

    static DeletedRows estimate(Database database, String family) throws RocksDBException {
        RocksDB db = database.db();
        ColumnFamilyHandle handle = database.family(family);
        // Follow the path of a tombstone, so that a concurrent flush cannot hide it.
        long tombstones = db.getLongProperty(handle, "rocksdb.num-deletes-active-mem-table")
                + db.getLongProperty(handle, "rocksdb.num-deletes-imm-mem-tables");
        List<TableProperties> files = new ArrayList<>();
        Set<String> withRanges = new HashSet<>();
        for (Map.Entry<String, TableProperties> file :
                db.getPropertiesOfAllTables(handle).entrySet()) {
            files.add(file.getValue());
            tombstones += file.getValue().getNumDeletions();
            if (file.getValue().getNumRangeDeletions() > 0) {
                withRanges.add(new File(file.getKey()).getName());
            }
        }
        files.sort(Comparator.comparingDouble(DeletedRows::rowBytes).reversed());
        long bytes = 0;
        long totalBytes = 0;
        for (TableProperties file : files) {
            long rows = Math.min(tombstones, file.getNumEntries());
            tombstones -= rows;
            bytes += (long) (rows * rowBytes(file));
            totalBytes += file.getDataSize();
        }
        // Blob files hold the values of the same rows, so the same share of them is assumed to be deleted.
        long blobBytes = db.getLongProperty(handle, "rocksdb.live-blob-file-size");
        bytes += (long) ((double) blobBytes * bytes / Math.max(1, totalBytes));
        totalBytes += blobBytes;
        return new DeletedRows(bytes, totalBytes, withRanges.isEmpty() ? List.of() : keysOf(db, withRanges));
    }

    private static double rowBytes(TableProperties file) {
        return (double) file.getDataSize() / Math.max(1, file.getNumEntries());
    }

    private static List<KeyRange> keysOf(RocksDB db, Set<String> fileNames) {
        return db.getLiveFilesMetaData().stream()
                .filter(file -> fileNames.contains(new File(file.fileName()).getName()))
                .map(file -> KeyRange.between(file.smallestKey(), file.largestKey()))
                .toList();
    }

    boolean isWorthCompacting() {
        return bytes >= Math.max(BYTES_MIN, totalBytes / REWRITES_MAX);
    }

    /** {@return the free disk space that a compaction of the family needs} */
    long workingBytes() {
        return Math.min(totalBytes - bytes, STEP_BYTES);
    }
}
