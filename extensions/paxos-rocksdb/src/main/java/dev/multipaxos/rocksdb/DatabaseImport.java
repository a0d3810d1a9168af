package dev.multipaxos.rocksdb;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.DirectoryLock;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WALRecoveryMode;

/**
 * Makes an existing RocksDB database the first database of a store. The import only reads the existing database's files
 * or creates hard links to them.
 */
final class DatabaseImport {
    private static final OneLineLog LOG = OneLineLog.of(DatabaseImport.class);
    private static final String OPEN_ELSEWHERE = "it is open in another program, or in this one. Close it first";
    private static final String WRITE_AHEAD_LOG = "[0-9]+\\.log";

    private final RocksStore store;
    private final Path source;
    private final Path staged;
    private Path logDirectory;

    private DatabaseImport(RocksStore store, Path source, Path staged) {
        this.store = store;
        this.source = source;
        this.staged = staged;
        this.logDirectory = source;
    }

    /**
     * Imports the database that {@link RocksStore#importFrom} specifies, if there is one and it has not been imported
     * yet.
     */
    static void runIfDue(RocksStore store, StoreDirectory directory) throws IOException {
        Path source = store.source();
        Path marker = directory.root().resolve("IMPORTED");
        if (StoreDirectory.isDatabase(directory.root())) {
            throw new IOException(
                    directory.root()
                            + " is a plain RocksDB database, which was not changed. To replicate its data, use RocksStore.at(anotherDirectory).importFrom(thisDirectory)");
        } else if (source == null) {
            return;
        } else if (!directory.databases().isEmpty()) {
            if (!Files.exists(marker)
                    || !Files.readString(marker).equals(source.normalize().toString())) {
                throw new IOException(
                        source + " cannot be imported, because " + store
                                + " already has a database. Remove importFrom, or bootstrap a new cluster in empty directories");
            }
            return;
        }
        Path staged = directory.root().resolve("importing");
        try {
            new DatabaseImport(store, locate(source), staged).stage();
            Directories.sync(OwnerOnly.writeString(marker, source.normalize().toString()));
            Directories.sync(directory.root());
            directory.promote(staged, null);
        } finally {
            Directories.delete(staged);
        }
        LOG.info("{} has imported {}, and no longer needs that directory", store, source);
    }

    private static Path locate(Path source) throws IOException {
        List<Path> ofStore = Files.isDirectory(source) ? new StoreDirectory(source).databases() : List.of();
        Path found = StoreDirectory.isDatabase(source) || ofStore.isEmpty() ? source : ofStore.get(ofStore.size() - 1);
        if (!StoreDirectory.isDatabase(found)) {
            throw new IOException(
                    source
                            + " cannot be imported, because it has no file CURRENT. Pass importFrom the directory of a RocksDB database");
        }
        return found;
    }

    private void stage() throws IOException {
        Directories.delete(staged);
        Directories.create(store.directory());
        StorePermissions.restrictDirectory(staged);
        checkClosed();
        StoredOptions stored = StoredOptions.of(source);
        locateLog(stored);
        if (stored.file() == null) {
            LOG.warn("{} has no OPTIONS file, so the import cannot check the merge operators", source);
        }
        for (Path file : Directories.list(source)) {
            if (StoreDirectory.isImmutable(file)) {
                Directories.linkOrCopy(file, staged.resolve(name(file)));
            } else if (name(file).matches("CURRENT|MANIFEST-[0-9]+") || file.equals(stored.file())) {
                copy(file);
            }
        }
        for (Path file : Directories.list(logDirectory)) {
            if (name(file).matches(WRITE_AHEAD_LOG)) {
                copy(file);
            }
        }
        Directories.syncTree(staged);
        // By default, RocksDB silently drops all writes after a corrupt record of its write-ahead log.
        RocksStore strict =
                store.withOptions(options -> options.setWalRecoveryMode(WALRecoveryMode.TolerateCorruptedTailRecords));
        try (Database database = Database.open(strict, staged, Database.Mode.EXISTING)) {
            checkFamilies(database, stored);
            database.verify();
            EntryLog.replace(database, 0, List.of());
        } catch (StoreFailedException e) {
            throw refusal(explain(e).replace(staged.toString(), source.toString()));
        }
    }

    private String explain(StoreFailedException failure) {
        if (!(failure.getCause() instanceof RocksDBException cause)) {
            return String.valueOf(failure.getMessage());
        }
        return "RocksDB reports: " + cause.getMessage()
                + (StoreErrors.isCorruption(cause)
                        ? ". The database is corrupt; if no file is named, check its write-ahead log (*.log in "
                                + logDirectory + "). Repair it, or import an intact copy"
                        : ". Check the free space, and that withFamilyOptions sets the same comparators and merge operators");
    }

    private void copy(Path file) throws IOException {
        OwnerOnly.copy(file, staged.resolve(name(file)));
    }

    private static String name(Path file) {
        return String.valueOf(file.getFileName());
    }

    /**
     * Checks that the source is not open elsewhere, by trying to open it with {@code errorIfExists}. The attempt always
     * fails. RocksDB takes the database's lock before it checks that option, so the error shows whether the lock was
     * free.
     */
    private void checkClosed() throws IOException {
        if (!Files.exists(source.resolve("LOCK"))) {
            return;
        }
        NativeLibrary.load();
        Path logs = staged.resolve("probe");
        try (DirectoryLock reservation = DirectoryLock.reserve(source);
                Options probe = new Options().setErrorIfExists(true).setDbLogDir(logs.toString())) {
            if (reservation == null) {
                throw refusal(OPEN_ELSEWHERE);
            }
            RocksDB.open(probe, source.toString()).close();
        } catch (RocksDBException e) {
            if (StoreErrors.isLocked(e)) {
                throw refusal(OPEN_ELSEWHERE);
            }
        }
        Directories.delete(logs);
    }

    /** Finds the source's write-ahead log. An import that missed it would lose data. */
    private void locateLog(StoredOptions stored) throws IOException {
        if (!stored.logDirectory().isEmpty() && !hasLog(source)) {
            logDirectory = Path.of(stored.logDirectory());
            if (!hasLog(logDirectory)) {
                throw refusal("its write-ahead log is missing from " + logDirectory + ". Copy its *.log files into "
                        + source);
            }
        }
    }

    private static boolean hasLog(Path directory) throws IOException {
        return Directories.list(directory).stream().anyMatch(file -> name(file).matches(WRITE_AHEAD_LOG));
    }

    private void checkFamilies(Database database, StoredOptions stored) throws IOException {
        for (String family : database.families()) {
            if (!store.families().contains(family)) {
                throw refusal(
                        "it has the column families " + database.families() + ". Declare them all with withFamilies");
            } else if (stored.mergeOperator(family) != null && !database.hasMergeOperator(family)) {
                throw refusal("its column family \"" + family + "\" uses the merge operator "
                        + stored.mergeOperator(family) + ". Set that operator with withFamilyOptions");
            } else if (stored.hasCompactionFilter(family)) {
                LOG.warn(
                        "the column family \"{}\" of {} has a compaction filter, which no longer runs after the import."
                                + " Delete expired rows in onTimer. If it was a TtlDB, each value ends with a timestamp",
                        family,
                        source);
            }
        }
    }

    private IOException refusal(String reason) {
        return new IOException(source + " was not imported, and is unchanged: " + reason);
    }
}
