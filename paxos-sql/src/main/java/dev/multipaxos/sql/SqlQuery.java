package dev.multipaxos.sql;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * What {@link SqlDatabase#read} runs, on its caller's thread.
 *
 * @param <T> what it finds out
 */
@FunctionalInterface
public interface SqlQuery<T extends @Nullable Object> {

    /**
     * Reads.
     *
     * @param connection sees the database as it was at one slot of the log, and can only read; valid until this
     *     returns. What is left open is closed then; a setting, by {@code PRAGMA}, would stay for others
     * @return what the caller is told
     * @throws SQLException as the driver throws it
     */
    T run(Connection connection) throws SQLException;
}
