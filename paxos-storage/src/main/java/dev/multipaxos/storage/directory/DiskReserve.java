package dev.multipaxos.storage.directory;

import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.io.RedundantFile;
import dev.multipaxos.storage.io.SpareSpace;
import dev.multipaxos.storage.io.Writes;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code RESERVE}, which sets disk space aside. The file is filled with zeros so that no other program can
 * take that space. On a full disk, the file is renamed and becomes the next segment. If the disk has no space for a new
 * version of a small metadata file, the reserve is shortened to provide that space.
 *
 * <p>A full-size reserve has the size of a segment plus {@link #SMALL_BYTES}. Writing that much would delay startup, so
 * only a minimal reserve is created at startup. {@link SegmentPreallocator} extends the reserve to full size when the
 * journal grows. Thread-safe.
 */
public final class DiskReserve implements SpareSpace {
    public static final String FILE = "RESERVE";

    /** The space needed to replace the small metadata files, with a margin. */
    public static final int SMALL_BYTES = 64 * 1024;

    /** A minimal reserve has space for a segment of this size, or of the configured segment size if that is smaller. */
    static final int MINIMAL_SEGMENT_BYTES = 1024 * 1024;

    private static final int PAGE_BYTES = SegmentHeader.COPY_BYTES;

    /**
     * After a failed attempt, this many calls to {@link #ensureMinimum} return without trying again, because a disk
     * quota can make every attempt fail.
     */
    private static final int SKIPS_AFTER_FAILURE = 16;

    private static final OneLineLog LOG = OneLineLog.of(DiskReserve.class);

    private final Disk disk;
    private final int segmentBytes;
    private final int wholeBytes;
    private volatile long size; // The file size, in whole pages; 0 if there is no file.
    private int skipsLeft; // guarded by this

    DiskReserve(Disk disk, int segmentBytes) {
        this.disk = disk;
        this.segmentBytes = segmentBytes;
        this.wholeBytes = segmentBytes + SMALL_BYTES;
    }

    /**
     * Reuses the reserve file that an earlier process left. The file is deleted instead if it is too large or does not
     * consist of whole pages.
     */
    synchronized void open() throws IOException {
        size = 0;
        if (!disk.list().contains(FILE)) {
            return;
        }
        try (DiskFile file = disk.open(FILE, false)) {
            size = file.size();
        }
        if (size % PAGE_BYTES != 0 || size > wholeBytes) {
            disk.delete(FILE);
            size = 0;
        }
        releaseSpace(0);
    }

    /** Notices if another program has deleted or shortened the file, so that the reserve is created again. */
    public void check() throws IOException {
        try (DiskFile file = Segment.open(disk, FILE)) {
            if (file.size() >= size) {
                return;
            }
        }
        open();
    }

    /** {@return whether the reserve has its full size} Does not block. */
    boolean isFull() {
        return size == wholeBytes;
    }

    /** {@return whether any of the reserve is left} Does not block. */
    public boolean exists() {
        return size > 0;
    }

    /** {@return the size of the segment that a minimal reserve becomes} */
    int minimalSegmentBytes() {
        return Math.min(segmentBytes, MINIMAL_SEGMENT_BYTES);
    }

    /**
     * Enlarges the reserve to its minimum size if it is smaller. If the disk lacks the space, the reserve is made as
     * large as the space allows. A failure is only logged.
     */
    public void ensureMinimum() {
        int minimum = minimalSegmentBytes() + SMALL_BYTES;
        if (size >= minimum) {
            return;
        }
        synchronized (this) {
            if (skipsLeft > 0) {
                skipsLeft--;
                return;
            }
            long bytes = wholePages(Math.min(minimum, usableBytes()));
            try {
                if (bytes > size) {
                    replace(bytes, () -> false);
                }
            } catch (IOException e) {
                skipsLeft = SKIPS_AFTER_FAILURE;
                LOG.warn(
                        "{}: the file that reserves disk space could not be created; the storage will retry",
                        disk.describe(FILE),
                        e);
            }
        }
    }

    /**
     * Extends the reserve to its full size.
     *
     * @param cancelled checked between two writes; returns true to abort
     */
    synchronized void make(BooleanSupplier cancelled) throws IOException {
        if (!isFull()) {
            replace(wholeBytes, cancelled);
        }
    }

    /**
     * Replaces the reserve by writing and renaming a new file. The old file is not extended in place, because a crash
     * could then leave non-zero bytes in the reserve.
     */
    private void replace(long bytes, BooleanSupplier cancelled) throws IOException {
        String temporary = FILE + RedundantFile.TEMPORARY;
        if (disk.list().contains(temporary)) {
            disk.delete(temporary);
        }
        boolean done = false;
        try (DiskFile file = disk.create(temporary)) {
            if (Writes.preallocate(disk, temporary, file, bytes, cancelled)) {
                file.sync(true);
                done = true;
            }
        } finally {
            if (!done) {
                disk.delete(temporary);
            }
        }
        if (done) {
            disk.rename(temporary, FILE);
            disk.syncDirectory();
            size = bytes;
            skipsLeft = 0;
        }
    }

    /**
     * Turns the reserve into a segment. A part of its space is released, so that the manifest can be rewritten to list
     * that segment.
     *
     * @param name the name of the segment
     * @param bytesMin the minimum size of the segment
     * @return the segment's file, or null if the reserve is too small. The file contains only zeros, and may be smaller
     *     than other segments
     */
    synchronized @Nullable DiskFile become(String name, int bytesMin) throws IOException {
        check();
        long bytes = Math.min(segmentBytes, size - lackingBytes(manifestBytes()));
        if (bytes < Math.max(bytesMin, Segment.BYTES_MIN)) {
            return null;
        }
        LOG.warn(
                "{}: the disk is full, so the file that reserves disk space becomes the next journal segment",
                disk.describe(FILE));
        shrinkTo(bytes);
        disk.rename(FILE, name);
        size = 0;
        disk.syncDirectory();
        return disk.open(name, true);
    }

    private long manifestBytes() throws IOException {
        if (!disk.list().contains(Manifest.FILE)) {
            return 0;
        }
        try (DiskFile file = disk.open(Manifest.FILE, false)) {
            return file.size();
        }
    }

    /**
     * Writes a small file. If the disk is full, space is first released from the reserve. Another program may take the
     * released space before the write does. In that case, twice as much space is released and the write is retried,
     * until the reserve is used up.
     *
     * @param write must be safe to repeat after a failure
     */
    @Override
    public void withSpaceFor(int bytes, SmallWrite write) throws IOException {
        for (long room = bytes; ; room *= 2) {
            releaseSpace(room);
            try {
                write.run();
                return;
            } catch (IOException e) {
                if (!exists() || lackingBytes(room) == 0) {
                    throw e;
                }
            }
        }
    }

    /**
     * Releases space from the reserve for a file. This method takes the lock only if the disk is full, because {@link
     * #make} holds the lock for a long time.
     */
    private void releaseSpace(long bytes) throws IOException {
        if (exists() && usableBytes() < Math.max(SMALL_BYTES, bytes + PAGE_BYTES)) {
            synchronized (this) {
                shrinkTo(segmentBytes);
                shrinkTo(Math.max(0, size - lackingBytes(bytes)));
            }
        }
    }

    /**
     * {@return how many more bytes must be free to write a small file} The result allows for the file to grow by one
     * page, and counts only whole pages as free.
     */
    private long lackingBytes(long fileBytes) {
        return fileBytes == 0 ? 0 : Math.max(0, fileBytes + PAGE_BYTES - wholePages(usableBytes()));
    }

    private long usableBytes() {
        try {
            return disk.usableBytes();
        } catch (IOException e) {
            LOG.debug("{}: the free space is unknown", disk.describe(""), e); // SpaceGauge logs one warning for this.
            return Long.MAX_VALUE;
        }
    }

    private static long wholePages(long bytes) {
        return bytes / PAGE_BYTES * PAGE_BYTES;
    }

    private void shrinkTo(long bytes) throws IOException {
        if (size > bytes) {
            try (DiskFile file = disk.open(FILE, true)) {
                file.truncate(bytes);
                size = bytes;
                file.sync(true); // The file system reuses the space only after the truncation is durable.
            }
        }
    }
}
