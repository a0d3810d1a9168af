package dev.multipaxos.runtime.startup;

import dev.multipaxos.core.Durable;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.runtime.journal.JournalMetadata;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.runtime.snapshot.InitialSnapshotState;

/**
 * The state that a node recovers from its storage ({@link StorageRecovery}).
 *
 * @param durable the acceptor's durable state; all slots up to its {@code executed} have been executed
 * @param lost the slots whose records the journal has lost
 * @param journalMetadata the journal state that belongs to no slot
 * @param initialSnapshotState the initial state for snapshot management
 * @param confirmed whether this storage may vote without confirmation from the other initial members
 */
public record RecoveredState(
        NodeIdentity identity,
        Durable durable,
        SlotRanges lost,
        JournalMetadata journalMetadata,
        InitialSnapshotState initialSnapshotState,
        boolean confirmed) {

    /**
     * {@return the slot up to which chosen values must not be read from the journal} An installed snapshot supersedes
     * them. If records are lost, the record of such a snapshot may be among them.
     */
    public long silentUpTo() {
        return initialSnapshotState.isDamaged()
                ? Math.max(journalMetadata.installed(), initialSnapshotState.trimmedUpTo())
                : journalMetadata.installed();
    }
}
