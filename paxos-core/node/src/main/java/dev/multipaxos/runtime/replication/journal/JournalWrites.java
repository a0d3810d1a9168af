package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.StorageException;
import java.util.function.Supplier;

/** Journal operations that run on the storage thread of a host, together with the operations of other members. */
public interface JournalWrites {
    /** Runs the operations. {@link #sync} must be called next. */
    void write() throws StorageException;

    /**
     * Makes the appended records durable if a sync was requested, and notifies the event loop.
     *
     * @param space supplies the current free space on the disk
     */
    void sync(Supplier<DiskSpace> space) throws StorageException;
}
