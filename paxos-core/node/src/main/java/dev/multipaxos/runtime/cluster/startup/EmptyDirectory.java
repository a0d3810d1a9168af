package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.util.OneLineLog;
import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The data directory of a node that is waiting for its cluster. Other nodes bootstrap a cluster when this node reports
 * that its directory is empty, so the report must be true. A lock keeps a restore out of the directory. The lock does
 * not keep a volume from being mounted on it, so the directory is also read again before each report. Thread-safe.
 */
final class EmptyDirectory {
    private final DurableStorage storage;
    private @Nullable Closeable lock; // guarded by this; null once the wait has ended

    EmptyDirectory(DurableStorage storage) throws IOException {
        this.storage = storage;
        this.lock = storage.lockWhileWaiting();
    }

    static boolean isEmpty(DurableStorage storage) throws IOException {
        Bytes stored = storage.foundingRecord();
        return stored != null && stored.length() == 0;
    }

    /** {@return whether the node is still waiting, and the directory is empty now} */
    synchronized boolean isStillEmpty() throws IOException {
        return lock != null && isEmpty(storage);
    }

    /** Ends the wait, so that the storage can be opened. */
    synchronized void release() {
        Closeable held = lock;
        lock = null;
        try {
            if (held != null) {
                held.close();
            }
        } catch (IOException e) {
            OneLineLog.of(EmptyDirectory.class).warn("{} could not be unlocked", storage, e);
        }
    }

    @Override
    public String toString() {
        return storage.toString();
    }
}
