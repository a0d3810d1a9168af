package dev.multipaxos.runtime.host.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import java.util.Map;
import java.util.TreeMap;

/**
 * Copies a group's log to the end of the journal, a few slots at a time, so that the log no longer prevents the
 * deletion of old segments. Only the last record of each slot is copied, so each slot's latest state is unchanged even
 * if a crash interrupts the copy. Owned by the storage thread.
 */
final class LogRelocation implements DurableStorage.RecordVisitor {

    private record Last(int kind, Bytes bytes) {}

    private final SharedJournal journal;
    private final GroupStorage part;
    private final long lastSlot;
    private final TreeMap<Long, Last> read = new TreeMap<>();
    private long next;
    private boolean isComplete = true;

    LogRelocation(SharedJournal journal, GroupStorage part, long lastSlot) {
        this.journal = journal;
        this.part = part;
        this.lastSlot = lastSlot;
        this.next = part.trimmedUpTo(part.number()) + 1;
    }

    GroupStorage part() {
        return part;
    }

    boolean isDone() {
        return next > lastSlot || !isComplete;
    }

    /**
     * {@return whether no records were lost} If some were lost, the old segments must be kept, so that every restart
     * detects the corruption.
     */
    boolean isComplete() {
        return isComplete;
    }

    /** Copies the next slots, and returns their approximate size in bytes. */
    long step() throws StorageException {
        // A slow snapshot may have ended meanwhile. Copying the slots that it covers would delay the next compaction,
        // which would then have an even longer log to copy.
        next = Math.max(next, part.trimmedUpTo(part.number()) + 1);
        if (next > lastSlot) {
            return 0;
        }
        if (part.hasUnsyncedSlots()) {
            // Sync first, because the read below sees only durable votes. If it missed a new vote, it would append a
            // copy of the older record, which would then supersede that vote.
            journal.sync();
        }
        long readTo = journal.read(part.number(), next, lastSlot, GroupStorage.READ_BYTES, this);
        long bytes = 0;
        if (isComplete && readTo >= next) {
            for (Map.Entry<Long, Last> slot :
                    read.subMap(next, true, readTo, true).entrySet()) {
                bytes += part.write(
                        slot.getValue().kind(), slot.getKey(), slot.getValue().bytes(), Bytes.EMPTY);
            }
        }
        read.clear();
        next = readTo < next ? lastSlot + 1 : readTo + 1;
        return bytes;
    }

    @Override
    public void record(int group, int kind, long slotFrom, long slotTo, Bytes body) {
        read.put(slotTo, new Last(kind, body));
    }

    @Override
    public void damaged(int group, long slotFrom, long slotTo, long promisedRound, int promisedNode) {
        isComplete = false;
    }
}
