package dev.multipaxos.storage.directory;

import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.ChainedCrc;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.io.Writes;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Preallocates the next segment at its full size, so that an fsync need not update the file size. A preallocated
 * segment is called a spare. If the file of a trimmed segment is available, that file is recycled as a spare. Otherwise
 * a new file is filled with zeros. Spares are prepared in the background, and the storage thread takes them. The {@link
 * DiskReserve} is a file that holds space for use on a full disk. This class also grows that file to its full size. If
 * a spare or the reserve cannot be created, the disk is reported as full, long before the active segment fills up,
 * unless the process has merely run out of descriptors or memory.
 */
public final class SegmentPreallocator {
    private static final OneLineLog LOG = OneLineLog.of(SegmentPreallocator.class);

    /** While free space does not increase, {@link #retry} makes only one attempt in this many calls. */
    private static final int RETRIES_SKIPPED_MAX = 16;

    /**
     * The maximum number of spares. A trim usually frees two segments, and one spare may already exist at that time.
     */
    private static final int READY_MAX = 3;

    private final Disk disk;
    private final IdentityFile identityFile;
    private final Executor background;
    private final LongSupplier random;
    private final int bytes;
    private final DiskReserve diskReserve;
    private final SpaceGauge gauge;
    private final BackgroundDeleter backgroundDeleter;

    // The following fields are guarded by this.
    private boolean scheduled; // Whether a preallocation was scheduled and has not started yet.
    private boolean making;
    // Whether the last attempt failed. If so, attempts pause, so as not to fill the disk repeatedly.
    private boolean failed;
    private long usableAtLastAttempt; // The free space at the last attempt.
    private int retriesSkipped; // The number of retries skipped since the last attempt.
    private final Deque<Spare> ready = new ArrayDeque<>();
    private volatile boolean closing;

    public SegmentPreallocator(
            StorageDirectory directory,
            Executor background,
            LongSupplier random,
            int segmentBytes,
            SpaceGauge gauge,
            BackgroundDeleter backgroundDeleter)
            throws IOException {
        this.disk = directory.disk();
        this.identityFile = directory.owner();
        this.background = background;
        this.random = random;
        this.bytes = segmentBytes;
        this.diskReserve = directory.diskReserve();
        this.gauge = gauge;
        this.backgroundDeleter = backgroundDeleter;
    }

    /**
     * A file that may become a segment.
     *
     * @param segment the id that the segment will have
     * @param bytes the size of the file; this size has already been made durable
     * @param usedBefore true if the file is a recycled segment; false if it has been filled with zeros and fsynced
     * @param file the open file
     * @param key the {@linkplain Disk#fileKey key} of that file
     */
    public record Spare(
            long segment,
            int bytes,
            boolean usedBefore,
            DiskFile file,
            @Nullable Object key) {
        public String name() {
            return Segment.name(segment);
        }
    }

    /** Schedules the creation of the next segment and of the reserve, unless they already exist. */
    public void prepare() {
        synchronized (this) {
            if (scheduled || making || failed || closing || isPrepared()) {
                return;
            }
            scheduled = true;
        }
        long segment = StorageDirectory.nonZero(random);
        background.execute(() -> make(segment));
    }

    /**
     * {@return whether the reserve must be extended to its full size} On a full disk, recovery may have to copy the
     * journal's last records (its tail) into the reserve. Once the journal is long, its tail may not fit into a minimal
     * reserve.
     */
    public boolean needsWholeReserve(long journalBytes) {
        return journalBytes > DiskReserve.MINIMAL_SEGMENT_BYTES / 2 && !diskReserve.isFull();
    }

    /**
     * {@return the total size of the spares, plus that of the new segments that would fit into the free space} The
     * reserve is not counted.
     */
    public synchronized long availableBytes() {
        long usable = Math.min(gauge.space().usableBytes(), Long.MAX_VALUE / 2);
        return (ready.size() + Math.max(0, usable - DiskReserve.SMALL_BYTES) / bytes) * bytes;
    }

    private synchronized boolean isPrepared() {
        return !ready.isEmpty() && diskReserve.isFull();
    }

    /**
     * Retries a failed preallocation if free space has increased. If free space has not increased, the preallocation is
     * still retried periodically. It may have failed because of a limit, such as a quota, that the reported free space
     * does not reflect. Called about once a second.
     */
    public void retry() {
        deleteSurplus();
        synchronized (this) {
            if (!failed) {
                return;
            }
            boolean more = gauge.space().usableBytes() - usableAtLastAttempt >= bytes;
            if (!isPrepared() && !more && ++retriesSkipped < RETRIES_SKIPPED_MAX) {
                return;
            }
            failed = false;
        }
        prepare();
        if (isPrepared()) {
            made(true, false); // A trimmed segment was recycled as a spare in the meantime.
        }
    }

