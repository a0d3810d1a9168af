package dev.multipaxos.runtime.host.journal;

import dev.multipaxos.Retention;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.replication.snapshot.BackupLeases;
import dev.multipaxos.runtime.replication.snapshot.Throttle;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The storage that all groups of a host share. When one group requests a sync, the fsync makes the appended records of
 * all groups durable, so the other groups need no further fsync.
 *
 * <p>Only the host's storage thread may call the methods that write. Any thread may call the other methods.
 */
public final class SharedJournal {

    /** A task that another thread submits to the storage thread. */
    interface StorageTask {
        void run() throws StorageException;
    }

    private final DurableStorage storage;
    private final Runnable wake;
    private final Throttle throttle;
    private final long memoryBytes;
    private final RequestBudget smallSnapshots;
    private final RequestBudget tails;
    private final Map<Integer, GroupStorage> parts = new ConcurrentSkipListMap<>();
    private final Queue<StorageTask> storageTasks = new ConcurrentLinkedQueue<>();
    private final Object reading = new Object();
    private final AtomicLong damagedUpTo = new AtomicLong();
    private final List<Runnable> awaiting = new ArrayList<>(); // Actions that wait for the next fsync.
    private DurableStorage.@Nullable Identity identity;
    private @Nullable Meters meters;
    private boolean unsynced;
    private boolean hasRolled;
    private long grownBytes;
    private volatile boolean hasNewObsolete; // Whether a group has released slots since the last compaction ended.
    private volatile long position;
    private volatile boolean isBackedUp;
    private volatile boolean isDamaged; // Changed under this object's lock.
    private final Retention retention;
    private final BackupLeases leases = new BackupLeases();
    private volatile long appendableBytes = Long.MAX_VALUE; // Limited only while the disk is full.
    private final AtomicLong queuedSnapshotBytes = new AtomicLong();

    /**
     * Creates the shared journal without accessing the storage. The catalog's node opens the storage later.
     *
     * @param storage the storage that holds the journal
     * @param memoryBytes the host's memory budget. Replay may buffer a quarter of it, because the groups need their
     *     own shares while they open. Small snapshots may use another quarter
     * @param retention determines when the journal is compacted, and how much of it is kept
     * @param throttle limits the rate at which snapshots are sent
     * @param wake wakes the storage thread
     */
    public SharedJournal(
            DurableStorage storage, long memoryBytes, Retention retention, Throttle throttle, Runnable wake) {
        this.retention = retention;
        this.storage = storage;
        this.wake = wake;
        this.throttle = throttle;
        this.memoryBytes = memoryBytes;
        this.smallSnapshots = new RequestBudget(Integer.MAX_VALUE, memoryBytes / 4);
        this.tails = new RequestBudget(Integer.MAX_VALUE, memoryBytes / 16);
    }

    /** {@return the storage of the catalog's node} When that node starts, it replays the journal for all groups. */
    public DurableStorage forCatalog() {
        return new CatalogStorage(this, storage);
    }

    DurableStorage.Identity open(int host, Bytes bootstrapRecord) throws StorageException {
        identity = storage.open(host, bootstrapRecord);
        return identity;
    }

    void replay(DurableStorage.RecordVisitor catalog) throws StorageException {
        SharedReplay replay = new SharedReplay(this, catalog, memoryBytes / 4);
        storage.replay(replay);
        position = storage.durablePosition();
        grownBytes = replay.grownBytes();
        replay.finish();
    }

    /** {@return how far the journal had grown since the last compaction when it was replayed} */
    long grownBytes() {
        return grownBytes;
    }

    /** Reports the fsyncs to the given meters. Call this before the storage thread starts. */
    public void measureBy(Meters by) {
        meters = by;
    }

    // ---- any thread

    /** {@return whether the journal has a part with this number} A part holds the records of one group. */
    public boolean has(int number) {
        return parts.containsKey(number);
    }

    /** {@return the numbers of all parts, ascending} */
    public List<Integer> numbers() {
        return List.copyOf(parts.keySet());
    }

    /** {@return the part with this number} If that part does not exist, an empty part is created. */
    public GroupStorage part(int number) {
        return parts.computeIfAbsent(number, none -> new GroupStorage(this, number));
    }

    /** {@return the durable end of the journal} */
    public long position() {
        return position;
    }

    public DiskSpace space() {
        return storage.space();
    }

    /** {@return why groups keep the journal from being trimmed although their members report nothing} */
    public Stream<String> trimObstacles() {
        return parts.values().stream().map(GroupStorage::trimObstacle);
    }

    boolean hasNewObsolete() {
        return hasNewObsolete;
    }

    void setNewObsolete(boolean has) {
        hasNewObsolete = has;
    }

