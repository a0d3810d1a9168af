package dev.multipaxos.runtime.replication.snapshot;

/**
 * The snapshot-related state that a node finds on its disk at startup.
 *
 * @param snapshot the snapshot that the state machine was restored from; {@link Snapshots.View#NONE} if there is none
 * @param journalBytes the approximate size of the journal after that snapshot
 * @param trimmedUpTo the slot up to which the journal is truncated
 * @param chosenUpTo the slot that must be applied before the next snapshot is taken; this slot is already applied
 *     unless records were lost
 * @param damagedUpTo the last slot with lost records; 0 if the lost records belong to no slot, negative if none were
 *     lost
 * @param restoreNanos how long the restore of the snapshot took; 0 if there is none
 */
public record InitialSnapshotState(
        Snapshots.View snapshot,
        long journalBytes,
        long trimmedUpTo,
        long chosenUpTo,
        long damagedUpTo,
        long restoreNanos) {

    /** {@return whether the journal has lost records} */
    public boolean isDamaged() {
        return damagedUpTo >= 0;
    }
}
