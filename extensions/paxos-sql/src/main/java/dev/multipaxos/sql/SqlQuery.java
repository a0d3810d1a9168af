package dev.multipaxos.sql;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * A read-only function that {@link SqlDatabase#read} runs on the calling thread.
 *
 * @param <T> the result type
 */
@FunctionalInterface
public interface SqlQuery<T extends @Nullable Object> {

    /**
     * Reads from the database.
     *
     * <p>Statements and result sets that are left open are closed when this method returns. This method is allowed to
     * change the connection, for example with pragmas, functions, collations, limits or temporary tables. Other callers
     * never see those changes. If this method changes the connection or uses its metadata, the connection is discarded,
     * and a new one must be opened. A connection that has only run queries is reused. The few pragmas that SQLite
     * applies to the whole process, such as {@code hard_heap_limit}, are not undone.
     *
     * @param connection a read-only connection that sees the database at one slot of the log. It must not be used after
     *     this method returns
     * @return the result for the caller
     * @throws SQLException if the driver throws it
     */
    T run(Connection connection) throws SQLException;
}
