package dev.multipaxos.sql;

import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.SqlText;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The {@link Sql} of one attempt of a transaction. */
final class TransactionSql implements Sql {
    private final Thread thread = Thread.currentThread();
    private final Function<Statement, Result> execute;
    private boolean ended;
    private @Nullable Failure fatal; // why the transaction cannot commit

    TransactionSql(Function<Statement, Result> execute) {
        this.execute = execute;
    }

    /** Runs the application's function, which may use this instance only until it returns. */
    <T extends @Nullable Object, E extends Exception> T run(SqlTransaction<T, E> transaction) throws E {
        try {
            T result = transaction.run(this);
            checkNoFailure("commit because a statement failed: ");
            return result;
        } finally {
            ended = true;
        }
    }

    /** {@return whether the transaction was rolled back because its reads are no longer valid} */
    boolean hasConflict() {
        return fatal != null && fatal.getKind() == Failure.Kind.CONFLICT;
    }

    @Override
    public List<SqlRow> query(String sql, @Nullable Object... arguments) {
        return Conversions.rows(execute(Conversions.statement(sql, true, arguments)));
    }

    @Override
    public long queryLong(String sql, @Nullable Object... arguments) {
        Result result = execute(Conversions.statement(sql, true, arguments));
        String found;
        if (result.getRowsCount() != 1) {
            found = result.getRowsCount() + " rows";
        } else if (result.getColumnsCount() != 1) {
            found = result.getColumnsCount() + " columns";
        } else if (!result.getRows(0).getCells(0).hasInteger()) {
            found = Cells.describe(Cells.value(result.getRows(0).getCells(0)));
        } else {
            return result.getRows(0).getCells(0).getInteger();
        }
        Failure failure = Failure.newBuilder()
                .setMessage("expected one integer, but found " + found + " (" + SqlText.shown(sql) + ")")
                .build();
        if (ParsedStatement.of(sql).kind().writes()) {
            // Forbid the commit: the caller may catch the exception, but the statement's changes remain.
            fatal = failure;
        }
        throw Conversions.exception(failure);
    }

    @Override
    public long update(String sql, @Nullable Object... arguments) {
        return execute(Conversions.statement(sql, false, arguments)).getChanged();
    }

    private Result execute(Statement statement) {
        check();
        try {
            return execute.apply(statement);
        } catch (SqlFailure e) {
            if (e.failure().getRolledBack()) {
                fatal = e.failure();
            }
            throw Conversions.exception(e.failure());
        }
    }

    private void check() {
        if (ended || !Thread.currentThread().equals(thread)) {
            throw new IllegalStateException(
                    "this Sql belongs to a transaction that " + (ended ? "has ended" : "runs on another thread")
                            + ": use it only inside the function that it was given to");
        }
        checkNoFailure("continue because an earlier statement failed: ");
    }

    private void checkNoFailure(String what) {
        if (fatal != null) {
            throw new SqlException.Failed("the transaction cannot " + what + fatal.getMessage(), null);
        }
    }
}
