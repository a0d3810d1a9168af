package dev.multipaxos.operator.restore;

import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;

/** Finds the last slot of one group that a restore includes, by visiting the group's slots in order. */
public final class RestorePoint implements RestoreSource.Visitor {
    /** A slot or time that sets no limit. */
    public static final long UNLIMITED = Long.MAX_VALUE;

    private final long upToSlot;
    private final long upToMillis;
    private long slot;
    private long timeMillis;
    private boolean isReached;

    RestorePoint(long upToSlot, long upToMillis) {
        this.upToSlot = upToSlot;
        this.upToMillis = upToMillis;
        this.isReached = upToSlot == 0;
    }

    /** {@return whether a snapshot with this slot and log time is within the limits} */
    boolean includes(long snapshotSlot, long snapshotMillis) {
        return snapshotSlot <= upToSlot && snapshotMillis <= upToMillis;
    }

    /** Starts from a snapshot, so that only the slots after the snapshot need to be visited. */
    void startAfter(long snapshotSlot, long snapshotMillis) {
        slot = snapshotSlot;
        timeMillis = snapshotMillis;
        isReached = slot == upToSlot;
    }

    @Override
    public boolean chosen(Record.Chosen next) {
        long stamp = next.value() instanceof Value.Batch batch ? batch.stampMillis() : timeMillis;
        if (stamp <= upToMillis) {
            slot = next.slot();
            timeMillis = Math.max(timeMillis, stamp);
        }
        isReached = stamp > upToMillis || slot == upToSlot;
        return !isReached;
    }

    public long slot() {
        return slot;
    }

    /** {@return the log time after {@link #slot}} */
    long timeMillis() {
        return timeMillis;
    }

    /** {@return whether the requested slot or time was reached before the log ended} */
    boolean isReached() {
        return isReached;
    }
}
