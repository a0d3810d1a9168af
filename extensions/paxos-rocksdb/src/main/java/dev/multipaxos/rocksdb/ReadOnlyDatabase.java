package dev.multipaxos.rocksdb;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.util.DirectoryLock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.rocksdb.RocksDBException;

/**
 * The database of a stopped member, opened without changing any file. It shows the state of its last flush. RocksDB
 * takes no lock in read-only mode, so this class takes one that keeps a member out.
 */
record ReadOnlyDatabase(Database database, DirectoryLock lock) implements AutoCloseable {

    static ReadOnlyDatabase open(RocksStore store, Path path) throws IOException {
        DirectoryLock lock = DirectoryLock.forReading(path, LockFile.NAME);
        if (lock == null) {
            throw new IOException(path + " is in use: stop the member that uses it");
        }
        try {
            return new ReadOnlyDatabase(Database.open(store, path, Database.Mode.READ_ONLY), lock);
        } catch (IOException | RuntimeException | Error e) {
            lock.close();
            if (e instanceof StoreFailedException) { // Its advice assumes that other members have the data.
                Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
                throw new IOException(path + " cannot be opened: " + cause.getMessage(), cause);
            }
            throw e;
        }
    }

    /**
     * Reads a number from a database that a crash may have left incomplete. The caller keeps other processes out.
     *
     * @return the number; negative if the database is corrupt or lacks files
     */
    static long measure(RocksStore store, Path path, ToLongFunction<Database> number) throws IOException {
        try (Database database =
                Database.open(RocksStore.undeclared(store.directory()), path, Database.Mode.READ_ONLY)) {
            return number.applyAsLong(database);
        } catch (StoreFailedException e) {
            if (e.getCause() instanceof RocksDBException cause && !StoreErrors.isLackOfResources(cause)) {
                return -1;
            }
            throw e;
        }
    }

    @Override
    public void close() {
        database.close();
        lock.release();
    }
}
