package dev.multipaxos.storage;

import static dev.multipaxos.storage.directory.StorageDirectory.LOCK;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.directory.BackgroundDeleter;
import dev.multipaxos.storage.directory.SegmentPreallocator;
import dev.multipaxos.storage.directory.SpaceGauge;
import dev.multipaxos.storage.directory.StorageDirectory;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.FileSystemDisk;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.RecordLayout;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SlotIndex;
import dev.multipaxos.storage.inspect.DirectoryVisitor;
import dev.multipaxos.storage.io.BackgroundThread;
import dev.multipaxos.storage.io.StorageErrors;
import dev.multipaxos.storage.journal.Journal;
import dev.multipaxos.storage.journal.JournalReader;
import dev.multipaxos.storage.journal.JournalRecovery;
import dev.multipaxos.storage.journal.Trimmer;
import dev.multipaxos.storage.snapshot.FileSnapshots;
import dev.multipaxos.storage.verify.DirectoryCheck;
import dev.multipaxos.storage.verify.Inspection;
import dev.multipaxos.storage.verify.Scrubber;
import dev.multipaxos.util.FileSystemTypes;
import dev.multipaxos.util.OneLineLog;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A {@link DurableStorage} in a directory on a local disk. One journal (write-ahead log) serves all groups. The journal
 * consists of segment files, in which the CRC-32C of each record also covers the CRC of the previous record.
 *
 * <p>The directory is created if it does not exist, and formatted if it is empty. Only one {@code FileStorage} can use
 * the directory at a time. {@code docs/internals/storage.md} describes the format, and {@code docs/guide/errors.md}
 * describes the errors.
 *
 * <p><b>Threads.</b> The rules of {@link DurableStorage} apply. The thread that appends records must not be
 * interrupted, because an interrupt closes the file, and the storage then fails. The thread that reads records may be
 * interrupted. Three background threads run until {@link #close} is called: {@code paxos-storage-spare} preallocates
 * segments, {@code paxos-storage-remove} deletes trimmed segments and replaced snapshots, and {@code
 * paxos-storage-scrub} searches for corruption.
 *
 * <p><b>Errors.</b> If a write or an fsync fails, the storage fails permanently, and every later call throws the same
 * exception. The operation is not retried: once an fsync has failed, a later successful fsync does not prove that the
 * earlier data is durable. Restart the process.
 */
public final class FileStorage implements DurableStorage {
    /** The default size of a segment, 64 MiB. */
    public static final int SEGMENT_BYTES_DEFAULT = 64 * 1024 * 1024;

    /** The minimum size of a segment, 16 KiB. The segment header takes up half of this size. */
    public static final int SEGMENT_BYTES_MIN = Segment.BYTES_MIN;

    /** The maximum size of a segment, 1 GiB. */
    public static final int SEGMENT_BYTES_MAX = 1024 * 1024 * 1024;

    /**
     * The maximum size of a record's content (its head and body together), 512 MiB. A record that exceeds the segment
     * size gets a segment of its own.
     */
    public static final int RECORD_BYTES_MAX = RecordLayout.RECORD_BYTES_MAX;

    private static final OneLineLog LOG = OneLineLog.of(FileStorage.class);

    private final Disk disk;
    private final @Nullable Executor background; // Null if the storage starts its own threads.
    private final LongSupplier random;
    private final Options options;
    private final SpaceGauge gauge;

    // This is volatile because another thread may try to open the storage while it is in use.
    private volatile @Nullable Closeable lock;
    private final List<BackgroundThread> ownThreads = new ArrayList<>();
    private @Nullable StorageDirectory directory;
    private @Nullable BackgroundDeleter backgroundDeleter;
    private volatile @Nullable FileSnapshots snapshots;
    private volatile Keyring keys = Keyring.NONE;
    private @Nullable JournalReader reader;
    private @Nullable JournalUpkeep upkeep;
    private @Nullable Scrubber scrubber;
    private boolean salvages;
    private @Nullable DamageListener listener;
    private @Nullable StorageException failure; // Owned by the storage thread.
    private volatile boolean pastCache; // Set by the replay, and read by any thread.

    private FileStorage(Disk disk, @Nullable Executor background, LongSupplier random, Options options) {
        this.disk = disk;
        this.background = background;
        this.random = random;
        this.options = options;
        this.gauge = new SpaceGauge(disk, options.warnBytes(), options.stopBytes());
    }

    /**
     * Creates a {@code FileStorage} for a directory. The disk is not accessed before {@link #open} is called.
     *
     * @param directory the directory, which is created if it does not exist. It must be on a local disk, because a
     *     network file system may break the lock and the guarantees of fsync
     */
    public static FileStorage at(Path directory) {
        return new FileStorage(new FileSystemDisk(directory), null, new SecureRandom()::nextLong, Options.DEFAULT);
    }

    /**
     * Creates a {@code FileStorage} that encrypts its journal and snapshots. Existing files are not rewritten; each
     * file records whether it is encrypted, and with which key. {@code docs/guide/encryption.md} describes which data
     * stays unencrypted, and how to rotate keys.
     *
     * @param directory the data directory, as described in {@link #at(Path)}
     * @param keys the keys of the existing files, and the key for new files. If the key of a file is missing, or is not
     *     the key with which the file was written, {@link #open} fails without modifying any file
     */
    public static FileStorage at(Path directory, StorageKeys keys) {
        return at(directory).withKeys(keys);
    }

    /** {@return an unopened storage with these keys} */
    FileStorage withKeys(StorageKeys keys) {
        return new FileStorage(disk, background, random, options.withKeys(Objects.requireNonNull(keys, "keys")));
    }

    /**
     * Makes the storage refuse files that are not encrypted. Without this setting, a storage with keys also reads
     * unencrypted files. Reading them allows an existing member to turn on encryption. However, it also allows an
     * attacker to supply an unencrypted snapshot without knowing the key. Enable this setting once {@link
     * EncryptionStatus#isRotationFinished} is true. With this setting, {@link #open} fails if a segment or a snapshot
     * is not encrypted, or if no key is specified for new files. No file is modified in that case. The setting does
     * not cover a state machine's own store; see {@link #withEncryptedStores}.
     *
     * @return an unopened storage with this setting
     * @throws IllegalStateException if the storage was created without keys
     */
    public FileStorage withEncryptionRequired() {
        return new FileStorage(disk, background, random, options.withEncryptionRequired());
    }

    /**
     * Declares that the member's stores, such as RocksDB or SQLite databases, are encrypted by other means, usually by
     * their volume. The keys of this storage never encrypt a store, so a member with keys and a store fails to start
     * without this setting or {@link #withClearStores}. This setting encrypts nothing, and the library cannot verify
     * it.
     *
     * @return an unopened storage with this setting
     */
    public FileStorage withEncryptedStores() {
        return new FileStorage(disk, background, random, options.withEncryptedStores());
    }

    /**
     * Accepts that the member's stores hold their data in clear text, although this storage has keys. See {@link
     * #withEncryptedStores}.
     *
     * @return an unopened storage with this setting
     */
    public FileStorage withClearStores() {
        return new FileStorage(disk, background, random, options.withClearStores());
    }

    /**
     * Creates a {@code FileStorage} on a custom disk. This method is intended for simulators. The storage scrubs
     * (checks its files for corruption) only when {@link #scrubStep} is called.
     *
     * @param background runs background tasks, possibly on the calling thread
     * @param random generates storage ids and segment ids
     */
    @SuppressWarnings("exports") // The disk interface is exported only to the test kit.
    public static FileStorage on(Disk disk, Executor background, LongSupplier random) {
        return new FileStorage(disk, background, random, Options.DEFAULT.withScrubbing(Scrubber.Schedule.NEVER));
    }

    /**
     * Reads a directory without modifying it. This method is intended for tools.
     *
     * @param disk the directory
     * @param visitor receives the content
     * @return false if the directory is not a node's data directory; the visitor is then not called
     * @throws IOException if the directory cannot be read
     */
    @SuppressWarnings("exports") // The disk interface is exported only to the test kit.
    public static boolean inspect(Disk disk, DirectoryVisitor visitor) throws IOException {
        return new Inspection(disk, Keyring.NONE, visitor).run();
    }

    /**
     * Reads a directory without modifying it, and decrypts the records whose key is available.
     *
     * @param disk the directory
     * @param keys the keys of some or all files
     * @param visitor receives the content
     * @return false if the directory is not a node's data directory; the visitor is then not called
     * @throws IOException if the directory or the keys cannot be read
     */
    @SuppressWarnings("exports") // The disk interface is exported only to the test kit.
    public static boolean inspect(Disk disk, StorageKeys keys, DirectoryVisitor visitor) throws IOException {
        return new Inspection(disk, new Keyring(keys, disk.describe(""), Runnable::run), visitor).run();
    }

    /**
     * Checks whether a node is currently using a directory. This method is intended for tools.
     *
     * @param disk the directory
     * @return whether the directory is locked
     * @throws IOException if the lock cannot be checked
     */
    @SuppressWarnings("exports") // The disk interface is exported only to the test kit.
    public static boolean isInUse(Disk disk) throws IOException {
        return disk.isLocked(LOCK);
    }

    /**
     * Sets the size of new journal segments. The default is 64 MiB. The volume must have space for six segments. With
     * larger segments, the journal starts a new segment less often. Smaller segments tie up less disk space, because
     * the storage reserves space for up to four segments in advance. Existing segments keep their size.
     *
     * @param segmentBytes the size in bytes, a multiple of 4,096 from {@link #SEGMENT_BYTES_MIN} to {@link
     *     #SEGMENT_BYTES_MAX}
     * @return an unopened storage with this setting
     * @throws IllegalArgumentException if the size is invalid
     */
    public FileStorage withSegmentBytes(int segmentBytes) {
        return new FileStorage(disk, background, random, options.withSegmentBytes(segmentBytes));
    }

    /**
     * Configures scrubbing, which reads the snapshots and the inactive segments in the background to detect corruption.
     * Corruption is logged with its file and offset, and is reported to the listener that was passed to {@link #watch}.
     * A higher rate finds corruption sooner, but uses more disk bandwidth. The default is 4 MiB per second, once a day.
     *
     * @param bytesPerSecond the maximum read rate, averaged over one second; 0 disables scrubbing
     * @param interval the time between two rounds of scrubbing. The first round also begins this long after startup.
     *     Only the segments that startup did not read are scrubbed immediately
     * @return an unopened storage with this setting
     * @throws IllegalArgumentException if the rate is negative, or the interval is not positive
     */
    public FileStorage withScrub(long bytesPerSecond, Duration interval) {
        return new FileStorage(disk, background, random, options.withScrub(bytesPerSecond, interval));
    }

    /**
     * Sets the thresholds for low and exhausted disk space. By default, {@code warnBytes} is the size of 16 segments,
     * and {@code stopBytes} is the size of 4 segments. With the default segment size, these are 1 GiB and 256 MiB. On a
     * small volume, the defaults are lower. If this method is called, {@code warnBytes} also applies to the volume of a
     * state machine's own store.
     *
     * @param warnBytes if fewer bytes than this are free, the node warns ({@link DiskSpace.Level#LOW}); a higher value
     *     gives operators more time
     * @param stopBytes if fewer bytes than this are free, the node accepts no values and does not lead ({@link
     *     DiskSpace.Level#FULL}), until free space has risen halfway from {@code stopBytes} to {@code warnBytes}. The
     *     value must leave room for the writes in flight, two segments and a snapshot. A higher value leaves more space
     *     unused
     * @return an unopened storage with this setting
     * @throws IllegalArgumentException if {@code stopBytes} is not positive, or {@code warnBytes} is not above it
     */
    public FileStorage withSpaceWatermarks(long warnBytes, long stopBytes) {
        return new FileStorage(disk, background, random, options.withSpace(warnBytes, stopBytes));
    }

    @Override
    public Bytes foundingRecord() throws StorageException {
        IdentityFile identityFile = identityFile();
        return identityFile == null ? Bytes.EMPTY : identityFile.bootstrapRecord();
    }

    @Override
    public int node() throws StorageException {
        IdentityFile identityFile = identityFile();
        return identityFile == null ? 0 : identityFile.node();
    }

    private @Nullable IdentityFile identityFile() throws StorageException {
        try {
            disk.createDirectory();
            return StorageDirectory.owner(disk);
        } catch (IOException e) {
            throw named(e, disk.describe(""));
        }
    }

    @Override
    public Closeable lockWhileWaiting() throws StorageException {
        Closeable taken = takeLock();
        try {
            new StorageDirectory(disk, random, options.segmentBytes(), Keyring.NONE).checkUnusedIfUnformatted();
            return taken;
        } catch (IOException e) {
            closeQuietly(taken);
            throw named(e, disk.describe(""));
        }
    }

    @Override
    public Identity open(int node, Bytes bootstrapRecord) throws StorageException {
        if (node <= 0) {
            throw new IllegalArgumentException("node id " + node + " must be positive");
        }
        lock();
        boolean done = false;
        try {
            gauge.setSegmentBytes(options.segmentBytes(), disk.list().contains(IdentityFile.FILE));
            Keyring keyring = new Keyring(
                    options.keys(),
                    options.encryptionRequired(),
                    disk.describe(""),
                    background == null ? FileStorage::runAlone : background);
            StorageDirectory opened = new StorageDirectory(disk, random, options.segmentBytes(), keyring);
            if (salvages) {
                opened.salvage(node, bootstrapRecord);
            }
            boolean formatted = !salvages && opened.open(node, bootstrapRecord);
            BackgroundDeleter made =
                    new BackgroundDeleter(disk, executor("paxos-storage-remove"), keyring.files()::remove);
            backgroundDeleter = made;
            snapshots = new FileSnapshots(disk, opened.owner().cluster(), keyring, random, made);
            directory = opened;
            keys = keyring;
            done = true;
            return new Identity(opened.owner().storageId(), opened.manifest().bootCount(), formatted);
        } catch (IOException e) {
            throw named(e, disk.describe(""));
        } finally {
            // Opening has failed with an exception or an error.
            if (!done) {
                close();
            }
        }
    }

    /** Locks the directory. Once the lock is taken, {@link #close} has resources to release. */
    private synchronized void lock() throws StorageException {
        lock = takeLock();
    }

    private Closeable takeLock() throws StorageException {
        try {
            disk.createDirectory();
            Closeable taken = lock == null ? disk.lock(LOCK) : null;
            if (taken == null) {
                throw StorageErrors.inUse(disk.describe(LOCK));
            }
            return taken;
        } catch (IOException e) {
            throw named(e, disk.describe(""));
        }
    }

    @Override
    public void replay(RecordVisitor visitor) throws StorageException {
        if (failure != null) {
            throw failure;
        }
        StorageDirectory opened = directory;
        if (opened == null || reader != null) {
            throw new IllegalStateException(opened == null ? "not opened" : "replayed already");
        }
        try {
            SlotIndex index = new SlotIndex();
            JournalRecovery recovery = new JournalRecovery(opened, index, visitor);
            Journal.End end = recovery.run();
            if (end == null) {
                reader = recovery.newReader();
                return;
            }
            for (Segment segment : index.segments()) {
                if (!segment.header.isSubstitute()) {
                    keys.files().addSegment(segment.name, segment.header.keys());
                }
            }
            pastCache = recovery.readPastCache();
            gauge.measure();
            SegmentPreallocator made = new SegmentPreallocator(
                    opened,
                    executor("paxos-storage-spare"),
                    random,
                    options.segmentBytes(),
                    gauge,
                    opened(backgroundDeleter));
            Journal recovered = new Journal(opened, made, gauge, index, end);
            Trimmer trimmer = new Trimmer(opened, index, opened(backgroundDeleter), made);
            DirectoryCheck check = new DirectoryCheck(opened, index, recovered, made, opened(snapshots), listener);
            upkeep = new JournalUpkeep(recovered, opened, index, gauge, made, trimmer, check, background == null);
            reader = recovery.newReader();
            if (listener != null) {
                opened(snapshots).watch(listener::snapshotDamaged);
            }
            scrubber = new Scrubber(disk, index, opened(snapshots), opened.owner(), listener);
            opened(scrubber).start(options.scrubbing(), recovery.skippedSegments());
            recovered().begin(end.mark());
        } catch (IOException e) {
            StorageException why = named(e, disk.describe(""));
            // The error FOREIGN (the directory belongs to another node or cluster) is not a permanent failure, so the
            // storage may be opened again.
            if (why.code() != StorageException.Code.FOREIGN) {
                failure = why;
            }
            throw why;
        }
    }

    @Override
    public void foundAnew(Bytes bootstrapRecord) throws StorageException {
        changeIdentity(open -> open.directory().replaceBootstrapConfig(bootstrapRecord));
    }

    @Override
    public void require(Bytes few) throws StorageException {
        changeIdentity(open -> open.directory().require(few));
    }

    /** A write whose failure is permanent. */
    private interface Change {
        void in(JournalUpkeep open) throws IOException;
    }

    private void changeIdentity(Change change) throws StorageException {
        JournalUpkeep open = working();
        try {
            change.in(open);
        } catch (IOException e) {
            failure = named(e, disk.describe(""));
            throw failure;
        }
    }

    private void changeJournal(Change change) throws StorageException {
        JournalUpkeep open = working();
        try {
            change.in(open);
        } catch (IOException | RuntimeException | Error e) {
            throw failed(e, open.journal());
        }
    }

    @Override
    public Bytes required() {
        return opened(directory).owner().required();
    }

    private static <T> T opened(@Nullable T value) {
        if (value == null) {
            throw new IllegalStateException("not opened");
        }
        return value;
    }

    /**
     * {@return whether {@link #replay} read the end of the journal with direct I/O, which bypasses the page cache} A
     * failed write may leave data that is only in the page cache. If the file system does not support direct I/O, a
     * restart may find that data and treat it as durable.
     */
    @Override
    public boolean readsPastCache() {
        return pastCache;
    }

    private Executor executor(String name) {
        if (background != null) {
            return background;
        }
        BackgroundThread made = new BackgroundThread(name);
        ownThreads.add(made);
        return made;
    }

    /** Runs work on a daemon thread that is never joined. */
    private static void runAlone(Runnable work) {
        Thread thread = new Thread(work, "paxos-storage-keys");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public boolean takesTwoThreads() {
        return true;
    }

    @Override
    public void append(
            int group,
            int kind,
            long slotFrom,
            long slotTo,
            long promisedRound,
            int promisedNode,
            Bytes head,
            Bytes body)
            throws StorageException {
        Journal open = working().journal();
        RecordLayout.check(group, kind, slotFrom, slotTo, (long) head.length() + body.length());
        try {
            open.append(group, kind, slotFrom, slotTo, promisedRound, promisedNode, head, body);
        } catch (IOException | RuntimeException | Error e) {
            throw failed(e, open);
        }
    }

    @Override
    public void sync() throws StorageException {
        changeJournal(JournalUpkeep::sync);
    }

    @Override
    public void idle() throws StorageException {
        changeJournal(JournalUpkeep::idle);
    }

    @Override
    public void checkFiles() throws StorageException {
        changeJournal(open -> open.check().run(Integer.MAX_VALUE));
    }

    @Override
    public void recordEnd() throws StorageException {
        checkFiles();
        changeJournal(open -> open.journal().recordEnd());
    }

    @Override
    public void salvage() {
        salvages = true;
    }

    @Override
    public void trim(int group, long upTo, long restatedFrom, long keepBytes) throws StorageException {
        trim(List.of(new GroupTrim(group, upTo, restatedFrom, 0)), group, keepBytes);
    }

    @Override
    public boolean trimsGroups() {
        return true;
    }

    @Override
    public void trimGroups(List<GroupTrim> trims, long keepBytes) throws StorageException {
        if (keepBytes < 0) {
            throw new IllegalArgumentException(
                    keepBytes + " is not a valid number of bytes to keep: it must not be negative");
        }
        trim(trims, Trimmer.ALL_GROUPS, keepBytes);
    }

    private void trim(List<GroupTrim> trims, int keeper, long keepBytes) throws StorageException {
        sync(); // The rewritten records must be durable before the originals are deleted.
        long durable = durablePosition();
        trims.forEach(trim -> Trimmer.check(trim, keepBytes, durable));
        changeJournal(open -> open.trimmer().trim(trims, keeper, keepBytes, durable));
    }

    @Override
    public long trimmedUpTo(int group) {
        return opened(directory).manifest().trim(group).upTo();
    }

    @Override
    public EncryptionStatus encryption() {
        return keys.status();
    }

    @Override
    public boolean storesAreEncrypted() {
        return options.encryptedStores();
    }

    @Override
    public boolean acceptsStores() {
        return options.keys() == null || options.encryptedStores() || options.clearStores();
    }

    @Override
    public String fileSystemType() {
        return disk instanceof FileSystemDisk ? FileSystemTypes.of(Path.of(disk.describe(""))) : "";
    }

    @Override
    public long storeWarnBytes() {
        return options.warnBytes();
    }

    @Override
    public void reloadKeys() throws StorageException {
        keys.reload();
    }

    @Override
    public long rollJournal() throws StorageException {
        changeJournal(JournalUpkeep::rollIfOutdated);
        return recovered().oldKeysEnd();
    }

    @Override
    public void reencryptSnapshots() throws StorageException {
        FileSnapshots open = snapshots;
        if (open == null) {
            throw StorageErrors.closed(disk.describe(""));
        }
        open.reencrypt();
    }

    @Override
    public DiskSpace space() {
        return gauge.space();
    }

    @Override
    public long appendableBytes() {
        return salvages ? 0 : recovered().journal().appendableBytes();
    }

    private JournalUpkeep working() throws StorageException {
        StorageException latched = failure;
        if (latched != null) {
            throw latched;
        }
        return recovered();
    }

    private JournalUpkeep recovered() {
        JournalUpkeep open = upkeep;
        if (open == null) {
            throw new IllegalStateException("not replayed");
        }
        return open;
    }

    /**
     * Marks the storage as permanently failed. This applies even to a JVM error, because the contents of the file and
     * of the page cache are then unknown.
     */
    private StorageException failed(Throwable cause, Journal open) {
        StorageException latched = named(cause instanceof IOException io ? io : new IOException(cause), open.path());
        failure = latched;
        return latched;
    }

    @Override
    public long durablePosition() {
        return salvages
                ? opened(directory).manifest().durable()
                : recovered().journal().durable();
    }

    @Override
    public long read(int group, long slotFrom, long slotTo, long maxBytes, RecordVisitor visitor)
            throws StorageException {
        JournalReader open = reader;
        if (open == null) {
            throw new IllegalStateException("not replayed");
        }
        if (slotFrom < 1) {
            throw new IllegalArgumentException("first slot " + slotFrom + " must be positive");
        }
        try {
            return open.read(group, slotFrom, slotTo, maxBytes, visitor);
        } catch (IOException e) {
            try {
                open.close(); // An interrupt closes the files. The next read opens them again.
            } catch (IOException again) {
                e.addSuppressed(again);
            }
            throw named(e, disk.describe(""));
        }
    }

    @Override
    public SnapshotStore snapshots() {
        return opened(snapshots);
    }

    @Override
    public void watch(DamageListener listener) {
        this.listener = listener;
    }

    /**
     * Checks roughly the next 256 KiB of stored data for corruption. Simulators without threads call this method in
     * place of the background scrubbing that {@link #withScrub} configures. Call it after {@link #replay}, and only if
     * no background scrubber runs.
     *
     * @return false if a round of scrubbing has ended; the next call then starts a new round
     */
    public boolean scrubStep() {
        Scrubber open = scrubber;
        if (open == null || options.scrubbing().bytesPerSecond() > 0) {
            throw new IllegalStateException(open == null ? "not replayed" : "a background scrubber is running");
        }
        return open.step() > 0;
    }

    private static StorageException named(IOException e, String path) {
        return e instanceof StorageException named ? named : StorageErrors.failed(path, e);
    }

    @Override
    public void close() {
        closeQuietly(scrubber);
        closeQuietly(snapshots == null ? null : snapshots::close);
        closeQuietly(upkeep == null ? null : upkeep.spares()::close);
        closeQuietly(backgroundDeleter == null ? null : backgroundDeleter::close);
        ownThreads.forEach(this::closeQuietly); // This is quick, because each thread stops after its current write.
        ownThreads.clear();
        closeQuietly(reader == null ? null : reader::close);
        closeQuietly(upkeep == null ? null : upkeep.journal()::close);
        directory = null;
        backgroundDeleter = null;
        snapshots = null;
        scrubber = null;
        salvages = false;
        reader = null;
        upkeep = null;
        closeQuietly(lock); // Unlock last, because another thread may open the storage afterwards.
        lock = null;
    }

    private void closeQuietly(@Nullable Closeable open) {
        if (open != null) {
            try {
                open.close();
            } catch (IOException e) {
                LOG.warn("{}: could not be closed", disk.describe(""), e); // Harmless, because close does not sync.
            }
        }
    }

    /** {@return the location of the storage, for messages} */
    @Override
    public String toString() {
        return "the directory " + Path.of(disk.describe("")).toAbsolutePath();
    }
}
