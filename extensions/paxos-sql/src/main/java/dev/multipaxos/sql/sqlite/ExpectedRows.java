package dev.multipaxos.sql.sqlite;

import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.text.SqlText;

/** Enforces {@code SqlBatch.expectRows}. */
public final class ExpectedRows {
    private ExpectedRows() {}

    /**
     * Checks the result of the statement at an index of a batch.
     *
     * @throws SqlFailure if the statement expects another number of rows
     */
    public static void check(Statement statement, Result result, int index) {
        boolean finds = result.getColumnsCount() > 0;
        long rows = finds ? result.getRowsCount() : result.getChanged();
        if (statement.hasExpectedRows() && statement.getExpectedRows() != rows) {
            throw new SqlFailure(
                            Failure.Kind.UNEXPECTED_ROWS,
                            "statement " + (index + 1) + (finds ? " found " : " changed ") + rows
                                    + " rows, but was expected to " + (finds ? "find " : "change ")
                                    + statement.getExpectedRows() + ": nothing has taken effect ("
                                    + SqlText.shown(statement.getSql()) + ")")
                    .rolledBack();
        }
    }
}
