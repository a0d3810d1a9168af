package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.runtime.base.loop.TimeSource;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/**
 * Tracks the disk's recent fsync latency, which determines whether the event loop fsyncs the journal itself or hands
 * the work to the journal thread. Not thread-safe: it is owned by the thread that is currently writing the journal.
 */
public final class SyncLatency {

    /**
     * Above this average fsync latency, the disk counts as slow. A hand-off between threads then costs little in
     * comparison.
     */
    private static final long QUICK_NANOS = 1_000_000;

    /** Samples are capped at this latency, so that a few slow fsyncs do not make the disk count as slow. */
    private static final long SLOW_NANOS = 2 * QUICK_NANOS;

    /** The approximate number of fsyncs in the moving average. */
    private static final int AVERAGED_SYNCS = 16;

    /**
     * How long a disk counts as slow after it has hung, because it may hang again. A stall under heavy writes is no
     * hang: even a healthy disk stalls then.
     */
    public static final long CAUTION_MINUTES = 10;

    private static final long CAUTION_NANOS = TimeUnit.MINUTES.toNanos(CAUTION_MINUTES);

    /** Above this many bytes per second, even a fast disk may stall at any time. */
    private static final long BYTES_MAX = 4 << 20;

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final TimeSource time;
    private final long hangNanos;
    private final LongConsumer onFirstHang;
    private long averageNanos = SLOW_NANOS; // assume slow until measured
    private long startNanos;
    private boolean hasHung;
    private long hungNanos;
    private long secondNanos; // start of the current second
    private long bytes; // written in the current second
    private long bytesBefore; // written in the previous second

    /**
     * Creates a tracker that assumes a slow disk until measurements show otherwise.
     *
     * @param hangNanos the fsync latency that counts as a hang
     * @param onFirstHang receives the duration of a hang, unless the disk already counts as slow because of another
     */
    public SyncLatency(TimeSource time, long hangNanos, LongConsumer onFirstHang) {
        this.onFirstHang = onFirstHang;
        this.time = time;
        this.hangNanos = hangNanos;
        this.secondNanos = time.nanoTime();
    }

    /** {@return the current time} Any thread may call this. */
    long now() {
        return time.nanoTime();
    }

    /** Records a write of {@code more} bytes. */
    void write(int more) {
        beginSecond(time.nanoTime());
        bytes += more;
    }

    /** Records the start of an fsync. */
    void begin() {
        startNanos = time.nanoTime();
    }

    /** Records the end of an fsync. */
    void end() {
        long now = time.nanoTime();
        long took = now - startNanos;
        averageNanos += (Math.min(took, SLOW_NANOS) - averageNanos) / AVERAGED_SYNCS;
        if (took >= hangNanos && !isBusy()) {
            if (!isCautious(now)) {
                onFirstHang.accept(took);
            }
            hasHung = true;
            hungNanos = now;
        }
    }

    /** {@return whether an fsync is expected to block its caller only briefly} */
    boolean isQuick() {
        long now = time.nanoTime();
        beginSecond(now);
        return !isCautious(now) && averageNanos < QUICK_NANOS && !isBusy();
    }

    private boolean isCautious(long now) {
        return hasHung && now - hungNanos < CAUTION_NANOS;
    }

    private boolean isBusy() {
        return Math.max(bytes, bytesBefore) >= BYTES_MAX;
    }

    /** Starts a new one-second window if the current one has ended. */
    private void beginSecond(long now) {
        if (now - secondNanos >= SECOND_NANOS) {
            bytesBefore = now - secondNanos < 2 * SECOND_NANOS ? bytes : 0;
            bytes = 0;
            secondNanos = now;
        }
    }
}
