package dev.multipaxos.runtime.host.journal;

import dev.multipaxos.Limits;
import dev.multipaxos.Retention;
import dev.multipaxos.runtime.replication.snapshot.Throttle;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import java.util.List;

/**
 * Gives access to the storage of a host that is not running. A restore uses this class to fill an empty storage, and a
 * recovery uses it to read the storage of a surviving host. Owned by one thread, which also acts as the storage thread.
 */
public final class OfflineJournal {
    private final SharedJournal journal;

    private OfflineJournal(DurableStorage storage, long memoryBytes) {
        this.journal = new SharedJournal(
                storage, memoryBytes, Retention.defaults(), new Throttle(Long.MAX_VALUE, 0), () -> {});
    }

    /** {@return a journal that writes to an empty storage} The storage is opened through {@link #catalog}. */
    public static OfflineJournal forWriting(DurableStorage storage) {
        return new OfflineJournal(storage, Limits.defaults().memoryBytes());
    }

    /** {@return a journal that reads a storage} The groups are found when {@link #catalog} is replayed. */
    public static OfflineJournal forReading(DurableStorage storage) {
        return new OfflineJournal(storage, Limits.defaults().memoryBytes() / 4);
    }

    /** {@return the catalog's part of the storage} It must be opened and replayed before any other part is used. */
    public DurableStorage catalog() {
        return journal.forCatalog();
    }

    /** {@return the numbers of the placements that have records, ascending} */
    public List<Integer> numbers() {
        return journal.numbers();
    }

    /** {@return the storage of a placement} The group id in its records and snapshots is the placement's number. */
    public DurableStorage part(int number) {
        GroupStorage part = journal.part(number);
        part.keep(number);
        part.openedOffline();
        return part;
    }

    /** Makes the records, snapshots and truncation points of all groups durable. */
    public void syncGroups() throws StorageException {
        journal.runStorageTasks();
        journal.sync();
        journal.storage()
                .trimGroups(
                        journal.parts().values().stream()
                                .map(part -> new DurableStorage.GroupTrim(
                                        part.number(), part.trimmedUpTo(part.number()), 0, 0))
                                .toList(),
                        Long.MAX_VALUE);
    }
}
