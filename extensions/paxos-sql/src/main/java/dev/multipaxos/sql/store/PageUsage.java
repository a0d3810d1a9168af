package dev.multipaxos.sql.store;

import dev.multipaxos.sql.sqlite.Connections;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * The size of a database file, and an estimate for a compact copy of it.
 *
 * @param shrinksInPlace whether the file can return free pages, which needs {@code auto_vacuum=INCREMENTAL}
 */
public record PageUsage(long bytes, long neededBytes, boolean shrinksInPlace) {

    /** Counts each page as the fraction of it that its cells would take, if pages were filled with such cells. */
    private static final String NEEDED_BYTES = """
            SELECT CAST(total(CASE
                WHEN pagetype = 'overflow' OR path = '/' THEN pgsize
                ELSE 1.0 * pgsize * ncell / max(1, (pgsize - 8) * ncell / max(1, pgsize - 8 - unused))
            END) AS INTEGER) FROM temp.dbstat('main')""";

    /** Reads every page of a database. The connection must not be in a transaction. */
    public static PageUsage measure(Connection connection) throws SQLException {
        Connections.run(connection, "BEGIN");
        PageUsage usage = new PageUsage(
                Connections.number(connection, "PRAGMA page_count")
                        * Connections.number(connection, "PRAGMA page_size"),
                Connections.number(connection, NEEDED_BYTES),
                Connections.number(connection, "PRAGMA auto_vacuum") != 0);
        Connections.run(connection, "ROLLBACK");
        return usage;
    }

    /** {@return the file's size as a multiple of the size of a compact copy} */
    double ratio() {
        return (double) bytes / neededBytes;
    }
}
