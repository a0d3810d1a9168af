package dev.multipaxos.testkit;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory {@link DurableStorage} for tests, with fault injection. The object plays the role of the <i>disk</i>. To
 * simulate a restart, pass the same object to a new node; that node finds all data that the previous node synced. The
 * storage grows until it is trimmed. A trim immediately discards every record that it is allowed to discard. This
 * exposes a node that trims too early.
 *
 * <p>Thread-safe.
 */
public final class MemoryStorage implements DurableStorage {

    private record Entry(int group, int kind, long slotFrom, long slotTo, Bytes body) {
        int bytes() {
            return body.length() + 32;
        }
    }

    /** An entry and the journal position of its end. */
    private record Kept(Entry entry, long end) {}

    /** The point up to which a group has been trimmed. See {@link #trim}. */
    private record Trim(long upTo, long restatedFrom, long copiedFrom) {
        static final Trim NONE = new Trim(0, 0, 0);

        Trim and(GroupTrim more) {
            return new Trim(
                    Math.max(upTo, more.upTo()),
                    Math.max(restatedFrom, more.restatedFrom()),
                    Math.max(copiedFrom, more.copiedFrom()));
        }
    }

    private static final int ALL_GROUPS = 0;

    private final Object lock = new Object();
    private final List<Kept> durable = new ArrayList<>();
    private final List<Entry> appended = new ArrayList<>(); // not durable yet
    private final MemorySnapshots snapshots = new MemorySnapshots();
    private final NavigableMap<Long, List<Kept>> bySlot = new TreeMap<>();
    private final Map<Integer, Trim> trims = new HashMap<>();
    // by group: the keepBytes that it passed to trim
    private final Map<Integer, Long> keeps = new HashMap<>();
    private @Nullable Bytes bootstrapRecord;
    private Bytes required = Bytes.EMPTY;
    private int owner;
    private long storageId;
    private long bootCount;
    private boolean open;
    private boolean held;
    private @Nullable StorageException failure;
    private long position;
    private long syncs;
    private volatile DiskSpace space = DiskSpace.PLENTY;

    /** Creates an empty storage. */
    public MemoryStorage() {}

    /**
     * Simulates a power loss. From now on, a node fails if it still uses this storage.
     *
     * @return a storage with all synced data, for the next node to open
     */
    public MemoryStorage crash() {
        MemoryStorage copy = new MemoryStorage();
        synchronized (lock) {
            fail("simulated power loss");
            copy.bootstrapRecord = bootstrapRecord;
            copy.required = required;
            copy.owner = owner;
            copy.storageId = storageId;
            copy.bootCount = bootCount;
            copy.space = space;
            copy.position = position;
            copy.trims.putAll(trims);
            copy.keeps.putAll(keeps);
            durable.forEach(copy::keep);
        }
        snapshots.copyTo(copy.snapshots);
        return copy;
    }

    /**
     * Makes every write and sync fail from now on. Snapshot writes fail too.
     *
     * @param reason the exception message
     */
    public void fail(String reason) {
        synchronized (lock) {
            failure = new StorageException(Code.IO_FAILED, reason, null);
            held = false;
            lock.notifyAll();
        }
        snapshots.fail(reason);
    }

    /**
     * Makes the next write or commit of a snapshot fail. The journal and later attempts are not affected.
     *
     * @param reason the exception message
     */
    public void failNextSnapshot(String reason) {
        snapshots.failNext(reason);
    }

    /**
     * Makes every snapshot read fail, as if the disk were temporarily unavailable. The stored data does not change.
     *
     * @param reason the exception message, or null to let reads succeed again
     */
    public void failSnapshotReads(@Nullable String reason) {
        snapshots.failReads(reason);
    }

    /**
     * Makes every read of a group's newest snapshot fail, as if it were on a bad sector. Older snapshots stay readable.
     *
     * @param reason the exception message, or null to let reads succeed again
     * @return false if the group has no snapshot
     */
    public boolean failSnapshotReads(int group, @Nullable String reason) {
        return snapshots.failReads(group, reason);
    }

