package dev.multipaxos.runtime.journal;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.core.Input;
import dev.multipaxos.wire.RuntimeRecord;

/** Journal events, handled on the event loop's thread. */
public interface JournalEvents {

    /** A runtime record has become durable. */
    void onNoted(RuntimeRecord record);

    /** The storage has durably recorded that it was refused. */
    void onRefusalKept(StorageRefused refused);

    /** Values were read for a lagging member. */
    void onLogRead(Input.LogRead found);

    /** The journal is corrupt below position {@code upTo}. */
    void onJournalDamaged(long upTo);

    /** The snapshot at this slot is corrupt. */
    void onSnapshotDamaged(long slot);
}
