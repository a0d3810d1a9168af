package dev.multipaxos.storage.directory;

import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DiskSpace.Level;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the free space of the disk. Below {@code warnBytes} the level is {@link Level#LOW}. Below {@code stopBytes},
 * or if the next segment cannot be created, it is {@link Level#FULL}. The disk stays full until free space is halfway
 * back to {@code warnBytes}, so that creating one segment cannot cause repeated leader changes. Thread-safe.
 */
public final class SpaceGauge {
    private static final Logger LOG = LoggerFactory.getLogger(SpaceGauge.class);

    /** On a large volume, a warning is raised when fewer than this many segments fit. */
    private static final int WARN_SEGMENTS = 16;

    /** On a large volume, values are rejected when fewer than this many segments fit. */
    private static final int STOP_SEGMENTS = 4;

    /**
     * On a smaller volume, both watermarks are capped at the volume size divided by this number. The stop watermark is
     * still at least one segment, and the warning watermark at least 1.5 times the stop watermark.
     */
    private static final int VOLUME_PART = 5;

    /**
     * The minimum volume size in segments: the active one, the previous one until a snapshot covers it, the next one,
     * the reserve, one that must stay free, and one for snapshots and small files. A smaller volume could not accept
     * values for long.
     */
    private static final int VOLUME_SEGMENTS_MIN = 6;

    private final Disk disk;
    private final boolean hasConfiguredWatermarks;

    private long warnBytes; // This field and the following ones are guarded by this.
    private long stopBytes;
    private int segmentBytes;
    private boolean stuck; // Whether the next segment could not be created.
    private boolean hasMeasurementFailed; // Whether the file system has failed to report the free space.
    private volatile DiskSpace space = DiskSpace.PLENTY;

    /**
     * Creates a gauge for a disk.
     *
     * @param warnBytes the free space below which the disk is low; 0 derives it from the volume size
     * @param stopBytes the free space below which the disk is full; 0 derives it from the volume size
     */
    public SpaceGauge(Disk disk, long warnBytes, long stopBytes) {
        this.disk = disk;
        this.hasConfiguredWatermarks = stopBytes > 0;
        this.warnBytes = warnBytes;
        this.stopBytes = stopBytes;
    }

    /** {@return the latest measurement} */
    public DiskSpace space() {
        return space;
    }

    /**
     * Sets the size of new segments. Unless the watermarks were configured, they are derived from it and the volume
     * size.
     *
     * @param used whether the directory already holds a storage, which is opened regardless of the volume size
     * @throws IOException if the volume is too small for segments of this size
     */
    public synchronized void setSegmentBytes(int bytes, boolean used) throws IOException {
        segmentBytes = bytes;
        if (!hasConfiguredWatermarks) {
            long volume = volumeBytes();
            if (volume / VOLUME_SEGMENTS_MIN < bytes) {
                StorageException tooSmall = tooSmall(volume, bytes);
                if (!used) {
                    throw tooSmall;
                }
                LOG.warn("{}", tooSmall.getMessage());
            }
            long part = volume / VOLUME_PART;
            stopBytes = Math.min((long) STOP_SEGMENTS * bytes, Math.max(part, bytes));
            warnBytes = Math.min((long) WARN_SEGMENTS * bytes, Math.max(part, stopBytes + stopBytes / 2));
        }
        measure();
    }

    private long volumeBytes() {
        try {
            return disk.volumeBytes();
        } catch (IOException e) {
            LOG.warn("{}: the size of the volume cannot be determined; assuming that it is large", path(), e);
            return Long.MAX_VALUE;
        }
    }

    private StorageException tooSmall(long volume, int segment) {
        long fitting = volume / VOLUME_SEGMENTS_MIN / SegmentHeader.COPY_BYTES * SegmentHeader.COPY_BYTES;
        return new StorageException(
                Code.IO_FAILED,
                path() + ": the volume has " + volume + " bytes, and segments of " + segment + " bytes need "
                        + (long) VOLUME_SEGMENTS_MIN * segment + ". Use a larger volume"
                        + (fitting < Segment.BYTES_MIN
                                ? "."
                                : ", or segments of at most " + fitting + " bytes (FileStorage.withSegmentBytes)."),
                null);
    }

    /**
     * Returns whether the watermarks leave so little space that another writer could use it up unnoticed. In that case
     * the next segment and the reserve must not be created late.
     */
    public synchronized boolean isSmallVolume() {
        return !hasConfiguredWatermarks && stopBytes < (long) STOP_SEGMENTS * segmentBytes;
    }

    /**
     * Measures free space. On failure the last value is kept, and only a failed segment creation reveals a full disk.
     */
    public synchronized void measure() {
        long usable = space.usableBytes();
        try {
            usable = disk.usableBytes();
        } catch (IOException e) {
            if (!hasMeasurementFailed) {
                LOG.warn("{}: the free space cannot be determined", path(), e);
            }
            hasMeasurementFailed = true;
        }
        Level level = level(usable);
        space = new DiskSpace(level, usable, reason(level, usable));
    }

    /** Records whether the next segment could be created. */
    synchronized void segmentMade(boolean made) {
        stuck = !made;
        measure();
    }

    private Level level(long usable) {
        if (stuck || usable < (space.isFull() ? resumeBytes() : stopBytes)) {
            return Level.FULL;
        }
        return usable < warnBytes ? Level.LOW : Level.PLENTY;
    }

    private long resumeBytes() {
        return stopBytes + (warnBytes - stopBytes) / 2;
    }

    private String reason(Level level, long usable) {
        if (level == Level.PLENTY) {
            return "";
        }
        if (stuck && usable >= stopBytes) {
            return "the next segment or the reserve, " + segmentBytes
                    + " bytes each, could not be created; see FileStorage.withSegmentBytes";
        }
        return "values are refused below " + stopBytes + " free bytes and accepted again from " + resumeBytes()
                + ", and the warning threshold is " + warnBytes + "; see FileStorage.withSpaceWatermarks";
    }

    private String path() {
        return disk.describe("");
    }
}
