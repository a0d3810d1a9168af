package dev.multipaxos.sql.store;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a database file is measured, and when it is rebuilt. Both read the whole file, so each must be justified
 * by the writes since the last one. The caller supplies the time.
 */
public final class RebuildPolicy {
    private static final double RATIO_MAX = 1.2; // the tolerated size, as a multiple of the compact size
    private static final long GAIN_BYTES_MIN = 256 << 10;
    private static final int CHANGED_FRACTION = 32; // The file is measured again once 1/32 of its size was written.
    private static final long MEASURE_NANOS_MIN = TimeUnit.SECONDS.toNanos(10);
    private static final long GROWTH_NANOS_MIN = TimeUnit.MINUTES.toNanos(10);
    private static final long RETRY_NANOS_MIN = TimeUnit.SECONDS.toNanos(10);
    private static final long RETRY_NANOS_MAX = TimeUnit.DAYS.toNanos(1);

    private @Nullable PageUsage usage; // null if the current file has not been measured
    private long changedBytes; // since the last measurement
    private long unreturnableBytes;
    private long peakBytes = Long.MAX_VALUE; // the largest compact size since the last rebuild
    private double residualRatio = 1; // what a rebuild without gain has shown to be unavoidable
    private long retryDelayNanos;

    private long measureAtNanos; // the earliest measurement while writes continue
    private long growthAtNanos; // the earliest rebuild of a database that has not lost data
    private long retryAtNanos;

    public RebuildPolicy(long nowNanos) {
        measureAtNanos = nowNanos + MEASURE_NANOS_MIN;
        growthAtNanos = nowNanos;
        retryAtNanos = nowNanos;
    }

    /** Records that pages were written or returned. */
    public void changed(long bytes) {
        changedBytes += bytes;
    }

    /** Records the size of the free pages that the file cannot return. Freeing a page does not write it. */
    public void hasUnreturnable(long bytes) {
        changedBytes += Math.max(0, bytes - unreturnableBytes);
        unreturnableBytes = bytes;
    }

    /**
     * {@return the free space that a rebuild must leave} It may use half of a disk's last free space, because the disk
     * may stay full without it.
     */
    public static long floorBytes(long usableBytes, long reservedBytes) {
        return Math.min(reservedBytes, usableBytes / 2);
    }

    /** {@return whether the file should be measured} */
    public boolean needsMeasuring(boolean quiet, long nowNanos) {
        return (usage == null || changedBytes > usage.bytes() / CHANGED_FRACTION)
                && (quiet || nowNanos - measureAtNanos >= 0)
                && nowNanos - retryAtNanos >= 0;
    }

    public void measured(PageUsage measured, long startNanos, long nowNanos) {
        usage = measured;
        changedBytes = 0;
        peakBytes = Math.max(peakBytes, measured.neededBytes());
        residualRatio = Math.max(1, Math.min(residualRatio, measured.ratio()));
        measureAtNanos = nowNanos + Math.max(MEASURE_NANOS_MIN, 20 * (nowNanos - startNanos));
    }

    /**
     * {@return the measurement that calls for a rebuild now; null if there is none}
     *
     * @param pinnedWalBytes the size of a write-ahead log that readers keep from being truncated. A new file has a new
     *     log, and is worth its cost once that log is larger than the copy
     */
    public @Nullable PageUsage due(long pinnedWalBytes, long nowNanos) {
        PageUsage last = usage;
        if (last == null || nowNanos - retryAtNanos < 0) {
            return null;
        }
        boolean wasteful =
                last.ratio() > RATIO_MAX * residualRatio && last.bytes() - last.neededBytes() > GAIN_BYTES_MIN;
        // A few random inserts split all the full pages of a rebuilt index, so growth alone rarely calls for a rebuild.
        boolean justified = last.neededBytes() < 0.95 * (double) peakBytes || nowNanos - growthAtNanos >= 0;
        return !last.shrinksInPlace() || (wasteful && justified) || pinnedWalBytes > last.neededBytes() ? last : null;
    }

    /** Records a rebuild of a file, and the size that its copy had before any later writes. */
    public void rebuilt(PageUsage before, long copyBytes, long startNanos, long nowNanos) {
        usage = null;
        peakBytes = before.neededBytes();
        residualRatio = copyBytes > 0.9 * (double) before.bytes() ? (double) copyBytes / before.neededBytes() : 1;
        retryDelayNanos = 0;
        growthAtNanos = nowNanos + Math.max(GROWTH_NANOS_MIN, 100 * (nowNanos - startNanos));
    }

    /** Records that an attempt was given up, because a snapshot or a large transaction has outdated it. */
    public void outdated() {
        usage = null;
    }

    /** Records a failed attempt. Each further failure doubles the delay. */
    public void failed(long startNanos, long nowNanos) {
        usage = null;
        long leastNanos = Math.max(RETRY_NANOS_MIN, nowNanos - startNanos);
        retryDelayNanos = Math.min(RETRY_NANOS_MAX, Math.max(leastNanos, 2 * retryDelayNanos));
        retryAtNanos = nowNanos + retryDelayNanos;
    }
}
