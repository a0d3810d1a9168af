package dev.multipaxos.testkit.contract;

import dev.multipaxos.spi.DurableStorage;
import org.junit.jupiter.api.Assumptions;

/** The location of a storage's persistent data, such as a directory. See {@link DurableStorageContract}. */
@FunctionalInterface
public interface StoragePlace {
    /**
     * Creates a storage instance that uses the data in this location. An in-memory storage holds its data itself, so in
     * that case every call may return the same instance.
     *
     * @return the storage; this call does not open it
     * @throws Exception if it cannot be created
     */
    DurableStorage storage() throws Exception;

    /**
     * Simulates a power loss. The open storage is abandoned without being closed, and any unsynced data may be lost.
     * The tests can detect a missing fsync only if this method also discards data that the storage has written, but
     * that the operating system has not yet made durable. Closing the storage or killing a process does not do that.
     *
     * @throws Exception if the fault cannot be injected
     */
    default void crash() throws Exception {
        Assumptions.abort("fsync is not proved: this location cannot simulate a power loss");
    }

    /**
     * Makes the device of the open storage fail. The storage must then throw an exception, either from its next {@code
     * sync} or from the {@code append} that precedes that sync.
     *
     * @throws Exception if the fault cannot be injected
     */
    default void breakDevice() throws Exception {
        Assumptions.abort("this location cannot simulate a device failure");
    }

    /**
     * Makes the open storage fail the next time that it writes or commits a snapshot. Later writes and commits succeed.
     *
     * @throws Exception if the fault cannot be injected
     */
    default void failNextSnapshot() throws Exception {
        Assumptions.abort("this location cannot simulate a failed snapshot write");
    }

    /**
     * Sets whether reads of snapshot content fail in the open storage. The stored data does not change.
     *
     * @param fail whether reads fail from now on
     * @throws Exception if the fault cannot be injected
     */
    default void failSnapshotReads(boolean fail) throws Exception {
        Assumptions.abort("this location cannot simulate failed snapshot reads");
    }

    /**
     * Corrupts part of the content of a group's snapshots without notifying the open storage.
     *
     * @throws Exception if the fault cannot be injected
     */
    default void damageSnapshot(int group) throws Exception {
        Assumptions.abort("this location cannot simulate snapshot corruption");
    }
}
