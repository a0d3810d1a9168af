package dev.multipaxos.sql.session;

import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.ParsedStatement.Kind;
import dev.multipaxos.sql.text.Pragmas;
import dev.multipaxos.sql.text.SqlText;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The pragmas that a session handles without the members: query_only; busy_timeout, which is the lock timeout; and
 * those that are ignored with a warning. Owned by the thread that uses the session.
 */
final class CallerPragmas {
    /** The lowest busy_timeout. Even without other writers, a transaction may have to wait briefly for the leader. */
    private static final long BUSY_MILLIS_MIN = 100;

    /** The longest wait for the write lock; 0 selects the leader's default. */
    long lockTimeoutMillis;

    boolean queryOnly;

    private final BiConsumer<String, String> logIgnored; // takes the pragma's name and the warning

    CallerPragmas(BiConsumer<String, String> logIgnored) {
        this.logIgnored = logIgnored;
    }

    /** Refuses a statement that query_only forbids. As in SQLite, that includes taking the write lock with BEGIN. */
    void check(ParsedStatement statement) {
        boolean locks = statement.kind() == Kind.BEGIN
                && (statement.name().equals("immediate") || statement.name().equals("exclusive"));
        if (queryOnly && (locks || statement.kind().writes())) {
            throw new SqlFailure(
                    Failure.Kind.READ_ONLY,
                    "attempt to write a readonly database: PRAGMA query_only is on (" + SqlText.shown(statement.text())
                            + ")");
        }
    }

    /** Executes a statement if it is one of these pragmas, and otherwise returns null. */
    @Nullable
    Result execute(ParsedStatement statement) {
        if (statement.kind() != Kind.QUERY && statement.kind() != Kind.SETTING) {
            return null; // A table or savepoint may have the name of a pragma.
        }
        boolean sets = !statement.value().isEmpty();
        if (!statement.warning().isEmpty()) {
            logIgnored.accept(statement.name(), statement.warning());
            if (statement.text().equals(Pragmas.NO_OP)) {
                return Result.getDefaultInstance();
            }
        }
        if (statement.name().equals(Pragmas.QUERY_ONLY)) {
            queryOnly = sets ? statement.value().equals("1") : queryOnly;
            return sets ? Result.getDefaultInstance() : result(Pragmas.QUERY_ONLY, queryOnly ? 1L : 0L);
        } else if (statement.name().equals(Pragmas.BUSY_TIMEOUT)) {
            lockTimeoutMillis = sets ? Math.max(BUSY_MILLIS_MIN, Long.parseLong(statement.value())) : lockTimeoutMillis;
            return result("timeout", lockTimeoutMillis == 0 ? null : lockTimeoutMillis);
        }
        return null;
    }

    /**
     * Checks the statements of a transaction that is sent in one request, and executes these pragmas among them.
     *
     * @return the statements to send, in which each such pragma is replaced by a statement with the same result
     */
    List<Statement> executeAhead(List<Statement> statements) {
        List<Statement> sent = new ArrayList<>(statements.size());
        for (Statement statement : statements) {
            ParsedStatement parsed = ParsedStatement.of(statement.getSql());
            check(parsed);
            Result result = execute(parsed);
            sent.add(
                    result == null
                            ? statement
                            : statement.toBuilder().setSql(sqlFor(result)).build());
        }
        return sent;
    }

    private static String sqlFor(Result result) {
        return result.getRowsCount() == 0
                ? Pragmas.NO_OP
                : "SELECT " + Cells.value(result.getRows(0).getCells(0)) + " AS " + result.getColumns(0);
    }

    private static Result result(String column, @Nullable Long value) {
        return Result.newBuilder()
                .addColumns(column)
                .addDeclaredTypes("")
                .addTables("")
                .addRows(Row.newBuilder().addCells(value == null ? Cells.NULL : Cells.of(value.longValue())))
                .build();
    }
}
