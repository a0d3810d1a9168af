package dev.multipaxos.sql.store;

import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.SyncFailedException;
import java.nio.file.Path;
import java.util.Objects;

/**
 * Accesses SQLite's write-ahead log (WAL) of a database file directly. That is safe because SQLite holds no lock on the
 * WAL. The database file and the shared-memory file must not be accessed in this way, because closing either of them
 * anywhere in the process would release SQLite's locks.
 */
public final class WalFile {
    private static final int BUFFER_BYTES = 1 << 20;

    private WalFile() {}

    static Path of(Path database) {
        return Path.of(database + "-wal");
    }

    /** {@return the size of the file, which includes pages of transactions that were rolled back} */
    public static long bytes(Path database) {
        return of(database).toFile().length();
    }

    /**
     * Makes all commits durable.
     *
     * @throws SyncFailedException if fsync failed
     * @throws IOException if the file cannot be opened
     */
    static void sync(Path database) throws IOException {
        DatabaseFiles.sync(of(database));
        DatabaseFiles.sync(Objects.requireNonNull(database.toAbsolutePath().getParent()));
    }

    /**
     * Writes the file's content again, so that the next fsync covers all of it. If an fsync failed before this process
     * started, the operating system's cache may hold pages that never reached the disk. The operating system will not
     * retry writing them. The caller must hold SQLite's write lock.
     */
    public static void rewrite(Path database) throws IOException {
        if (bytes(database) == 0) {
            return;
        }
        try (RandomAccessFile wal = OwnerOnly.openRandomAccess(of(database))) {
            byte[] buffer = new byte[BUFFER_BYTES];
            for (int read = wal.read(buffer); read > 0; read = wal.read(buffer)) {
                wal.seek(wal.getFilePointer() - read);
                wal.write(buffer, 0, read);
            }
        }
    }
}