    /**
     * Corrupts the newest snapshot of a group. The snapshot is still found, but cannot be read.
     *
     * @return false if the group has no snapshot
     */
    public boolean damageSnapshot(int group) {
        return snapshots.damage(group);
    }

    /** Makes every sync block until {@link #release} is called. */
    public void hold() {
        synchronized (lock) {
            held = true;
        }
    }

    /** Lets blocked syncs continue. */
    public void release() {
        synchronized (lock) {
            held = false;
            lock.notifyAll();
        }
    }

    /**
     * Sets the free space that this storage reports. The storage itself still accepts all writes. The node notices the
     * change within about a second and decides how to react.
     *
     * @param space the free space to report from now on
     */
    public void pretend(DiskSpace space) {
        this.space = space;
    }

    /** {@return the number of syncs so far} */
    public long syncs() {
        synchronized (lock) {
            return syncs;
        }
    }

    @Override
    public Bytes foundingRecord() {
        synchronized (lock) {
            return bootstrapRecord == null ? Bytes.EMPTY : bootstrapRecord;
        }
    }

    @Override
    public int node() {
        synchronized (lock) {
            return owner;
        }
    }

    @Override
    public void foundAnew(Bytes bootstrapRecord) throws StorageException {
        synchronized (lock) {
            check();
            this.bootstrapRecord = bootstrapRecord;
        }
    }

    @Override
    public void require(Bytes few) throws StorageException {
        synchronized (lock) {
            check();
            required = few;
        }
    }

    @Override
    public Bytes required() {
        synchronized (lock) {
            return required;
        }
    }

    @Override
    public Identity open(int node, Bytes bootstrapRecord) throws StorageException {
        synchronized (lock) {
            if (open) {
                throw new StorageException(Code.IN_USE, "the storage is used by node " + owner, null);
            }
            boolean formatted = this.bootstrapRecord == null;
            if (formatted) {
                this.bootstrapRecord = bootstrapRecord;
                owner = node;
                storageId = ThreadLocalRandom.current().nextLong() | 1;
            } else if (owner != node) {
                throw new StorageException(
                        Code.FOREIGN, "the storage belongs to node " + owner + ", not to node " + node, null);
            } else if (!Objects.equals(bootstrapRecord, this.bootstrapRecord)) {
                throw new StorageException(
                        Code.FOREIGN, "the storage was bootstrapped with different members or limits", null);
            }
            open = true;
            bootCount++;
            appended.clear();
            snapshots.open();
            return new Identity(storageId, bootCount, formatted);
        }
    }

    @Override
    public void replay(RecordVisitor visitor) throws StorageException {
        List<Kept> all;
        synchronized (lock) {
            all = List.copyOf(durable);
        }
        visit(all, visitor);
    }

    private static void visit(Collection<Kept> records, RecordVisitor visitor) throws StorageException {
        for (Kept kept : records) {
            Entry entry = kept.entry();
            try {
                visitor.record(entry.group(), entry.kind(), entry.slotFrom(), entry.slotTo(), entry.body());
            } catch (StorageException e) {
                throw e;
            } catch (IOException e) {
                throw new StorageException(Code.DAMAGED, "invalid record: " + e.getMessage(), e);
            }
        }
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
        byte[] joined = Arrays.copyOf(head.toArray(), head.length() + body.length());
        System.arraycopy(body.array(), body.offset(), joined, head.length(), body.length());
        synchronized (lock) {
            check();
            appended.add(new Entry(group, kind, slotFrom, slotTo, Bytes.wrap(joined)));
        }
    }

