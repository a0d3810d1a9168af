package dev.multipaxos.sql.store;

import dev.multipaxos.sql.sqlite.Connections;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes the connection that applies batches overwrite what it deletes. Overwriting a freed page writes it to the
 * write-ahead log and perhaps to a statement journal, so a DROP TABLE can need twice the size of the database. If the
 * disk lacks that space, only the pages that stay in use are overwritten, and the freed ones are cut off the file
 * moments later. Used by one thread at a time.
 */
public final class SecureDelete {
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final LongSupplier spareBytes;
    private @Nullable Connection adjusted;
    private boolean overwritesFreedPages;
    private long checkedNanos;

    public SecureDelete(LongSupplier spareBytes) {
        this.spareBytes = spareBytes;
    }

    /** Prepares a connection for its next transaction. */
    @SuppressWarnings("ReferenceEquality") // The setting belongs to one connection.
    public void adjust(Connection writer, Path file) throws SQLException {
        long nowNanos = System.nanoTime();
        if (writer == adjusted && nowNanos - checkedNanos < INTERVAL_NANOS) {
            return;
        }
        boolean hasRoom = spareBytes.getAsLong() > 2 * (file.toFile().length() + WalFile.bytes(file));
        if (writer != adjusted || hasRoom != overwritesFreedPages) {
            Connections.run(writer, "PRAGMA secure_delete=" + (hasRoom ? "ON" : "FAST"));
        }
        adjusted = writer;
        overwritesFreedPages = hasRoom;
        checkedNanos = nowNanos;
    }
}
