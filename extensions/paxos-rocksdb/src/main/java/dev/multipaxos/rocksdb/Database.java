package dev.multipaxos.rocksdb;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.DirectoryLock;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.SstFileReader;
import org.rocksdb.Status;
import org.rocksdb.WriteOptions;

/** An open RocksDB database with its native options and handles. The owner must not close it while it is in use. */
final class Database implements AutoCloseable {
    /** The column family in which {@link EntryLog} stores the library's own data. */
    static final String LIBRARY_FAMILY = "__multipaxos";

    private static final OneLineLog LOG = OneLineLog.of(Database.class);

    enum Mode {
        CREATE,
        EXISTING,
        READ_ONLY
    }

    private final RocksStore store;
    private final Path path;
    private final @Nullable DirectoryLock reservation; // null in read-only mode, in which RocksDB takes no lock
    private final DatabaseOptions options;
    private final RocksDB db;
    private final List<ColumnFamilyHandle> handles = new ArrayList<>();
    private final Map<String, ColumnFamilyHandle> families = new TreeMap<>(); // without the library's family
    private final Map<String, FamilyOptionsFactory.Family> settings = new HashMap<>();
    private final ColumnFamilyHandle library;
    private final boolean isReadOnly;
    private final boolean needsFinalFlush;
    private final SpaceReclaimer reclaimer;
    private final TableRepair repair;
    private final LiveFiles files;
    private volatile @Nullable StoreFailedException failure;

    private Database(
            RocksStore store, Path path, Mode mode, @Nullable DirectoryLock reservation, DatabaseOptions options)
            throws RocksDBException, IOException {
        this.store = store;
        this.path = path;
        this.reservation = reservation;
        this.options = options;
        this.isReadOnly = mode == Mode.READ_ONLY;
        List<Bytes> names = familyNames();
        DBOptions general = options.general().setCreateIfMissing(mode == Mode.CREATE);
        FamilyOptionsFactory factory = new FamilyOptionsFactory(store, options, StoredOptions.of(path));
        List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
        for (Bytes name : names) {
            FamilyOptionsFactory.Family family = factory.create(name.toUtf8());
            settings.put(name.toUtf8(), family);
            descriptors.add(new ColumnFamilyDescriptor(name.toArray(), family.options()));
        }
        // RocksDB's own flush at shutdown would also run after a comparator has failed, or the manifest was moved.
        this.needsFinalFlush = mode != Mode.READ_ONLY && !general.avoidFlushDuringShutdown();
        general.setAvoidFlushDuringShutdown(true);
        if (mode == Mode.READ_ONLY) {
            // This mode is used to verify a checkpoint, which has as many files as the live database. Without a limit,
            // the verification would double the number of files that the process has open.
            general.setMaxOpenFiles(32);
        }
        this.db = mode == Mode.READ_ONLY
                ? RocksDB.openReadOnly(general, path.toString(), descriptors, handles)
                : RocksDB.open(general, path.toString(), descriptors, handles);
        guard().opened(db);
        for (int i = 0; i < names.size(); i++) {
            families.put(names.get(i).toUtf8(), handles.get(i));
        }
        this.library = Objects.requireNonNull(families.remove(LIBRARY_FAMILY));
        List<String> compacted = store.families().stream()
                .filter(name -> mode != Mode.READ_ONLY
                        && !Objects.requireNonNull(settings.get(name)).options().disableAutoCompactions())
                .toList();
        this.reclaimer = new SpaceReclaimer(this, compacted);
        this.repair = new TableRepair(this, handles, general.maxOpenFiles() == -1);
        this.files = new LiveFiles(this, repair);
    }

    static Database open(RocksStore store, Path path, Mode mode) throws IOException {
        NativeLibrary.load();
        if (mode == Mode.READ_ONLY) {
            return open(store, path, mode, null);
        }
        StorePermissions.restrictDirectory(path);
        CurrentFile.pointAtNewest(store, path);
        // Within a process, RocksDB's lock excludes only the same spelling of the path in the same native library.
        DirectoryLock reservation = DirectoryLock.reserve(path);
        if (reservation == null) {
            throw StoreErrors.inUse(store);
        }
        try {
            return open(store, path, mode, reservation);
        } catch (IOException | RuntimeException | Error e) {
            reservation.close();
            throw e;
        }
    }

