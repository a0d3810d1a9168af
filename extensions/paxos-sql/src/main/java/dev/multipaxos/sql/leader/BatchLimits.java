package dev.multipaxos.sql.leader;

import java.util.concurrent.TimeUnit;

/**
 * Decides how long, and up to which size, transactions may join a batch. Only one batch is in flight at a time, so
 * small batches would leave a distant leader idle for most of each round trip. The limits grow only if that wait
 * dominates a commit. They stay small if a batch's size dominates, as on a local network or a slow link. Thread-safe.
 */
final class BatchLimits {
    private static final long JOIN_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long JOIN_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(80);
    private static final long JOIN_BYTES_MIN = 256 << 10;

    /** A batch that does not fit into one command of 1 MiB needs another round trip ({@link BatchProposer}). */
    private static final long JOIN_BYTES_MAX = 960 << 10;

    /** A full batch is sized to take this many times as long to commit as the fastest batch. */
    private static final int SLOWDOWN = 3;

    // This object's monitor guards the following fields.
    private long fastestNanos = Long.MAX_VALUE;
    private long joinNanos = JOIN_NANOS_MIN;
    private long joinBytes = JOIN_BYTES_MIN;

    /** {@return how long further transactions may join a batch after its first transaction has asked to commit} */
    synchronized long joinNanos() {
        return joinNanos;
    }

    /** {@return the size at which a batch accepts no further transaction} */
    synchronized long joinBytes() {
        return joinBytes;
    }

    /** Records the size of a batch, and the time from its proposal until this member had applied it. */
    synchronized void onCommitted(long bytes, long nanos) {
        long tookNanos = Math.max(1, nanos);
        fastestNanos = Math.min(fastestNanos, tookNanos);
        joinNanos = Math.max(JOIN_NANOS_MIN, Math.min(JOIN_NANOS_MAX, fastestNanos));
        long fittingBytes = (long) ((double) bytes * SLOWDOWN * fastestNanos / tookNanos);
        joinBytes = Math.max(JOIN_BYTES_MIN, Math.min(JOIN_BYTES_MAX, fittingBytes));
    }
}
