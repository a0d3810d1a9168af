package dev.multipaxos.sql.jdbc;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.wire.ErrorCode;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLIntegrityConstraintViolationException;
import java.sql.SQLInvalidAuthorizationSpecException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLSyntaxErrorException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransactionRollbackException;
import java.sql.SQLTransientConnectionException;
import java.sql.SQLTransientException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteErrorCode;

/** Creates the driver's exceptions, each with its SQLSTATE and the subclass that JDBC specifies for that state. */
public final class SqlErrors {
    private SqlErrors() {}

    /** Translates a failure. The vendor code and the start of the message are those of sqlite-jdbc. */
    static SQLException of(SqlFailure thrown) {
        Failure failure = thrown.failure();
        SQLiteErrorCode code = code(failure);
        boolean hasCode = code != SQLiteErrorCode.SQLITE_OK && code != SQLiteErrorCode.UNKNOWN_ERROR;
        String message = hasCode ? code + " (" + failure.getMessage() + ")" : failure.getMessage();
        return create(message, state(failure, code), hasCode ? code.code & 0xff : 0, thrown);
    }

    private static SQLiteErrorCode code(Failure failure) {
        return switch (failure.getKind()) {
            case LOCK_TIMEOUT -> SQLiteErrorCode.SQLITE_BUSY;
            case READ_ONLY -> SQLiteErrorCode.SQLITE_READONLY;
            case TOO_LARGE -> SQLiteErrorCode.SQLITE_TOOBIG;
            case DISK_FULL -> SQLiteErrorCode.SQLITE_FULL;
            case TIMEOUT, CANCELLED -> SQLiteErrorCode.SQLITE_INTERRUPT;
            case CONSTRAINT ->
                failure.getCode() == 0
                        ? SQLiteErrorCode.SQLITE_CONSTRAINT
                        : SQLiteErrorCode.getErrorCode(failure.getCode());
            default -> SQLiteErrorCode.getErrorCode(failure.getCode());
        };
    }

    private static String state(Failure failure, SQLiteErrorCode code) {
        return switch (failure.getKind()) {
            case CONSTRAINT -> constraintState(code);
            // Avoid the standard state 0A000 (feature not supported). The HikariCP pool would close the connection,
            // which hides the message.
            case REFUSED -> "0AS01";
            case CONFLICT, LOCK_TIMEOUT -> "40001";
            case IDLE -> "40000";
            case TIMEOUT -> "HYT00";
            case CANCELLED -> "57014";
            case READ_ONLY -> "25006";
            case TOO_LARGE -> "54000";
            case OVERLOADED -> "53000";
            case DISK_FULL -> "53100";
            case DENIED -> "42501";
            default -> failedState(failure, code);
        };
    }

    private static String constraintState(SQLiteErrorCode code) {
        return switch (code) {
            case SQLITE_CONSTRAINT_UNIQUE, SQLITE_CONSTRAINT_PRIMARYKEY, SQLITE_CONSTRAINT_ROWID -> "23505";
            case SQLITE_CONSTRAINT_FOREIGNKEY -> "23503";
            case SQLITE_CONSTRAINT_NOTNULL -> "23502";
            case SQLITE_CONSTRAINT_CHECK -> "23514";
            case SQLITE_MISMATCH -> "22000";
            default -> "23000";
        };
    }

    private static String failedState(Failure failure, SQLiteErrorCode code) {
        String message = failure.getMessage();
        if (message.startsWith("no such savepoint")) {
            return "3B001";
        } else if (message.startsWith("cannot start a transaction")) {
            return "25001";
        }
        return switch (code) {
            case SQLITE_ERROR -> statementState(message);
            case SQLITE_MISMATCH -> "22000";
            case SQLITE_READONLY -> "25006";
            case SQLITE_FULL -> "53100";
            default -> failure.getRolledBack() ? "40000" : "HY000";
        };
    }

    /** SQLite has one code for all errors in a statement, so only the message distinguishes them. */
    private static String statementState(String message) {
        if (message.startsWith("no such table") || message.startsWith("no such view")) {
            return "42S02";
        } else if (message.startsWith("no such column") || message.matches("(?s)table \\S+ has no column named .*")) {
            return "42S22";
        } else if (message.matches("(?s)(table|view) \\S+ already exists.*")) {
            return "42S01";
        } else if (message.startsWith("integer overflow")) {
            return "22003";
        }
        return message.startsWith("malformed JSON") ? "22000" : "42000";
    }

