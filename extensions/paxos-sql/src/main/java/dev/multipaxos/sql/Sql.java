package dev.multipaxos.sql;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs statements inside a transaction. Each {@code ?} is bound to an argument: an integer, a floating-point number, a
 * boolean (1 or 0), a string, a {@code byte[]} or null. Pass values as arguments instead of embedding them in the
 * statement. This prevents SQL injection and lets SQLite prepare each statement once.
 *
 * <p>An instance is valid only while the transaction runs, and only on its thread.
 */
public interface Sql {

    /**
     * Runs a statement that returns rows: {@code SELECT}, {@code VALUES}, {@code WITH}, or a write with {@code
     * RETURNING}.
     *
     * @param sql one statement
     * @param arguments the value for each {@code ?}
     * @return all rows
     * @throws SqlException if the statement fails
     */
    List<SqlRow> query(String sql, @Nullable Object... arguments);

    /**
     * Runs a query that returns one integer.
     *
     * @param sql a query for one row of one column
     * @param arguments the value for each {@code ?}
     * @return the integer
     * @throws SqlException if the query fails or returns anything else
     */
    long queryLong(String sql, @Nullable Object... arguments);

    /**
     * Runs a statement that modifies rows or the schema.
     *
     * @param sql one statement that returns no rows, such as {@code INSERT}, {@code CREATE} or {@code SAVEPOINT}
     * @param arguments the value for each {@code ?}
     * @return the number of changed rows
     * @throws SqlException.Constraint if a constraint is violated; the statement has no effect, and the transaction may
     *     continue
     * @throws SqlException if the statement fails
     */
    long update(String sql, @Nullable Object... arguments);
}
