package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.session.Cursor;
import dev.multipaxos.sql.sqlite.Cells;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.RowIdLifetime;
import java.sql.SQLException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link DatabaseMetaData} by delegating to sqlite-jdbc, except where this driver behaves differently.
 * sqlite-jdbc works on a local, empty database with the same schema ({@link SchemaCopy}). The product name is "SQLite",
 * so that frameworks select their SQLite dialect.
 */
final class JdbcDatabaseMetaData implements InvocationHandler {
    private final JdbcConnection connection;
    private volatile @Nullable String sqliteVersion;

    private JdbcDatabaseMetaData(JdbcConnection connection) {
        this.connection = connection;
    }

    static DatabaseMetaData of(JdbcConnection connection) {
        return (DatabaseMetaData) Proxy.newProxyInstance(
                JdbcDatabaseMetaData.class.getClassLoader(),
                new Class<?>[] {DatabaseMetaData.class},
                new JdbcDatabaseMetaData(connection));
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] given) throws SQLException {
        Object[] arguments = given == null ? new Object[0] : given;
        return switch (method.getName()) {
            case "equals" -> proxy == arguments[0];
            case "hashCode" -> System.identityHashCode(proxy);
            case "toString" -> "metadata of " + connection;
            case "unwrap" -> JdbcWrapper.unwrap(proxy, (Class<?>) arguments[0]);
            case "isWrapperFor" -> ((Class<?>) arguments[0]).isInstance(proxy);
            case "getConnection" -> connection;
            case "getURL" -> connection.settings().shownUrl();
            case "getUserName" -> "";
            case "isReadOnly" -> connection.isReadOnly();
            case "getDatabaseProductName" -> "SQLite";
            case "getDatabaseProductVersion" -> sqliteVersion();
            case "getDatabaseMajorVersion" -> Integer.parseInt(sqliteVersion().split("\\.", -1)[0]);
            case "getDatabaseMinorVersion" -> Integer.parseInt(sqliteVersion().split("\\.", -1)[1]);
            case "getDriverName" -> "Multipaxos JDBC";
            case "getDriverVersion" -> JdbcConnection.MAJOR_VERSION + "." + JdbcConnection.MINOR_VERSION;
            case "getDriverMajorVersion" -> JdbcConnection.MAJOR_VERSION;
            case "getDriverMinorVersion" -> JdbcConnection.MINOR_VERSION;
            case "getSQLStateType" -> DatabaseMetaData.sqlStateSQL;
            case "getDefaultTransactionIsolation" -> Connection.TRANSACTION_SERIALIZABLE;
            case "supportsTransactionIsolationLevel" -> JdbcConnection.isIsolationLevel((Integer) arguments[0]);
            case "getResultSetHoldability" -> ResultSet.HOLD_CURSORS_OVER_COMMIT;
            case "supportsResultSetHoldability" -> arguments[0].equals(ResultSet.HOLD_CURSORS_OVER_COMMIT);
            case "supportsBatchUpdates",
                    "supportsSavepoints",
                    "supportsGetGeneratedKeys",
                    "supportsMultipleResultSets",
                    "supportsMultipleOpenResults",
                    "supportsOpenCursorsAcrossCommit",
                    "supportsOpenCursorsAcrossRollback",
                    "supportsOpenStatementsAcrossCommit",
                    "supportsOpenStatementsAcrossRollback",
                    "generatedKeyAlwaysReturned",
                    "locatorsUpdateCopy" -> true;
            case "usesLocalFiles",
                    "supportsNamedParameters",
                    "supportsStoredFunctionsUsingCallSyntax",
                    "autoCommitFailureClosesAllResultSets" -> false;
            case "getRowIdLifetime" -> RowIdLifetime.ROWID_UNSUPPORTED;
            default -> delegate(method, arguments);
        };
    }

    private String sqliteVersion() throws SQLException {
        String version = sqliteVersion;
        if (version == null) {
            version = connection
                    .session()
                    .lookUp("SELECT sqlite_version()")
                    .getRows(0)
                    .getCells(0)
                    .getText();
            sqliteVersion = version;
        }
        return version;
    }

    private @Nullable Object delegate(Method method, Object[] arguments) throws SQLException {
        if (method.getReturnType() != ResultSet.class) {
            return connection
                    .schema()
                    .read(copy -> Optional.ofNullable(call(copy, method, arguments)))
                    .orElse(null);
        }
        Result rows = connection.schema().readCurrent(connection.session(), copy -> {
            try (ResultSet found = (ResultSet) call(copy, method, arguments)) {
                if (found == null) {
                    throw SqlErrors.unsupported("DatabaseMetaData." + method.getName());
                }
                return copyOf(found);
            }
        });
        return new JdbcResultSet(connection, null, Cursor.of(rows), "", 0);
    }

    private static @Nullable Object call(Connection copy, Method method, Object[] arguments) throws SQLException {
        try {
            return method.invoke(copy.getMetaData(), arguments);
        } catch (ReflectiveOperationException e) {
            if (e.getCause() instanceof SQLException failure) {
                throw failure;
            }
            throw SqlErrors.create("DatabaseMetaData." + method.getName() + " failed: " + e.getCause(), "HY000", 0, e);
        }
    }

    private static Result copyOf(ResultSet rows) throws SQLException {
        Result.Builder result = Result.newBuilder();
        ResultSetMetaData columns = rows.getMetaData();
        int count = columns.getColumnCount();
        for (int column = 1; column <= count; column++) {
            result.addColumns(columns.getColumnLabel(column));
        }
        while (rows.next()) {
            result.addRows(Row.newBuilder().addAllCells(Cells.readRow(rows, count)));
        }
        return result.build();
    }
}
