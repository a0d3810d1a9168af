package dev.multipaxos.sql;

import dev.multipaxos.sql.proto.SqlProto.Rehearse;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import org.jspecify.annotations.Nullable;

/**
 * A list of statements that take effect atomically, for clients that are not members: {@code new
 * SqlBatch().update("UPDATE account SET balance = balance - ? WHERE id = ? AND balance >= ?", 100, 7,
 * 100).expectRows(1).update(…)}. Not thread-safe.
 */
public final class SqlBatch {
    private final Rehearse.Builder statements = Rehearse.newBuilder();

    /** Creates an empty batch. */
    public SqlBatch() {}

    /**
     * Adds a statement that modifies rows.
     *
     * @param sql one {@code INSERT}, {@code REPLACE}, {@code UPDATE} or {@code DELETE}
     * @param arguments the value for each {@code ?}, as in {@link Sql}
     * @return this
     */
    public SqlBatch update(String sql, @Nullable Object... arguments) {
        return add(sql, false, arguments);
    }

    /**
     * Adds a query, which sees the changes of the preceding statements.
     *
     * @param sql as in {@link Sql#query}
     * @param arguments the value for each {@code ?}, as in {@link Sql}
     * @return this
     */
    public SqlBatch query(String sql, @Nullable Object... arguments) {
        return add(sql, true, arguments);
    }

    private SqlBatch add(String sql, boolean query, @Nullable Object... arguments) {
        statements.addStatements(Statement.newBuilder()
                .setSql(sql)
                .addAllArguments(Cells.ofArguments(arguments))
                .setQuery(query));
        return this;
    }

    /**
     * Sets how many rows the preceding statement must change or return. If the number differs, the batch has no effect.
     *
     * @param rows the expected number of rows
     * @return this
     * @throws IllegalStateException if there is no statement yet
     */
    public SqlBatch expectRows(long rows) {
        int count = statements.getStatementsCount();
        if (count == 0) {
            throw new IllegalStateException(
                    "expectRows applies to the preceding statement: call update or query first");
        }
        statements.getStatementsBuilder(count - 1).setExpectedRows(rows);
        return this;
    }

    Rehearse encoded(boolean readOnly) {
        return statements.build().toBuilder().setReadOnly(readOnly).build();
    }
}
