package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.core.Input;
import dev.multipaxos.wire.stored.RuntimeRecord;

/** Journal events, handled on the event loop's thread. */
public interface JournalEvents {

    /** Reports that a runtime record (a journal record that is not part of the protocol) has become durable. */
    void onNoted(RuntimeRecord record);

    /** Reports that the storage has durably recorded why the other members permanently refuse this data directory. */
    void onRefusalKept(StorageRefused refused);

    /** Reports the values that were read for a lagging member. */
    void onLogRead(Input.LogRead found);

    /** Reports that the journal has a corrupt part that ends at position {@code upTo}. */
    void onJournalDamaged(long upTo);

    /** Reports that the snapshot at this slot is corrupt. */
    void onSnapshotDamaged(long slot);
}
