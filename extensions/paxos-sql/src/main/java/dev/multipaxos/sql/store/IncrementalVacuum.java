package dev.multipaxos.sql.store;

import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.StatementCache;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;

/**
 * Returns a database's free pages to the file system in short steps. A step moves pages from the end of the file into
 * free ones, and the next checkpoint shortens the file. It needs little space, so it works on a disk that is nearly
 * full. Used by one thread at a time.
 */
public final class IncrementalVacuum {
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long PAGES_MIN = 8;
    private static final long PAGES_MAX = 4_096;
    // The space in the write-ahead log for moving a page, which changes the pages that point to it too.
    private static final long MOVE_BYTES = 64 << 10;

    private long pages = 256; // the size of the next step

    /** The numbers of a file's free pages. A file without {@code auto_vacuum=INCREMENTAL} cannot return any. */
    public record FreePages(long returnable, long unreturnable) {}

    public static FreePages freePages(Path file) throws SQLException {
        try (Connection connection = Connections.reader(file)) {
            return freePages(connection);
        }
    }

    private static FreePages freePages(Connection connection) throws SQLException {
        long free = Connections.number(connection, "PRAGMA freelist_count");
        return Connections.number(connection, "PRAGMA auto_vacuum") == 0
                ? new FreePages(0, free)
                : new FreePages(free, 0);
    }

    /**
     * Returns some free pages, in a transaction of its own.
     *
     * @return how many are left
     */
    public long step(StatementCache writer, Path file) throws SQLException {
        long affordable = Math.max(PAGES_MIN, file.toFile().getUsableSpace() / MOVE_BYTES);
        long startNanos = System.nanoTime();
        writer.runOnce("PRAGMA incremental_vacuum(" + Math.min(pages, affordable) + ")");
        boolean slow = System.nanoTime() - startNanos > STEP_NANOS;
        long left = freePages(writer.connection()).returnable();
        if (slow) {
            pages = Math.max(PAGES_MIN, pages / 2);
        } else if (left > 0) {
            pages = Math.min(PAGES_MAX, 2 * pages);
        }
        return left;
    }
}
