package dev.multipaxos.sql.sqlite;

import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.text.SqlText;
import java.sql.SQLException;
import java.util.List;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** A statement or transaction failed. The Java API and the JDBC driver translate this into their own exceptions. */
public final class SqlFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final Failure failure;
    private final transient List<Result> completed;

    public SqlFailure(Failure failure, List<Result> completed) {
        super(failure.getMessage());
        this.failure = failure;
        this.completed = completed;
    }

    public SqlFailure(Failure.Kind kind, String message) {
        this(Failure.newBuilder().setKind(kind).setMessage(message).build(), List.of());
    }

    public static SqlFailure refused(String message) {
        return new SqlFailure(Failure.Kind.REFUSED, message);
    }

    public static SqlFailure cancelled(String sql) {
        return new SqlFailure(Failure.Kind.CANCELLED, "the statement was cancelled (" + SqlText.shown(sql) + ")");
    }

    public static SqlFailure timedOut(String sql, long millis) {
        return new SqlFailure(
                Failure.Kind.TIMEOUT,
                "the statement did not finish within " + millis
                        + " ms: add an index if one is missing, or raise the query"
                        + " timeout or SqlDatabase.Builder.statementTimeout (" + SqlText.shown(sql) + ")");
    }

    /**
     * {@return the failure of a request that needs command format 2, before the cluster has switched to that format}
     */
    public static SqlFailure notUpgraded() {
        return refused(
                "the database is still in format 1, which accepts no transactions. It switches to format 2 once every"
                        + " member has connected to the leader. Nothing has taken effect. Start or remove the members that"
                        + " are down, and try again");
    }

    /** Converts the error that SQLite has reported for a statement. */
    public static SqlFailure of(SQLException error, String sql) {
        Failure.Kind kind = Connections.isConstraint(error)
                ? Failure.Kind.CONSTRAINT
                : Connections.isTooBig(error) ? Failure.Kind.TOO_LARGE : Failure.Kind.FAILED;
        int code = error instanceof SQLiteException known ? known.getResultCode().code : 0;
        String cause = code == SQLiteErrorCode.SQLITE_CONSTRAINT_PINNED.code
                ? ": with recursive_triggers on, a row that an UPDATE replaces may not change its own table through a"
                        + " trigger or foreign key action. Delete the conflicting row first"
                : "";
        return new SqlFailure(
                Failure.newBuilder()
                        .setKind(kind)
                        .setMessage(Connections.briefMessage(error) + cause + " (" + SqlText.shown(sql) + ")")
                        .setCode(code)
                        .build(),
                List.of());
    }

    public Failure failure() {
        return failure;
    }

    public Failure.Kind kind() {
        return failure.getKind();
    }

    /** {@return the results of the statements that preceded the failed one in the same call} */
    public List<Result> completed() {
        return completed;
    }

    /** {@return this failure, marked as having ended the transaction} */
    public SqlFailure rolledBack() {
        return new SqlFailure(failure.toBuilder().setRolledBack(true).build(), completed);
    }

    public Response toResponse() {
        return Response.newBuilder().setFailure(failure).build();
    }
}
