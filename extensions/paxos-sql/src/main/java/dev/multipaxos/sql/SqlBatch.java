package dev.multipaxos.sql;

import dev.multipaxos.sql.proto.SqlProto.Statement;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A list of statements that take effect atomically, for clients that are not members: {@code new
 * SqlBatch().update("UPDATE account SET balance = balance - ? WHERE id = ? AND balance >= ?", 100, 7,
 * 100).expectRows(1).update(…)}. Not thread-safe.
 */
public final class SqlBatch {
    private final List<Statement> statements = new ArrayList<>();

    /** Creates an empty batch. */
    public SqlBatch() {}

    /**
     * Adds a statement that modifies rows or the schema.
     *
     * @param sql as in {@link Sql#update}
     * @param arguments the value for each {@code ?}, as in {@link Sql}
     */
    public SqlBatch update(String sql, @Nullable Object... arguments) {
        return add(sql, false, arguments);
    }

    /**
     * Adds a query, which sees the changes of the preceding statements.
     *
     * @param sql as in {@link Sql#query}
     * @param arguments the value for each {@code ?}, as in {@link Sql}
     */
    public SqlBatch query(String sql, @Nullable Object... arguments) {
        return add(sql, true, arguments);
    }

    private SqlBatch add(String sql, boolean query, @Nullable Object... arguments) {
        statements.add(Conversions.statement(sql, query, arguments));
        return this;
    }

    /**
     * Sets how many rows the preceding statement must change or return. If the number differs, the batch has no effect.
     *
     * @param rows the expected number of rows
     * @throws IllegalStateException if there is no statement yet
     */
    public SqlBatch expectRows(long rows) {
        int count = statements.size();
        if (count == 0) {
            throw new IllegalStateException(
                    "expectRows applies to the preceding statement: call update or query first");
        }
        statements.set(
                count - 1,
                statements.get(count - 1).toBuilder().setExpectedRows(rows).build());
        return this;
    }

    List<Statement> statements() {
        return List.copyOf(statements);
    }
}
