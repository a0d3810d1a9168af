package dev.multipaxos.sql;

import dev.multipaxos.Consistency;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.SqlFailure;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** Converts internal results and failures to the types of the public API. */
final class Conversions {
    private Conversions() {}

    static Statement statement(String sql, boolean query, @Nullable Object @Nullable [] arguments) {
        return Statement.newBuilder()
                .setSql(sql)
                .addAllArguments(Cells.ofArguments(arguments))
                .setQuery(query)
                .build();
    }

    static List<SqlRow> rows(Result result) {
        List<String> columns = List.copyOf(result.getColumnsList());
        return result.getRowsList().stream()
                .map(row -> new SqlRow(columns, Cells.values(row.getCellsList())))
                .toList();
    }

    static List<SqlResult> results(List<Result> results) {
        return results.stream()
                .map(result -> new SqlResult(result.getChanged(), rows(result)))
                .toList();
    }

    /** Runs a query on a snapshot. */
    static List<SqlRow> query(Sessions sessions, Consistency consistency, Statement query) {
        try (Session session = sessions.open()) {
            session.setConsistency(consistency);
            return rows(session.read(query).toResult());
        } catch (SqlFailure e) {
            throw exception(e.failure());
        }
    }

    static SqlException exception(Failure failure) {
        String message = failure.getMessage();
        SQLException cause = failure.getCode() == 0
                ? null
                : new SQLiteException(message, SQLiteErrorCode.getErrorCode(failure.getCode()));
        return switch (failure.getKind()) {
            case CONSTRAINT -> new SqlException.Constraint(message, cause);
            case REFUSED, READ_ONLY, DENIED, MIGRATED -> new SqlException.Refused(message);
            case UNEXPECTED_ROWS -> new SqlException.UnexpectedRows(message);
            case CONFLICT, LOCK_TIMEOUT -> new SqlException.Conflict(message);
            case FAILED, TIMEOUT, CANCELLED, IDLE, TOO_LARGE, DISK_FULL, OVERLOADED, UNRECOGNIZED ->
                new SqlException.Failed(message, cause);
        };
    }
}
