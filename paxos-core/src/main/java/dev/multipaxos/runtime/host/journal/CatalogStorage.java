package dev.multipaxos.runtime.host.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import org.jspecify.annotations.Nullable;

/**
 * The host's storage, as it is presented to the node that runs the catalog. The storage's identity, trimming and
 * snapshots work as they do for a standalone node.
 */
record CatalogStorage(SharedJournal journal, DurableStorage storage) implements DurableStorage {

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

    @Override
    public void watch(DamageListener catalog) {
        storage.watch(new DamageListener() {
            @Override
            public void journalDamaged(String where, long upTo) {
                journal.damaged(upTo);
                catalog.journalDamaged(where, upTo);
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
    public @Nullable Bytes foundingRecord() throws StorageException {
        return storage.foundingRecord();
    }

    @Override
    public int node() throws StorageException {
        return storage.node();
    }

    @Override
    public void foundAnew(Bytes bootstrapRecord) throws StorageException {
        storage.foundAnew(bootstrapRecord);
    }

    @Override
    public void require(Bytes few) throws StorageException {
        storage.require(few);
    }

    @Override
    public Bytes required() throws StorageException {
        return storage.required();
    }

    @Override
    public long durablePosition() {
        return storage.durablePosition();
    }

    @Override
    public void trim(int group, long upTo, long restatedFrom, long keepBytes) throws StorageException {
        storage.trim(group, upTo, restatedFrom, keepBytes);
    }

    @Override
    public long trimmedUpTo(int group) {
        return storage.trimmedUpTo(group);
    }

    @Override
    public DiskSpace space() {
        return storage.space();
    }

    @Override
    public boolean readsPastCache() {
        return storage.readsPastCache();
    }

    @Override
    public EncryptionStatus encryption() {
        return storage.encryption();
    }

    @Override
    public void reloadKeys() throws StorageException {
        storage.reloadKeys();
    }

    @Override
    public long rollJournal() throws StorageException {
        return journal.roll();
    }

    @Override
    public void reencryptSnapshots() throws StorageException {
        storage.reencryptSnapshots();
    }

    @Override
    public SnapshotStore snapshots() {
        return storage.snapshots();
    }

    @Override
    public void close() {
        storage.close();
    }

    @Override
    public String toString() {
        return storage.toString();
    }
}
