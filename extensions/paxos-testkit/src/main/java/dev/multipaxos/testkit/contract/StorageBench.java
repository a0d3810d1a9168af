package dev.multipaxos.testkit.contract;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.DurableStorage.Identity;
import dev.multipaxos.spi.StorageException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.function.Executable;

/** The storage instances that one test has opened. */
final class StorageBench {
    static final int NODE = 7;
    static final Bytes BOOTSTRAP_RECORD = Bytes.utf8("three founders, and how many slots may be open");
    static final int GROUP = 1;
    static final int OTHER_GROUP = 2;

    /** A storage that has been opened and replayed. */
    record Started(DurableStorage storage, Identity identity, List<StoredRecord> replayed) {

        void append(List<StoredRecord> records) throws StorageException {
            for (StoredRecord record : records) {
                record.appendTo(storage);
            }
        }

        void appendAndSync(List<StoredRecord> records) throws StorageException {
            append(records);
            storage.sync();
        }

        /** The records that a read found, and the last slot that it covered completely. */
        record Read(List<StoredRecord> found, long readTo) {}

        Read read(int group, long slotFrom, long slotTo, long maxBytes) throws StorageException {
            List<StoredRecord> found = new ArrayList<>();
            long readTo = storage.read(group, slotFrom, slotTo, maxBytes, StoredRecord.into(found));
            return new Read(found, readTo);
        }
    }

    private final List<DurableStorage> opened = new ArrayList<>();

    Started start(StoragePlace place) throws Exception {
        DurableStorage storage = place.storage();
        Identity identity = storage.open(NODE, BOOTSTRAP_RECORD);
        opened.add(storage);
        return new Started(storage, identity, replay(storage));
    }

    /** Starts a storage, and aborts the test if the storage does not support many groups. */
    Started startForHost(StoragePlace place) throws Exception {
        Started started = start(place);
        assumeTrue(started.storage().trimsGroups(), "this storage does not support trimGroups");
        return started;
    }

    /** {@return an open storage whose journal has not been replayed} */
    DurableStorage opened(StoragePlace place) throws Exception {
        DurableStorage storage = place.storage();
        opened.add(storage);
        storage.open(NODE, BOOTSTRAP_RECORD);
        return storage;
    }

    /** Closes a storage and starts a new one in the same location. */
    Started restart(Started before, StoragePlace place) throws Exception {
        before.storage().close();
        return start(place);
    }

    /**
     * Simulates a power loss and starts a new storage instance. The old instance is not closed, as if its process had
     * died.
     */
    Started crash(Started before, StoragePlace place) throws Exception {
        place.crash();
        // Remove the storage from the list only now. If crash() aborts the test, the storage must still be closed.
        opened.remove(before.storage());
        return start(place);
    }

    static List<StoredRecord> replay(DurableStorage storage) throws StorageException {
        List<StoredRecord> found = new ArrayList<>();
        storage.replay(StoredRecord.into(found));
        return found;
    }

    static StorageException refused(Executable call, String rule) {
        StorageException refusal = assertThrows(StorageException.class, call, rule);
        String message = refusal.getMessage();
        assertFalse(
                message == null || message.equals(refusal.code() + ": "),
                "StorageException: the message names the file, the problem and the remedy");
        return refusal;
    }

    void closeAll() {
        opened.forEach(DurableStorage::close);
    }
}