    private static Database open(RocksStore store, Path path, Mode mode, @Nullable DirectoryLock reservation)
            throws IOException {
        DatabaseOptions options = new DatabaseOptions(store);
        Database database;
        try {
            database = new Database(store, path, mode, reservation, options);
        } catch (RocksDBException e) {
            options.close();
            options.guard().checkHealthy(); // To RocksDB, a failed comparison can look like corruption.
            throw StoreErrors.failure(store, e);
        } catch (IOException | RuntimeException | Error e) {
            options.close();
            throw e;
        }
        try {
            database.checkHealthy();
            database.restrictFiles();
            if (mode != Mode.READ_ONLY) {
                database.files.noteManifest();
            }
            return database;
        } catch (StoreFailedException e) {
            database.close();
            throw e;
        }
    }

    /**
     * Lists the declared column families and those on disk, because RocksDB must open all existing families. Undeclared
     * families can come from an imported database or from a later version of the application.
     */
    private List<Bytes> familyNames() throws RocksDBException {
        Set<Bytes> names =
                new LinkedHashSet<>(List.of(Bytes.utf8(RocksReader.DEFAULT_FAMILY), Bytes.utf8(LIBRARY_FAMILY)));
        store.families().forEach(name -> names.add(Bytes.utf8(name)));
        if (StoreDirectory.isDatabase(path)) {
            try (Options plain = new Options()) {
                RocksDB.listColumnFamilies(plain, path.toString()).forEach(name -> names.add(Bytes.wrap(name)));
            }
        }
        return List.copyOf(names);
    }

    Path path() {
        return path;
    }

    RocksDB db() {
        return db;
    }

    WriteOptions writeOptions() {
        return options.withoutLog();
    }

    ComparatorGuard guard() {
        return options.guard();
    }

    SpaceReclaimer reclaimer() {
        return reclaimer;
    }

    LiveFiles files() {
        return files;
    }

    ColumnFamilyHandle libraryFamily() {
        return library;
    }

    Set<String> families() {
        return families.keySet();
    }

    /**
     * Returns a column family that {@link RocksStore#withFamilies} has declared. An undeclared family is refused even
     * if it exists here, because it may not exist on the other members.
     */
    ColumnFamilyHandle family(String name) {
        if (!store.families().contains(name)) {
            throw new IllegalArgumentException("the column family \"" + name + "\" is not one of " + store.families()
                    + ": declare it with RocksStore.withFamilies");
        }
        return Objects.requireNonNull(families.get(name));
    }

    Set<String> declaredFamilies() {
        return store.families();
    }

    /** {@return a declared column family, after checking that its comparator accepts a key} */
    ColumnFamilyHandle family(String name, byte[] key) {
        ColumnFamilyHandle family = family(name);
        guard().checkKey(name, key);
        return family;
    }

    /** {@return whether the application has set a merge operator for a column family} */
    boolean hasMergeOperator(String name) {
        return Objects.requireNonNull(settings.get(name)).isMergeable();
    }

    KeyOrder keyOrder(String name) {
        return Objects.requireNonNull(settings.get(name)).order();
    }

    /** Makes all writes durable. The flush is atomic across the column families. */
    void flush() {
        checkHealthy();
        try (FlushOptions wait = new FlushOptions().setWaitForFlush(true)) {
            db.flush(wait, handles);
        } catch (RocksDBException e) {
            throw failed(e);
        }
        restrictFiles();
    }

    /** Flushes unless the manifest is lost, and returns whether a restart would find the writes. */
    boolean tryFlush() {
        checkHealthy();
        if (!files.hasManifest()) {
            return false;
        }
        flush();
        return files.hasManifest();
    }

