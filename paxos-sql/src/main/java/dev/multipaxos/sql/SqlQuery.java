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
     * @param connection a read-only connection that sees the database at one slot of the log, valid until this method
     *     returns. Resources left open are closed then, but a {@code PRAGMA} setting would persist for other readers
     * @return the result for the caller
     * @throws SQLException if the driver throws it
     */
    T run(Connection connection) throws SQLException;
}
