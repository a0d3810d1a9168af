package dev.multipaxos.rocksdb;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.util.OneLineLog;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDBException;

/**
 * Writes lost table files again, by a compaction that reads them through RocksDB's open handles. After a failed
 * compaction, RocksDB refuses all writes, so none is begun that lacks its input or its space.
 *
 * <p>Thread-safe. A run holds this object's lock, and only {@link #close} waits for it.
 */
final class TableRepair {
    private static final OneLineLog LOG = OneLineLog.of(TableRepair.class);

    private final Database database;
    private final List<ColumnFamilyHandle> families;
    private final boolean keepsTablesOpen;
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private boolean isClosed; // guarded by this

    TableRepair(Database database, List<ColumnFamilyHandle> families, boolean keepsTablesOpen) {
        this.database = database;
        this.families = families;
        this.keepsTablesOpen = keepsTablesOpen;
    }

    /** Starts a run in the background. The next check of the files finds what that run leaves. */
    void schedule() {
        if (!isScheduled.getAndSet(true)) {
            SpaceReclaimer.COMPACTIONS.execute(() -> {
                try {
                    run();
                } finally {
                    isScheduled.set(false);
                }
            });
        }
    }

    private synchronized void run() {
        if (isClosed || !keepsTablesOpen) {
            return;
        }
        try {
            Set<String> missing = Set.copyOf(database.files().missingData());
            // RocksDB opens a blob file only when it needs it.
            if (missing.isEmpty() || missing.stream().map(Path::of).anyMatch(StoreDirectory::isBlob)) {
                return;
            }
            for (LiveFileMetaData table : database.db().getLiveFilesMetaData()) {
                if (missing.contains(LiveFiles.name(table.fileName()))
                        && database.path().toFile().getUsableSpace() > 2 * table.size()
                        && database.files().hasManifest()) {
                    database.checkHealthy();
                    rewrite(table);
                }
            }
        } catch (StoreFailedException e) {
            LOG.warn("the lost files of {} were not written again: {}", database.path(), e.getMessage());
        }
    }

    private void rewrite(LiveFileMetaData table) {
        // This value selects the compression of the column family.
        try (CompactionOptions options =
                new CompactionOptions().setCompression(CompressionType.DISABLE_COMPRESSION_OPTION)) {
            for (ColumnFamilyHandle family : families) {
                if (Arrays.equals(family.getName(), table.columnFamilyName())) {
                    database.db().compactFiles(options, family, List.of(table.fileName()), table.level(), 0, null);
                }
            }
            LOG.warn("{}{} was deleted or moved, so its rows were written again", database.path(), table.fileName());
        } catch (RocksDBException e) { // For example, another compaction is replacing the file.
            LOG.info("{}{} is not written again now: {}", database.path(), table.fileName(), e.getMessage());
        }
    }

    /** Runs a last time, because the open handles may be the last copies. */
    synchronized void close() {
        try {
            if (!isClosed && keepsTablesOpen && !database.files().missingData().isEmpty()) {
                database.checkHealthy();
                // A running compaction keeps its files from the repair, and closing the database would cancel it.
                database.db().pauseBackgroundWork();
                try {
                    run();
                } finally {
                    database.db().continueBackgroundWork();
                }
            }
        } catch (RocksDBException | StoreFailedException e) {
            LOG.warn("{} is closed without a repair: {}", database.path(), e.getMessage());
        } finally {
            isClosed = true;
        }
    }
}