    private void restrictFiles() {
        if (!isReadOnly) {
            StorePermissions.restrictFiles(path);
        }
    }

    void checkpoint(Path target) throws IOException {
        checkHealthy();
        try (Checkpoint checkpoint = Checkpoint.create(db)) {
            checkpoint.createCheckpoint(target.toString());
            StorePermissions.restrictFiles(target);
        } catch (RocksDBException e) {
            guard().checkHealthy();
            // A checkpoint finds files by name, so it can fail while the open database still has all data.
            if (StoreErrors.code(e) == Status.Code.Corruption && files.check().isEmpty()) {
                throw failed(e);
            }
            throw new IOException("RocksDB reports: " + e.getMessage(), e);
        }
    }

    /** Checks the checksums of some files, or of all if a table fails that check or a blob file is among them. */
    void verify(List<Path> some) throws IOException {
        if (some.stream().anyMatch(StoreDirectory::isBlob)
                || !some.stream().filter(StoreDirectory::isImmutable).allMatch(Database::isIntactTable)) {
            verify();
        }
    }

    private static boolean isIntactTable(Path file) {
        try (Options plain = new Options();
                SstFileReader table = new SstFileReader(plain)) {
            table.open(file.toString());
            table.verifyChecksum();
            return true;
        } catch (RocksDBException e) {
            LOG.debug("{} fails its check: {}", file, e.getMessage());
            return false;
        }
    }

    /** Reads all data and checks its checksums. */
    void verify() throws IOException {
        try {
            readAll();
        } catch (RocksDBException e) {
            throw failed(e);
        }
    }

    /** {@return whether the files are all there, and yet fail a verification} */
    boolean isCorrupt() throws IOException {
        if (!files.check().isEmpty()) {
            return false;
        }
        try {
            readAll();
            return false;
        } catch (RocksDBException e) {
            return StoreErrors.isCorruption(e) && files.check().isEmpty();
        }
    }

    private void readAll() throws IOException, RocksDBException {
        try (ReadOptions read = new ReadOptions().setFillCache(false).setTotalOrderSeek(true)) {
            db.verifyChecksum();
            if (Directories.list(path).stream().noneMatch(StoreDirectory::isBlob)) {
                return;
            }
            for (ColumnFamilyHandle family : handles) { // verifyChecksum skips blob files, but an iterator reads them.
                if (keyOrder(Bytes.wrap(family.getName()).toUtf8()) == KeyOrder.UNKNOWN) {
                    continue;
                }
                try (RocksIterator all = db.newIterator(family, read)) {
                    all.seekToFirst();
                    while (all.isValid()) {
                        checkHealthy();
                        all.next();
                    }
                    all.status();
                }
            }
            checkHealthy();
        }
    }

    /**
     * Records a failure. All later commands fail with it, even if the application has caught and ignored the exception.
     */
    StoreFailedException failed(RocksDBException cause) {
        guard().checkHealthy(); // After a comparator has failed, RocksDB's errors are only consequences.
        StoreFailedException found = StoreErrors.failure(store, cause);
        failure = found;
        return found;
    }

    void checkHealthy() {
        guard().checkHealthy();
        StoreFailedException found = failure;
        if (found != null) {
            throw new StoreFailedException(String.valueOf(found.getMessage()), found.getCause());
        }
    }

    /** Flushes and closes the database. If the flush fails, the node's journal still has the unflushed commands. */
    @Override
    public void close() {
        reclaimer.close();
        repair.close();
        if (needsFinalFlush) {
            try {
                if (files.hasManifest()) {
                    flush();
                }
            } catch (StoreFailedException e) {
                LOG.warn("{} is closed without a flush: {}", path, e.getMessage());
            }
        }
        guard().stopBackgroundWork();
        handles.forEach(ColumnFamilyHandle::close);
        db.close();
        files.close();
        if (reservation != null) {
            reservation.release();
        }
        restrictFiles();
        options.close();
    }
}
