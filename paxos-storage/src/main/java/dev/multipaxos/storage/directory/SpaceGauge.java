package dev.multipaxos.storage.directory;

import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DiskSpace.Level;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;

/**
 * Tracks the free space of the disk. Below {@code warnBytes} the level is {@link Level#LOW}. Below {@code stopBytes},
 * or if the next segment cannot be created, the level is {@link Level#FULL}. These two thresholds are called
 * watermarks. The level stays full until free space has risen halfway from {@code stopBytes} to {@code warnBytes}.
 * Without this margin, creating one segment could make the disk full again. That could cause repeated leader changes,
 * because a node with a full disk does not lead. Thread-safe.
 */
public final class SpaceGauge {
    private static final OneLineLog LOG = OneLineLog.of(SpaceGauge.class);

    /** On a large volume, a warning is raised if there is space for fewer than this many segments. */
    static final int WARN_SEGMENTS = 16;

    /** On a large volume, the node accepts no new log values if there is space for fewer than this many segments. */
    private static final int STOP_SEGMENTS = 4;

    /**
     * On a smaller volume, both watermarks are capped at the volume size divided by this number. Despite this cap, the
     * stop watermark is at least one segment, and the warning watermark is at least 1.5 times the stop watermark.
     */
    private static final int VOLUME_PART = 5;

    /**
     * The minimum volume size, in segments. Three of the six are needed for the journal: the active segment, the next
     * segment, and the previous segment, which is kept until a snapshot covers it. Of the other three, one is the
     * {@link DiskReserve}, one must stay free, and one is for snapshots and small files. A smaller volume could not
     * accept values for long.
     */
    private static final int VOLUME_SEGMENTS_MIN = 6;

    private final Disk disk;
    private final boolean hasConfiguredWatermarks;

    private long warnBytes; // This field and the following ones are guarded by this.
    private long stopBytes;
    private int segmentBytes;
    private boolean stuck; // Whether the next segment could not be created.
    private String obstacle = ""; // Why it could not be created, if a cause other than space is known.
    private boolean hasMeasurementFailed; // Whether the file system has failed to report the free space.
    private volatile DiskSpace space = DiskSpace.PLENTY;

    /**
     * Creates a gauge for a disk.
     *
     * @param warnBytes disk space counts as low if fewer bytes than this are free; if 0, the threshold is derived from
     *     the volume size
     * @param stopBytes the disk counts as full if fewer bytes than this are free; if 0, the threshold is derived from
     *     the volume size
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
     * Sets the size of new segments. Unless the watermarks were configured, they are derived from the segment size and
     * the volume size.
     *
     * @param used whether the directory has already been formatted. A formatted directory is opened even if the volume
     *     is too small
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
     * Returns whether the watermarks are so low that another program could use up the remaining space between two
     * measurements. In that case, the next segment and the reserve must be created early.
     */
    public synchronized boolean isSmallVolume() {
        return !hasConfiguredWatermarks && stopBytes < (long) STOP_SEGMENTS * segmentBytes;
    }

    /**
     * Measures free space. If the measurement fails, the previous value is kept. A full disk is then detected only when
     * a segment cannot be created.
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
        if (made) {
            obstacle = "";
        }
        measure();
    }

    /** Records why a file could not be created. More space does not help against some errors. */
    synchronized void creationFailed(Throwable cause) {
        obstacle = FileErrors.lack(cause) == null ? "" : FileErrors.explain(cause);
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
        if (stuck && usable >= stopBytes && !obstacle.isEmpty()) {
            return "space is not the problem, but the next file could not be created: " + obstacle;
        }
        if (stuck && usable >= stopBytes) {
            return "the next segment or the reserve file, " + segmentBytes
                    + " bytes each, could not be created; see FileStorage.withSegmentBytes";
        }
        return "values are refused below " + stopBytes + " free bytes and accepted again from " + resumeBytes()
                + ", and the warning threshold is " + warnBytes + "; see FileStorage.withSpaceWatermarks";
    }

    private String path() {
        return disk.describe("");
    }
}
