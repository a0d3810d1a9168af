package dev.multipaxos.storage.verify;

import dev.multipaxos.spi.DurableStorage.DamageListener;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.storage.directory.SegmentPreallocator;
import dev.multipaxos.storage.directory.StorageDirectory;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SlotIndex;
import dev.multipaxos.storage.io.StorageErrors;
import dev.multipaxos.storage.journal.Journal;
import dev.multipaxos.storage.snapshot.FileSnapshots;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Compares the directory with what the running storage has written, and so notices files that another program has
 * deleted, shortened or replaced. The metadata files are written again from memory. Lost segments and snapshots are
 * reported like corrupt ones. The content of sealed segments is left to the scrubber. Owned by the storage thread.
 */
public final class DirectoryCheck {
    private static final OneLineLog LOG = OneLineLog.of(DirectoryCheck.class);
    private static final long INTERVAL_NANOS = 2_000_000_000L;

    /** A simulated storage has no clock, so one in this many polls runs a check. */
    private static final int POLLS_PER_CHECK = 4;

    /** A periodic check opens at most this many snapshot files, because all writes wait for it. */
    private static final int SNAPSHOTS_PER_CHECK = 256;

    private final StorageDirectory directory;
    private final SlotIndex index;
    private final Journal journal;
    private final SegmentPreallocator spares;
    private final FileSnapshots snapshots;
    private final @Nullable DamageListener listener;
    private final Set<Segment> reported = new HashSet<>();
    private List<SnapshotStore.Id> knownSnapshots;
    private long checkedNanos = System.nanoTime();
    private int polls;

    public DirectoryCheck(
            StorageDirectory directory,
            SlotIndex index,
            Journal journal,
            SegmentPreallocator spares,
            FileSnapshots snapshots,
            @Nullable DamageListener listener) {
        this.directory = directory;
        this.index = index;
        this.journal = journal;
        this.spares = spares;
        this.snapshots = snapshots;
        this.listener = listener;
        this.knownSnapshots = snapshots.whole();
    }

    /** Runs the periodic check if it is due. */
    public void poll(boolean hasClock) throws IOException {
        if (hasClock ? System.nanoTime() - checkedNanos >= INTERVAL_NANOS : ++polls >= POLLS_PER_CHECK) {
            run(SNAPSHOTS_PER_CHECK);
        }
    }

    /**
     * Runs one check.
     *
     * @param snapshotsMax how many intact snapshot files to examine at most
     * @throws IOException if a repair fails. A file that cannot be examined is left to the next check
     */
    public void run(int snapshotsMax) throws IOException {
        List<Segment> segments = index.segments();
        restoreLock();
        spares.dropLostSpares();
        try {
            directory.diskReserve().check();
            findLost(segments);
        } catch (IOException e) {
            LOG.debug("{}: the files could not be checked", directory.disk().describe(""), e);
        }
        boolean isActiveLost = segments.get(segments.size() - 1).isLost;
        if (isActiveLost) {
            journal.sync(); // This fixes the end of the segment.
        }
        reportLost(segments); // A status does not wait for the repairs, which can take seconds.
        directory.restoreMetadata();
        directory.diskReserve().ensureMinimum();
        if (isActiveLost) {
            journal.roll();
        }
        snapshots.checkFiles(snapshotsMax);
        List<SnapshotStore.Id> now = snapshots.whole();
        if (!now.equals(knownSnapshots) && directory.manifest().durable() < journal.durable()) {
            journal.recordBounds(); // The records that a snapshot covers can then be lost without harm.
        }
        knownSnapshots = now;
        checkedNanos = System.nanoTime();
        polls = 0;
    }

    private void restoreLock() throws IOException {
        Disk disk = directory.disk();
        if (disk.hasLostLock(StorageDirectory.LOCK)) {
            directory.checkNotTakenOver();
            String path = disk.describe(StorageDirectory.LOCK);
            LOG.warn("{}: was deleted, moved or replaced by another program, and is locked again", path);
            if (!disk.renewLock(StorageDirectory.LOCK)) {
                throw StorageErrors.inUse(path);
            }
        }
    }

    private void findLost(List<Segment> segments) throws IOException {
        for (int i = 0; i < segments.size(); i++) {
            Segment segment = segments.get(i);
            if (!segment.isLost
                    && !(i + 1 < segments.size() ? isWhole(segment, segments.get(i + 1)) : journal.isInPlace())) {
                LOG.warn(
                        "{}: was deleted, moved, shortened or replaced. The node replaces the lost data by taking a snapshot."
                                + " Make sure that no other program changes this directory",
                        directory.disk().describe(segment.name));
                segment.isLost = true;
            }
        }
    }

    private boolean isWhole(Segment sealed, Segment next) throws IOException {
        try (DiskFile file = sealed.open(directory.disk())) {
            return !sealed.wasReplaced && file.size() >= next.header.previousEnd();
        }
    }

    /** Reports the newest of the lost segments that have not been reported yet. */
    private void reportLost(List<Segment> segments) {
        boolean isNewest = true;
        for (int i = segments.size() - 1; i >= 0; i--) {
            Segment segment = segments.get(i);
            if (listener != null && segment.isLost && reported.add(segment) && isNewest) {
                isNewest = false;
                String file = directory.disk().describe(segment.name);
                listener.journalDamaged(
                        file,
                        i + 1 < segments.size() ? segments.get(i + 1).header.logicalStart() : journal.durable());
            }
        }
        reported.retainAll(segments);
    }
}
