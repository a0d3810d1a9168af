package dev.multipaxos.runtime.host.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;

/**
 * The host's storage, as it is presented to the node that runs the catalog. The storage's identity, trimming and
 * snapshots work as they do for a standalone node.
 */
final class CatalogStorage extends ForwardingStorage {
    private final SharedJournal journal;

    CatalogStorage(SharedJournal journal, DurableStorage storage) {
        super(storage);
        this.journal = journal;
    }

    @Override
    public Identity open(int node, Bytes bootstrapRecord) throws StorageException {
        return journal.open(node, bootstrapRecord);
    }

    @Override
    public void replay(RecordVisitor visitor) throws StorageException {
        journal.replay(visitor);
    }

    @Override
    public void append(int group, int kind, long slotFrom, long slotTo, long round, int node, Bytes head, Bytes body)
            throws StorageException {
        journal.append(group, kind, slotFrom, slotTo, round, node, head, body);
    }

    @Override
    public void sync() throws StorageException {
        journal.sync();
    }

    @Override
    public long read(int group, long slotFrom, long slotTo, long maxBytes, RecordVisitor visitor)
            throws StorageException {
        return journal.read(group, slotFrom, slotTo, maxBytes, visitor);
    }

    /** Has no effect, because only the host knows whether the other groups are idle too. */
    @Override
    public void idle() {}

    /** Returns false, because the host decides which thread writes the shared journal. */
    @Override
    public boolean takesTwoThreads() {
        return false;
    }

    /** Reports no limit, because the shared journal measures the space for all groups. */
    @Override
    public long appendableBytes() {
        return Long.MAX_VALUE;
    }

    @Override
    public void watch(DamageListener catalog) {
        super.watch(new DamageListener() {
            @Override
            public void journalDamaged(String where, long upTo) {
                catalog.journalDamaged(where, upTo);
                journal.parts().values().forEach(part -> part.journalDamaged(where, upTo));
                journal.damagedWhileRunning(upTo);
            }

            @Override
            public void snapshotDamaged(SnapshotStore.Id id) {
                catalog.snapshotDamaged(id);
                GroupStorage part = journal.parts().get(id.group());
                if (part != null) {
                    part.snapshotDamaged(id);
                }
            }
        });
    }

    @Override
    public long rollJournal() throws StorageException {
        return journal.roll();
    }
}