    Map<Integer, GroupStorage> parts() {
        return parts;
    }

    DurableStorage storage() {
        return storage;
    }

    DurableStorage.Identity identity() {
        return Objects.requireNonNull(identity, "the catalog has not opened the storage yet");
    }

    Throttle throttle() {
        return throttle;
    }

    /**
     * {@return the memory budget for small snapshots, which are kept in memory so that a compaction of the journal can
     * append them again}
     */
    RequestBudget smallSnapshots() {
        return smallSnapshots;
    }

    /**
     * Records that a backup has contacted the host. From then on, reading a group's log makes that group keep its
     * latest records in memory for the backup ({@link LogTail}).
     */
    public void expectBackup() {
        isBackedUp = true;
    }

    boolean isBackedUp() {
        return isBackedUp;
    }

    /** {@return the leases of the backups that copy this host's groups} */
    public BackupLeases leases() {
        return leases;
    }

    Retention retention() {
        return retention;
    }

    RequestBudget tails() {
        return tails;
    }

    void later(StorageTask storageTask) {
        storageTasks.add(storageTask);
        wake.run();
    }

    /**
     * {@return whether optional records of this size fit on the disk} On a nearly full disk, the last free space is
     * reserved for promises.
     */
    boolean hasSpaceFor(long bytes) {
        return appendableBytes - queuedSnapshotBytes.get() >= bytes;
    }

    /** Asks the storage thread to append a small snapshot, and reserves disk space for the snapshot immediately. */
    void appendLater(long bytes, StorageTask append) {
        queuedSnapshotBytes.addAndGet(bytes);
        later(() -> {
            append.run();
            measureFreeSpace();
            queuedSnapshotBytes.addAndGet(-bytes);
        });
    }

    void whenDurable(Runnable then) {
        later(() -> awaiting.add(then));
    }

    void damaged(long upTo) {
        damagedUpTo.accumulateAndGet(upTo, Math::max);
    }

    /** Records a loss that was found while the host is running. Any thread may call this. */
    synchronized void damagedWhileRunning(long upTo) {
        isDamaged = true;
        damaged(upTo);
    }

    /** Records that a compaction has ended. It has repaired the losses that were found before it began. */
    synchronized void compacted() {
        isDamaged &= damagedUpTo.get() > 0;
    }

    /** {@return whether this run has found a loss that no compaction has replaced yet} Any thread may call this. */
    public boolean isDamaged() {
        return isDamaged;
    }

    /**
     * {@return the position at which the journal's last corrupt part ends; 0 if no corruption was found since the last
     * call}
     */
    long takeDamage() {
        return damagedUpTo.getAndSet(0);
    }

    long read(int number, long slotFrom, long slotTo, long maxBytes, DurableStorage.RecordVisitor visitor)
            throws StorageException {
        synchronized (reading) {
            return storage.read(number, slotFrom, slotTo, maxBytes, visitor);
        }
    }

    // ---- the storage thread

    boolean hasStorageTasks() {
        return !storageTasks.isEmpty();
    }

    /** Refreshes the free space that {@link #hasSpaceFor} uses. */
    void measureFreeSpace() {
        appendableBytes = storage.space().isFull() ? storage.appendableBytes() : Long.MAX_VALUE;
    }

    void runStorageTasks() throws StorageException {
        for (StorageTask next = storageTasks.poll(); next != null; next = storageTasks.poll()) {
            next.run();
        }
    }

    void append(int number, int kind, long slotFrom, long slotTo, long round, int node, Bytes head, Bytes body)
            throws StorageException {
        storage.append(number, kind, slotFrom, slotTo, round, node, head, body);
        unsynced = true;
    }

    void sync() throws StorageException {
        if (unsynced) {
            Meters by = meters;
            Meters.TimerSample sample = by == null ? null : by.sync();
            storage.sync();
            if (by != null) {
                by.synced(sample);
            }
            unsynced = false;
            position = storage.durablePosition();
        }
    }

    /** Implements {@link DurableStorage#rollJournal}. */
    long roll() throws StorageException {
        sync();
        long oldKeysEnd = storage.rollJournal();
        position = storage.durablePosition();
        hasRolled |= oldKeysEnd > 0;
        return oldKeysEnd;
    }

    /**
     * {@return whether {@link #roll} has found segments with old encryption keys since the last call of this method}
     */
    boolean takeRolled() {
        boolean rolled = hasRolled;
        hasRolled = false;
        return rolled;
    }

    /** Syncs the journal and runs the actions that wait for snapshots to become durable. */
    void notifyDurable() throws StorageException {
        if (!awaiting.isEmpty()) {
            sync();
            awaiting.forEach(Runnable::run);
            awaiting.clear();
        }
    }
}
