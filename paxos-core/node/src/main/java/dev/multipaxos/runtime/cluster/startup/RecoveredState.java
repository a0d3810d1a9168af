package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.core.Durable;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.replication.snapshot.InitialSnapshotState;

/**
 * The state that a node recovers from its storage ({@link StorageRecovery}).
 *
 * @param durable the acceptor's durable state; all slots up to the value of its {@code executed} field have been
 *     executed
 * @param lost the slots whose records the journal has lost
 * @param journalMetadata the journal state that belongs to no slot
 * @param initialSnapshotState the initial state for snapshot management
 * @param confirmed whether the node may vote without waiting for the other initial members to confirm its storage id
 * @param checkedUpTo the slot up to which the replay has agreed with the journal's last checksum of responses
 */
public record RecoveredState(
        NodeIdentity identity,
        Durable durable,
        SlotRanges lost,
        JournalMetadata journalMetadata,
        InitialSnapshotState initialSnapshotState,
        boolean confirmed,
        long checkedUpTo) {

    /**
     * {@return the slot up to which chosen values must not be read from the journal} When a node installs another
     * member's snapshot, its own journal may still hold votes in the slots that the snapshot covers. Those votes may be
     * for values that were never chosen. The result is therefore the last slot of the installed snapshot, which the
     * journal records. If the journal has lost records, the record of an installation may be among them. In that case,
     * the result is at least the slot up to which the journal was trimmed.
     */
    public long silentUpTo() {
        return initialSnapshotState.isDamaged()
                ? Math.max(journalMetadata.installed(), initialSnapshotState.trimmedUpTo())
                : journalMetadata.installed();
    }
}
