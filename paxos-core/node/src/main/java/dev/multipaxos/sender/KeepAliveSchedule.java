package dev.multipaxos.sender;

import java.util.concurrent.atomic.AtomicLongFieldUpdater;

/**
 * Finds the two reasons for a keep-alive in a session that is not silent:
 *
 * <ol>
 *   <li>Commands are sent, but none has reached the log for a long time. Refused commands do not renew a session.
 *   <li>The members keep many bytes of results that have arrived, and no further command acknowledges them.
 * </ol>
 *
 * <p>Owned by the session's thread, except for {@link #onResult}.
 */
public final class KeepAliveSchedule {
    /** Results are acknowledged after this much silence. An earlier command does that at no cost. */
    public static final long ACKNOWLEDGE_NANOS = 100_000_000;

    private static final int ACKNOWLEDGE_BYTES = 16 << 10;

    /** The session table counts this much for each result, in addition to its size. */
    private static final int RESULT_OVERHEAD_BYTES = 64;

    private static final AtomicLongFieldUpdater<KeepAliveSchedule> RESULT_BYTES =
            AtomicLongFieldUpdater.newUpdater(KeepAliveSchedule.class, "resultBytes");

    private volatile long resultBytes; // of all results so far
    private long acknowledgedBytes;
    private long renewedUpTo; // the floor in the last keep-alive
    private long seenBytes;
    private long usedNanos; // when a result was last noticed, or a session command was last sent

    /** Counts a result. Only the thread that completes calls may call this. */
    public void onResult(int bytes) {
        RESULT_BYTES.lazySet(this, resultBytes + bytes + RESULT_OVERHEAD_BYTES);
    }

    /** Records that a command was sent while all earlier calls had ended, so that it acknowledges their results. */
    public void onAcknowledged() {
        acknowledgedBytes = resultBytes;
    }

    /** Records a response after which a keep-alive would be of no use: there is no leader, or the log has deferred. */
    public void postpone(long nowNanos) {
        usedNanos = nowNanos;
    }

    /** Records that an {@code OPEN} or a keep-alive was sent, with the session's floor. */
    void onRenewed(long floor, long nowNanos) {
        usedNanos = nowNanos;
        renewedUpTo = floor;
    }

    boolean owesAcknowledgement(long floor) {
        return floor > renewedUpTo && resultBytes - acknowledgedBytes >= ACKNOWLEDGE_BYTES;
    }

    /**
     * {@return whether the session has had neither a result nor a keep-alive for well over the keep-alive interval}
     * This must be asked several times per interval.
     */
    public boolean isOverdue(long nowNanos, long intervalNanos) {
        long bytes = resultBytes;
        if (bytes != seenBytes) {
            seenBytes = bytes;
            usedNanos = nowNanos;
        }
        return nowNanos - usedNanos > intervalNanos + intervalNanos / 2;
    }
}
