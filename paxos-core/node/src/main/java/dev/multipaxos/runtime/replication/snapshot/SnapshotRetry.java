package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.Backoff;
import dev.multipaxos.util.OneLineLog;
import java.util.function.LongSupplier;

/**
 * Retries reading a local snapshot that was unreadable, because the state in that snapshot may exist nowhere else. If
 * the snapshot becomes readable and is ahead of the state machine, it is restored like a snapshot from another member.
 * The retries end when no unreadable snapshot is left.
 *
 * <p>Owned by the thread of {@link TransferJob}.
 */
final class SnapshotRetry {
    private static final OneLineLog LOG = NodeLog.of(SnapshotRetry.class);

    /** The delay before the first attempt. It doubles with each failure. */
    static final long PAUSE_NANOS_MIN = 1_000_000_000L;

    private static final long PAUSE_NANOS_MAX = 64 * PAUSE_NANOS_MIN;

    private final int self;
    private final int group;
    private final SnapshotStore store;
    private final LongSupplier executedUpTo;
    private final TransferContext host;
    private long dueNanos;
    private int failures;
    // The slot of the last snapshot that became readable. Until that snapshot has been restored, reading it may fail
    // again.
    private long offered;

    /**
     * Creates an instance and schedules a first attempt, because startup may have found an unreadable snapshot.
     *
     * @param self this node's id
     * @param executedUpTo supplies the last slot that the state machine has executed
     */
    SnapshotRetry(
            int self, int group, SnapshotStore store, LongSupplier executedUpTo, TransferContext host, long nowNanos) {
        this.self = self;
        this.group = group;
        this.store = store;
        this.executedUpTo = executedUpTo;
        this.host = host;
        this.dueNanos = nowNanos + PAUSE_NANOS_MIN;
    }

    /** Schedules a retry. Called when a snapshot could not be read. */
    void begin(long nowNanos) {
        if (dueNanos == Long.MAX_VALUE) {
            dueNanos = nowNanos + pauseNanos();
        }
    }

    /** Retries if an attempt is due. */
    void step(long nowNanos) {
        if (nowNanos < dueNanos) {
            return;
        }
        dueNanos = Long.MAX_VALUE;
        try {
            SnapshotStore.Id id = store.readAgain(group);
            if (id == null) {
                failures = executedUpTo.getAsLong() < offered ? failures : 0;
                return;
            }
            if (id.slot() > executedUpTo.getAsLong()) {
                LOG.info("node {} can read its snapshot of slot {} again, and resumes from it", self, id.slot());
                failures++; // If the snapshot fails again, the next attempt is delayed longer.
                offered = id.slot();
                host.install(id);
            }
            dueNanos = nowNanos + pauseNanos(); // A newer snapshot may still be unreadable.
        } catch (StorageException e) {
            failures++;
            dueNanos = nowNanos + pauseNanos();
            LOG.debug("node {} still has a snapshot that it cannot read: {}", self, e.getMessage());
        }
    }

    private long pauseNanos() {
        return Backoff.delay(PAUSE_NANOS_MIN, PAUSE_NANOS_MAX, failures);
    }

    /** {@return when {@link #step} is next due; {@link Long#MAX_VALUE} if never} */
    long dueNanos() {
        return dueNanos;
    }
}
