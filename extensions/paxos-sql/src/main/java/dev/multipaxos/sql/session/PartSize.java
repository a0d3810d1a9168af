package dev.multipaxos.sql.session;

import java.util.concurrent.TimeUnit;

/**
 * Sizes the parts of large requests or responses so that each takes about half a second. Only a complete part counts
 * as progress, so a large part on a slow link would look like a failure. Thread-safe.
 */
public final class PartSize {
    private static final long TARGET_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int BYTES_MIN = 16 << 10;

    /** Buffers and bursts make a small part look faster than the link is, so the size grows gradually. */
    private static final int GROWTH_MAX = 4;

    private int bytes = 2 * BYTES_MIN;
    private int bytesMax;

    public PartSize(int bytesMax) {
        this.bytesMax = bytesMax;
    }

    public synchronized int bytes() {
        return Math.min(bytes, bytesMax);
    }

    /** Lowers the limit, because a larger part was refused. */
    synchronized void limitTo(int most) {
        bytesMax = Math.min(bytesMax, most);
    }

    /** Records the round trip of a full part. */
    public synchronized void onTransferred(int partBytes, long nanos) {
        long fitting = Math.min((long) GROWTH_MAX * partBytes, partBytes * TARGET_NANOS / Math.max(1, nanos));
        bytes = (int) Math.max(BYTES_MIN, Math.min(bytesMax, fitting));
    }
}
