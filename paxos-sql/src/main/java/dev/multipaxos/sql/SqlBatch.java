package dev.multipaxos.sql;

import dev.multipaxos.sql.proto.SqlProto.Rehearse;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import org.jspecify.annotations.Nullable;

/**
 * Statements that take effect together or not at all, for those who are no members: {@code new
 * SqlBatch().update("UPDATE account SET balance = balance - ? WHERE id = ? AND balance >= ?", 100, 7,
 * 100).expectRows(1).update(…)}. Not thread-safe.
 */
public final class SqlBatch {
    private final Rehearse.Builder statements = Rehearse.newBuilder();

    /** Makes an empty one. */
    public SqlBatch() {}

    /**
     * Adds a change.
     *
     * @param sql one {@code INSERT}, {@code REPLACE}, {@code UPDATE} or {@code DELETE}
     * @param arguments what stands in place of each {@code ?}, as in {@link Sql}
     * @return this
     */
    public SqlBatch update(String sql, @Nullable Object... arguments) {
        return add(sql, false, arguments);
    }

    /**
     * Adds a query, which sees what the statements before it have changed.
     *
     * @param sql as in {@link Sql#query}
     * @param arguments what stands in place of each {@code ?}, as in {@link Sql}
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
     * Says how many rows the statement before must change, or find. If it is another number, nothing of the batch takes
     * effect.
     *
     * @param rows the number
     * @return this
     * @throws IllegalStateException if there is no statement yet
     */
    public SqlBatch expectRows(long rows) {
        int count = statements.getStatementsCount();
        if (count == 0) {
            throw new IllegalStateException("expectRows concerns the statement before it: call update or query first");
        }
        statements.getStatementsBuilder(count - 1).setExpectedRows(rows);
        return this;
    }

    Rehearse encoded(boolean readOnly) {
        return statements.build().toBuilder().setReadOnly(readOnly).build();
    }
}