    static SQLException of(PaxosException failure) {
        String message = String.valueOf(failure.getMessage());
        if (failure.mayHaveBeenApplied()) {
            return outcomeUnknown(message, failure);
        } else if (isDenied(failure)) {
            return create(message, "42501", 0, failure);
        } else if (failure instanceof PaxosException.Overloaded) {
            return create(message, "53000", 0, failure);
        } else if (failure instanceof PaxosException.DiskFull) {
            return create(
                    SQLiteErrorCode.SQLITE_FULL + " (" + message + ")",
                    "53100",
                    SQLiteErrorCode.SQLITE_FULL.code,
                    failure);
        } else if (failure instanceof PaxosException.NotExecuted || failure instanceof PaxosException.QueryFailed) {
            return create(message, "HY000", 0, failure);
        } else if (failure instanceof PaxosException.NodeStopped) {
            return create(message, "08006", 0, failure);
        }
        return new SQLTransientConnectionException(message, "08006", failure);
    }

    /** {@return whether the member's authorizer has denied the request} */
    private static boolean isDenied(Exception cause) {
        return cause instanceof SqlFailure failure
                ? failure.kind() == Failure.Kind.DENIED
                : ErrorCode.DENIED.isAttachedTo(cause);
    }

    /** Reports an unknown outcome as a non-transient exception, because frameworks retry transient failures. */
    static SQLException outcomeUnknown(String message, Throwable cause) {
        return create(message + ". Check whether the changes were committed before you retry", "08007", 0, cause);
    }

    /** {@return the exception for a connection that could not be opened} */
    public static SQLException cannotConnect(JdbcSettings settings, Exception cause) {
        String message = "cannot connect to " + settings.shownUrl() + ": " + cause.getMessage();
        if (isDenied(cause)) {
            return create(message, "28000", 0, cause);
        }
        return cause instanceof PaxosException.Unavailable || cause instanceof TimeoutException
                ? new SQLTransientConnectionException(message, "08001", cause)
                : create(message, "08001", 0, cause);
    }

    static SQLException of(String state, String message) {
        return create(message, state, 0, null);
    }

    static SQLException create(String message, String state, int code, @Nullable Throwable cause) {
        return switch (state.substring(0, 2)) {
            case "08" -> new SQLNonTransientConnectionException(message, state, code, cause);
            case "0A" -> new SQLFeatureNotSupportedException(message, state, code, cause);
            case "22" -> new SQLDataException(message, state, code, cause);
            case "23" -> new SQLIntegrityConstraintViolationException(message, state, code, cause);
            case "28" -> new SQLInvalidAuthorizationSpecException(message, state, code, cause);
            case "40" -> new SQLTransactionRollbackException(message, state, code, cause);
            case "42" -> new SQLSyntaxErrorException(message, state, code, cause);
            default ->
                switch (state) {
                    case "53000" -> new SQLTransientException(message, state, code, cause);
                    case "HYT00" -> new SQLTimeoutException(message, state, code, cause);
                    default -> new SQLException(message, state, code, cause);
                };
        };
    }

    /**
     * {@return the exception for an optional JDBC feature that the driver lacks} Frameworks test for such features and
     * then keep using the connection. The SQLSTATE is therefore not the standard 0A000, which would make HikariCP close
     * the connection.
     */
    public static SQLFeatureNotSupportedException unsupported(String feature) {
        return new SQLFeatureNotSupportedException("the driver does not support " + feature, "0AS02");
    }

    static void checkNotNegative(String name, long value) throws SQLException {
        if (value < 0) {
            throw of("HY024", "the " + name + " is " + value + ", but must not be negative");
        }
    }

    static void checkIndex(String what, int index, int count) throws SQLException {
        if (index < 1 || index > count) {
            throw of(
                    "07009",
                    "there is no " + what + " " + index + ": the statement has " + count
                            + ", and they are numbered from 1");
        }
    }
}