    private void make(long segment) {
        boolean wanted;
        synchronized (this) {
            if (!scheduled) {
                return; // The storage thread needed a segment before this task started, and cancelled the task.
            }
            scheduled = false;
            wanted = ready.isEmpty();
            making = wanted;
        }
        if (!wanted || makeSpare(segment)) {
            makeReserve();
        }
    }

    private boolean makeSpare(long segment) {
        Spare spare = null;
        boolean isProcessLimit = false;
        try {
            if (hasSpaceFor(bytes)) {
                spare = create(segment, bytes);
            }
        } catch (IOException | OutOfMemoryError e) {
            // The storage thread tries again when it needs the segment. If it gets no segment then, the storage fails
            // permanently.
            isProcessLimit = onFailure(Segment.name(segment), "the next segment could not be preallocated", e);
        } finally {
            boolean another;
            synchronized (this) {
                another = !ready.isEmpty();
            }
            made(spare != null || another || closing, isProcessLimit);
            keep(spare);
            synchronized (this) {
                making = false;
                notifyAll();
            }
        }
        return spare != null;
    }

    private void keep(@Nullable Spare spare) {
        if (spare == null) {
            return;
        }
        synchronized (this) {
            if (!closing) {
                ready.add(spare);
                notifyAll();
                return;
            }
        }
        discard(spare);
    }

    private void makeReserve() {
        boolean done = diskReserve.isFull();
        boolean isProcessLimit = false;
        try {
            if (!done && hasSpaceFor(bytes + DiskReserve.SMALL_BYTES)) { // Leave space for the metadata files.
                diskReserve.make(() -> closing);
                done = true;
            }
        } catch (IOException | OutOfMemoryError e) {
            isProcessLimit = onFailure(DiskReserve.FILE, "the file that reserves disk space could not be created", e);
        } finally {
            made(done, isProcessLimit);
        }
    }

    /** Reports why a file could not be created, and returns whether the cause is a limit of the process. */
    private boolean onFailure(String name, String what, Throwable cause) {
        LOG.warn("{}: {}: {}", disk.describe(name), what, FileErrors.explain(cause), cause);
        gauge.creationFailed(cause);
        return FileErrors.isProcessLimit(cause);
    }

    /**
     * Records the result of an attempt. The {@link SpaceGauge} is updated first. If a thread finds no spare segment, it
     * therefore also sees that the disk is full.
     *
     * @param isProcessLimit whether the attempt lacked descriptors or memory, which says nothing about the disk
     */
    private void made(boolean done, boolean isProcessLimit) {
        if (done || !isProcessLimit) {
            gauge.segmentMade(done);
        }
        synchronized (this) {
            failed = !done;
            usableAtLastAttempt = gauge.space().usableBytes();
            retriesSkipped = 0;
        }
    }

    /**
     * Returns a file of at least the given size. This is a spare if a suitable spare is ready or being prepared.
     * Otherwise a new file is created.
     */
    public Spare take(int bytesMin) throws IOException {
        dropLostSpares();
        Spare spare;
        synchronized (this) {
            scheduled = false;
            while (making && ready.isEmpty()) {
                try {
                    wait();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new InterruptedIOException("the storage thread was interrupted, which is not allowed");
                }
            }
            spare = ready.peek();
            if (spare != null && spare.bytes() >= bytesMin) {
                return ready.remove();
            }
        }
        spare = createOrReserve(StorageDirectory.nonZero(random), bytesMin);
        if (spare == null) {
            throw new IOException("the storage is being closed");
        }
        return spare;
    }

    private @Nullable Spare createOrReserve(long segment, int bytesMin) throws IOException {
        int size = Math.max(bytes, bytesMin);
        IOException full = null;
        if (hasSpaceFor(size)) {
            try {
                Spare created = create(segment, size);
                made(true, false);
                return created;
            } catch (IOException e) {
                if (FileErrors.isProcessLimit(e)) {
                    throw e; // The reserve is kept for a full disk.
                }
                full = e;
                gauge.creationFailed(e);
            }
        }
        made(false, false);
        DiskFile reserved = diskReserve.become(Segment.name(segment), bytesMin);
        if (reserved != null) {
            return new Spare(
                    segment, Math.toIntExact(reserved.size()), false, reserved, disk.fileKey(Segment.name(segment)));
        } else if (full != null) {
            throw full;
        }
        return create(segment, size); // This either uses the last free bytes or throws the file system's error.
    }

    /**
     * Returns whether a file of this size would leave enough space for the small metadata files. The answer is based on
     * the free space that the file system reports.
     */
    private boolean hasSpaceFor(int size) {
        gauge.measure();
        return gauge.space().usableBytes() - DiskReserve.SMALL_BYTES >= size;
    }