    @Override
    public void sync() throws StorageException {
        synchronized (lock) {
            boolean interrupted = false;
            while (held) {
                try {
                    lock.wait();
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
            check();
            syncs++;
            for (Entry entry : appended) {
                position += entry.bytes();
                keep(new Kept(entry, position));
            }
            appended.clear();
        }
    }

    private void keep(Kept kept) {
        Entry entry = kept.entry();
        for (long slot = entry.slotFrom(); slot > 0 && slot <= entry.slotTo(); slot++) {
            bySlot.computeIfAbsent(slot, none -> new ArrayList<>()).add(kept);
        }
        durable.add(kept);
    }

    private void check() throws StorageException {
        if (failure != null) {
            throw failure;
        }
        checkOpen();
    }

    private void checkOpen() {
        if (!open) {
            throw new IllegalStateException("the storage is not open");
        }
    }

    @Override
    public void idle() throws StorageException {
        synchronized (lock) {
            check();
        }
    }

    @Override
    public DiskSpace space() {
        return space;
    }

    @Override
    public boolean readsPastCache() {
        return true;
    }

    @Override
    public EncryptionStatus encryption() {
        return EncryptionStatus.NONE;
    }

    @Override
    public void reloadKeys() {}

    @Override
    public long durablePosition() {
        synchronized (lock) {
            return position;
        }
    }

    @Override
    public long read(int group, long slotFrom, long slotTo, long maxBytes, RecordVisitor visitor)
            throws StorageException {
        TreeMap<Long, Kept> found = new TreeMap<>(); // by journal position
        long readTo = slotFrom - 1;
        synchronized (lock) {
            checkOpen();
            long bytes = 0;
            for (var slot : bySlot.subMap(slotFrom, true, slotTo, true).entrySet()) {
                if (bytes >= maxBytes && bytes > 0) {
                    break;
                }
                for (Kept kept : slot.getValue()) {
                    if (kept.entry().group() == group) {
                        bytes += found.put(kept.end(), kept) == null
                                ? kept.entry().bytes()
                                : 0;
                        readTo = slot.getKey();
                    }
                }
            }
        }
        visit(found.values(), visitor);
        return readTo;
    }

    @Override
    public SnapshotStore snapshots() {
        synchronized (lock) {
            checkOpen();
        }
        return snapshots;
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
    public void trimGroups(List<GroupTrim> wanted, long keepBytes) throws StorageException {
        if (keepBytes < 0) {
            throw new IllegalArgumentException("keepBytes must not be negative: " + keepBytes);
        }
        trim(wanted, ALL_GROUPS, keepBytes);
    }

    private void trim(List<GroupTrim> wanted, int keeper, long keepBytes) throws StorageException {
        synchronized (lock) {
            check();
            if (!appended.isEmpty()) {
                sync(); // rewritten records must be durable before their originals are removed
            }
            wanted.forEach(trim -> check(trim, keepBytes));
            wanted.forEach(trim -> trims.put(
                    trim.group(), trims.getOrDefault(trim.group(), Trim.NONE).and(trim)));
            if (keeper == ALL_GROUPS) {
                keeps.clear();
            }
            keeps.put(keeper, keepBytes);
            long kept = Collections.max(keeps.values());
            List<Kept> left = durable.stream()
                    .filter(record -> record.end() > position - kept || !isObsolete(record))
                    .toList();
            durable.clear();
            bySlot.clear();
            left.forEach(this::keep);
        }
    }

    private void check(GroupTrim trim, long keepBytes) {
        for (long from : new long[] {trim.restatedFrom(), trim.copiedFrom()}) {
            if (trim.group() <= 0 || trim.upTo() < 0 || from < 0 || from > position || keepBytes < 0) {
                throw new IllegalArgumentException("invalid trim: group " + trim.group() + " must be positive, slot "
                        + trim.upTo() + " and keepBytes " + keepBytes + " must not be negative, and position " + from
                        + " must be between 0 and the durable position " + position);
            }
        }
    }

    private boolean isObsolete(Kept kept) {
        Trim trim = trims.getOrDefault(kept.entry().group(), Trim.NONE);
        return kept.end() <= trim.copiedFrom()
                || (kept.entry().slotTo() == 0
                        ? kept.end() <= trim.restatedFrom()
                        : kept.entry().slotTo() <= trim.upTo());
    }

    @Override
    public long trimmedUpTo(int group) {
        synchronized (lock) {
            return trims.getOrDefault(group, Trim.NONE).upTo();
        }
    }

    @Override
    public void close() {
        synchronized (lock) {
            snapshots.close();
            open = false;
            appended.clear();
            held = false;
            lock.notifyAll();
        }
    }

    /** {@return a human-readable description} */
    @Override
    public String toString() {
        return "in-memory storage";
    }
}
