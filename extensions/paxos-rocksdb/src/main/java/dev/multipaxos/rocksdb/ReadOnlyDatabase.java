package dev.multipaxos.rocksdb;

import dev.multipaxos.StoreFailedException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The database of a stopped member, opened without changing any file. It shows the state of its last flush. RocksDB
 * takes no lock in read-only mode, so this class takes a shared one, which keeps a member in another process out.
 *
 * @param lock null if the database is a copy without RocksDB's lock file
 */
record ReadOnlyDatabase(Database database, @Nullable FileChannel lock) implements AutoCloseable {

    static ReadOnlyDatabase open(RocksStore store, Path path) throws IOException {
        Path lockFile = path.resolve("LOCK");
        FileChannel lock = Files.exists(lockFile) ? FileChannel.open(lockFile) : null;
        try {
            if (lock != null && lock.tryLock(0, Long.MAX_VALUE, true) == null) {
                throw new IOException(path + " is in use: stop the member that uses it");
            }
            return new ReadOnlyDatabase(Database.open(store, path, Database.Mode.READ_ONLY), lock);
        } catch (IOException | RuntimeException | Error e) {
            if (lock != null) {
                lock.close();
            }
            if (e instanceof StoreFailedException) { // Its advice assumes that other members have the data.
                Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
                throw new IOException(path + " cannot be opened: " + cause.getMessage(), cause);
            }
            throw e;
        }
    }

    @Override
    public void close() {
        database.close();
        unlock();
    }

    void unlock() {
        try {
            if (lock != null) {
                lock.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