    /** {@return the file, or null if the storage is being closed} */
    private @Nullable Spare create(long segment, int size) throws IOException {
        String name = Segment.name(segment);
        DiskFile file = disk.create(name);
        boolean done = false;
        Object key;
        try {
            key = disk.fileKey(name);
            if (Writes.preallocate(disk, name, file, size, () -> closing)) {
                file.sync(true);
                disk.syncDirectory();
                done = true;
            }
        } finally {
            if (!done) {
                discard(name, file);
            }
        }
        return done ? new Spare(segment, size, false, file, key) : null;
    }

    /**
     * Recycles the file of a trimmed segment, unless there are enough spares or disk space is low. The file's old
     * content cannot be mistaken for records of the new segment ({@link ChainedCrc}). The file must have been written
     * by this process, and all of its fsyncs must have succeeded. After a failed fsync, new writes to the same offsets
     * might not reach the disk.
     *
     * @param trimmed the name of the file. The manifest on disk must no longer list this file
     * @return false if the file still exists under that name and must be deleted
     */
    public boolean recycle(String trimmed) {
        long segment = StorageDirectory.nonZero(random);
        String finished = Segment.name(segment);
        String name = trimmed;
        DiskFile file = null;
        try {
            if (!wantsMore() || size(trimmed) != bytes) {
                return false;
            }
            disk.rename(trimmed, TailCopy.unfinished(finished));
            name = TailCopy.unfinished(finished);
            // Make the rename durable before writing, so that a crash cannot leave the modified file under its old
            // name.
            disk.syncDirectory();
            file = disk.open(name, true);
            Object key = disk.fileKey(name);
            Writes.all(file, SegmentHeader.waiting(identityFile, segment, bytes).encode(), 0);
            file.sync(false);
            disk.rename(name, finished);
            name = finished;
            disk.syncDirectory();
            keep(new Spare(segment, bytes, true, file, key));
            return true;
        } catch (IOException e) {
            LOG.warn("{}: this trimmed segment could not be recycled, and is deleted", disk.describe(trimmed), e);
            if (file != null) {
                close(file);
            }
            if (name.equals(trimmed)) {
                return false;
            }
            StorageDirectory.deleteIfPossible(disk, name);
            return true;
        }
    }

    private synchronized boolean wantsMore() {
        int made = ready.size() + (making ? 1 : 0);
        return !closing && made < READY_MAX && isPlenty();
    }

    private boolean isPlenty() {
        return gauge.space().level() == DiskSpace.Level.PLENTY;
    }

    /** Deletes all spares but one if disk space is low. */
    private void deleteSurplus() {
        List<Spare> surplus = new ArrayList<>();
        synchronized (this) {
            while (ready.size() > 1 && !isPlenty()) {
                surplus.add(ready.removeLast());
            }
        }
        if (!surplus.isEmpty()) {
            surplus.forEach(spare -> close(spare.file()));
            backgroundDeleter.remove(surplus.stream().map(Spare::name).toList(), name -> false);
        }
    }

    private long size(String name) throws IOException {
        try (DiskFile file = Segment.open(disk, name)) {
            return file.size();
        }
    }

    /** Forgets the spares that another program has deleted, shortened or replaced. Called by the storage thread. */
    public void dropLostSpares() {
        List<Spare> spares;
        synchronized (this) {
            spares = List.copyOf(ready);
        }
        for (Spare spare : spares) {
            try {
                if (size(spare.name()) < spare.bytes() || !Objects.equals(spare.key(), disk.fileKey(spare.name()))) {
                    synchronized (this) {
                        ready.remove(spare);
                    }
                    close(spare.file());
                    StorageDirectory.deleteIfPossible(disk, spare.name());
                }
            } catch (IOException e) {
                LOG.debug("{}: could not be checked", disk.describe(spare.name()), e);
            }
        }
    }

    /** Stops preallocating, and deletes the spares. Called by {@code FileStorage.close}. */
    public void close() {
        List<Spare> unused;
        synchronized (this) {
            closing = true;
            unused = List.copyOf(ready);
            ready.clear();
        }
        unused.forEach(this::discard);
    }

    private void discard(Spare spare) {
        discard(spare.name(), spare.file());
    }

    private void close(DiskFile file) {
        try {
            file.close();
        } catch (IOException e) {
            LOG.debug("{}: a file could not be closed", disk.describe(""), e);
        }
    }

    private void discard(String name, DiskFile file) {
        try {
            file.close();
            disk.delete(name);
        } catch (IOException e) {
            LOG.warn("{}: an unused segment could not be removed; the next start removes it", disk.describe(name), e);
        }
    }
}
