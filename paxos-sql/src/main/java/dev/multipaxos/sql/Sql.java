package dev.multipaxos.sql;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs statements inside a transaction. Arguments stand in place of each {@code ?}: whole numbers, floating-point
 * numbers, booleans (1 and 0), texts, {@code byte[]} and null. Write values so, and not into the statement: then a text
 * is never taken for SQL, and SQLite prepares each statement once.
 *
 * <p>Valid while the transaction runs, and on its thread only.
 */
public interface Sql {

    /**
     * Asks for rows: {@code SELECT}, {@code VALUES}, {@code WITH}, or a change with {@code RETURNING}.
     *
     * @param sql one statement
     * @param arguments what stands in place of each {@code ?}
     * @return all rows
     * @throws SqlException if it cannot be carried out
     */
    List<SqlRow> query(String sql, @Nullable Object... arguments);

    /**
     * Asks for one whole number.
     *
     * @param sql a query for one row of one column
     * @param arguments what stands in place of each {@code ?}
     * @return the number
     * @throws SqlException if it cannot be carried out, or finds anything else
     */
    long queryLong(String sql, @Nullable Object... arguments);

    /**
     * Changes rows.
     *
     * @param sql one {@code INSERT}, {@code REPLACE}, {@code UPDATE} or {@code DELETE}
     * @param arguments what stands in place of each {@code ?}
     * @return how many rows it changed
     * @throws SqlException.Constraint if a constraint does not hold; the statement has had no effect, and the
     *     transaction may go on
     * @throws SqlException if it cannot be carried out
     */
    long update(String sql, @Nullable Object... arguments);

    /**
     * Has the transaction run again if anybody changes anything in a table before it takes effect. For what it has only
     * read: that somebody else is on call, for instance. Rows that it writes need no such care.
     *
     * @param table the table's name
     * @throws SqlException.Failed if there is no such table
     */
    void relyOn(String table);
}
