package dev.multipaxos.runtime.state.clock;

import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.wire.stored.LeaseLimit;
import org.jspecify.annotations.Nullable;

/**
 * The clock for leases, in nanoseconds since the node started. It tracks the leases that the node may have granted in
 * earlier runs, and determines when the node may grant new leases in this run. It also publishes to other threads
 * whether this node holds a lease. Owned by the event loop, except for {@link #now} and {@link #isHeld}.
 */
public final class LeaseClock {

    private final TimeSource time;
    private final long startNanos;
    private long grantNanos;
    private final long awaited;
    private boolean noted;
    private volatile long heldUntil = Long.MIN_VALUE;

    /**
     * Creates a clock that starts at 0.
     *
     * @param time the monotonic clock
     * @param grantNanos the maximum duration of the leases that this node grants; 0 if it grants none
     * @param recordedNanos the maximum duration of the leases granted by earlier runs, according to the journal
     */
    public LeaseClock(TimeSource time, long grantNanos, long recordedNanos) {
        this.time = time;
        this.startNanos = time.nanoTime();
        this.grantNanos = grantNanos;
        // Wait for at least the currently configured duration, because the journal's record of the earlier duration may
        // have been lost to corruption.
        this.awaited = Math.max(grantNanos, recordedNanos);
    }

    /** {@return the time by which all leases from earlier runs have expired; 0 if there can be no such leases} */
    public long awaited() {
        return awaited;
    }

    /**
     * Returns the journal record that holds the maximum lease duration. The record must be durable before this node
     * grants a lease. Each record is returned only once. A new record is not returned until the leases of earlier runs
     * have expired, because it replaces the record that covers those leases.
     *
     * @return the record; null if none is due
     */
    @Nullable
    public LeaseLimit toNote(long now) {
        if (noted || (awaited == 0 && grantNanos == 0) || now < awaited) {
            return null;
        }
        noted = true;
        return new LeaseLimit(grantNanos);
    }

    /** Sets the maximum duration of the leases that this node may grant. Called after the membership has changed. */
    public void mayGrant(long nanos) {
        if (grantNanos != nanos) {
            grantNanos = nanos;
            noted = false;
        }
    }

    /** {@return the nanoseconds since the node started} Any thread may call this. */
    public long now() {
        return time.nanoTime() - startNanos;
    }

    /** {@return the time on the clock that deadlines use} Any thread may call this. */
    public long nanoTime() {
        return time.nanoTime();
    }

    /** Sets when the node's lease expires; {@link Long#MIN_VALUE} if it holds none. */
    public void heldUntil(long nanos) {
        if (heldUntil != nanos) {
            heldUntil = nanos;
        }
    }

    /** {@return whether this node leads and currently holds a lease} Any thread may call this. */
    public boolean isHeld() {
        return now() < heldUntil;
    }
}
