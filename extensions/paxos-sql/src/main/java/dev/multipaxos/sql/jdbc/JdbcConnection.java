package dev.multipaxos.sql.jdbc;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.proto.SqlProto;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.sqlite.SqlFailure;
import java.sql.Array;
import java.sql.Blob;
import java.sql.CallableStatement;
import java.sql.Clob;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.NClob;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.SQLXML;
import java.sql.Savepoint;
import java.sql.Statement;
import java.sql.Struct;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A JDBC connection. It wraps a session and owns no socket, so it survives a failover. Thread-safe. */
public final class JdbcConnection extends JdbcWrapper implements Connection {
    public static final int MAJOR_VERSION = 0;
    public static final int MINOR_VERSION = 1;

    private final JdbcSettings settings;
    private final SchemaCopy schema = new SchemaCopy();
    private final GuardedSession session;
    private final KeyColumns keyColumns;
    private final DatabaseMetaData metaData = JdbcDatabaseMetaData.of(this);
    private final Properties clientInfo = new Properties();
    private final AtomicInteger lastSavepoint = new AtomicInteger();
    private final Map<String, SQLWarning> warnings = new LinkedHashMap<>(); // by message; guarded by itself

    private JdbcConnection(Sessions sessions, JdbcSettings settings, Runnable onClose) {
        this.settings = settings;
        this.session = new GuardedSession(sessions, settings, () -> {
            schema.close();
            onClose.run();
        });
        this.keyColumns = new KeyColumns(session);
    }

    /**
     * Opens a connection, and checks that the cluster responds.
     *
     * @param timeoutSeconds the longest wait; 0 for the timeout of the client or member
     * @param onClose runs once, when the connection is closed or cannot be opened
     */
    public static Connection open(Sessions sessions, JdbcSettings settings, int timeoutSeconds, Runnable onClose)
            throws SQLException {
        JdbcConnection connection = new JdbcConnection(sessions, settings, onClose);
        try {
            connection.session.ping(timeoutSeconds);
        } catch (RuntimeException | TimeoutException e) {
            connection.close();
            throw SqlErrors.cannotConnect(settings, e);
        }
        for (String name : settings.unknownProperties()) {
            connection.warn("01S00", "the property '" + name + "' is not a setting of this driver, and is ignored");
        }
        settings.ignoredPragmas().forEach((name, warning) -> {
            connection.warn("01S00", warning);
            sessions.logIgnored(name, warning);
        });
        return connection;
    }

    JdbcSettings settings() {
        return settings;
    }

    GuardedSession session() {
        return session;
    }

    SchemaCopy schema() {
        return schema;
    }

    KeyColumns keyColumns() {
        return keyColumns;
    }

    static boolean isIsolationLevel(int level) {
        return level == TRANSACTION_READ_UNCOMMITTED
                || level == TRANSACTION_READ_COMMITTED
                || level == TRANSACTION_REPEATABLE_READ
                || level == TRANSACTION_SERIALIZABLE;
    }

    /** Adds a warning to the connection, unless the connection already has a warning with this message. */
    void warn(String state, String message) {
        synchronized (warnings) {
            SQLWarning warning = new SQLWarning(message, state);
            if (warnings.putIfAbsent(message, warning) == null && warnings.size() > 1) {
                warnings.values().iterator().next().setNextWarning(warning);
            }
        }
    }

    private void checkResultSetKind(int type, int concurrency) {
        if (type != ResultSet.TYPE_FORWARD_ONLY || concurrency != ResultSet.CONCUR_READ_ONLY) {
            warn("01S02", "result sets are always forward-only and read-only; the requested kind is ignored");
        }
    }

    private PreparedStatement prepare(String sql, KeyRequest keys) throws SQLException {
        session.checkOpen();
        return new JdbcPreparedStatement(this, Script.of(sql), keys);
    }

    private void checkNotAutoCommit(String method) throws SQLException {
        if (session.local(own -> own.isAutoCommit() && !own.isInTransaction())) {
            throw SqlErrors.of(
                    "25000", "cannot call " + method + " in auto-commit mode: call setAutoCommit(false) first");
        }
    }

    private Savepoint begin(JdbcSavepoint savepoint) throws SQLException {
        checkNotAutoCommit("setSavepoint");
        execute("SAVEPOINT", savepoint);
        return savepoint;
    }

    private void execute(String verb, Savepoint savepoint) throws SQLException {
        if (!(savepoint instanceof JdbcSavepoint own) || !own.belongsTo(this)) {
            throw SqlErrors.of("3B001", "the savepoint does not belong to this connection");
        }
        SqlProto.Statement statement = SqlProto.Statement.newBuilder()
                .setSql(verb + " " + own.identifier())
                .setAnyResult(true)
                .build();
        session.run(target -> target.execute(statement, 0).close());
    }

    @Override
    public Statement createStatement() throws SQLException {
        session.checkOpen();
        return new JdbcStatement(this, false);
    }

    @Override
    public Statement createStatement(int type, int concurrency) throws SQLException {
        checkResultSetKind(type, concurrency);
        return createStatement();
    }

    @Override
    public Statement createStatement(int type, int concurrency, int holdability) throws SQLException {
        setHoldability(holdability);
        return createStatement(type, concurrency);
    }

    @Override
    public PreparedStatement prepareStatement(String sql) throws SQLException {
        return prepare(sql, KeyRequest.NONE);
    }

    @Override
    public PreparedStatement prepareStatement(String sql, int keys) throws SQLException {
        return prepare(sql, KeyRequest.of(keys));
    }

    @Override
    public PreparedStatement prepareStatement(String sql, int[] columns) throws SQLException {
        return prepare(sql, KeyRequest.of(columns));
    }

    @Override
    public PreparedStatement prepareStatement(String sql, String[] columns) throws SQLException {
        return prepare(sql, KeyRequest.of(columns));
    }

    @Override
    public PreparedStatement prepareStatement(String sql, int type, int concurrency) throws SQLException {
        checkResultSetKind(type, concurrency);
        return prepareStatement(sql);
    }

    @Override
    public PreparedStatement prepareStatement(String sql, int type, int concurrency, int holdability)
            throws SQLException {
        setHoldability(holdability);
        return prepareStatement(sql, type, concurrency);
    }

    @Override
    public CallableStatement prepareCall(String sql) throws SQLException {
        throw SqlErrors.unsupported("stored procedures");
    }

    @Override
    public CallableStatement prepareCall(String sql, int type, int concurrency) throws SQLException {
        throw SqlErrors.unsupported("stored procedures");
    }

    @Override
    public CallableStatement prepareCall(String sql, int type, int concurrency, int holdability) throws SQLException {
        throw SqlErrors.unsupported("stored procedures");
    }

    @Override
    public String nativeSQL(String sql) throws SQLException {
        session.checkOpen();
        return sql;
    }

    @Override
    public void setAutoCommit(boolean on) throws SQLException {
        session.run(own -> own.setAutoCommit(on));
    }

    @Override
    public boolean getAutoCommit() throws SQLException {
        return session.local(Session::isAutoCommit);
    }

    @Override
    public void commit() throws SQLException {
        checkNotAutoCommit("commit");
        session.run(Session::commit);
    }

    @Override
    public void rollback() throws SQLException {
        checkNotAutoCommit("rollback");
        keyColumns.forget();
        session.run(Session::rollback);
    }

    @Override
    public void rollback(Savepoint savepoint) throws SQLException {
        keyColumns.forget();
        execute("ROLLBACK TO", savepoint);
    }

    @Override
    public Savepoint setSavepoint() throws SQLException {
        return begin(new JdbcSavepoint(this, lastSavepoint.incrementAndGet(), null));
    }

    @Override
    public Savepoint setSavepoint(String name) throws SQLException {
        return begin(new JdbcSavepoint(this, lastSavepoint.incrementAndGet(), name));
    }

    @Override
    public void releaseSavepoint(Savepoint savepoint) throws SQLException {
        execute("RELEASE", savepoint);
    }

    @Override
    public void setReadOnly(boolean on) throws SQLException {
        session.run(own -> own.setReadOnly(on));
    }

    @Override
    public boolean isReadOnly() throws SQLException {
        return session.local(Session::isReadOnly);
    }

    @Override
    public void setTransactionIsolation(int level) throws SQLException {
        session.checkOpen();
        if (!isIsolationLevel(level)) {
            throw SqlErrors.of("HY024", level + " is not an isolation level");
        }
    }

    @Override
    public int getTransactionIsolation() throws SQLException {
        session.checkOpen();
        return TRANSACTION_SERIALIZABLE;
    }

    @Override
    public DatabaseMetaData getMetaData() throws SQLException {
        session.checkOpen();
        return metaData;
    }

    @Override
    public void setCatalog(@Nullable String name) throws SQLException {
        session.checkOpen(); // JDBC specifies that a driver without catalogs ignores the call.
    }

    @Override
    public @Nullable String getCatalog() throws SQLException {
        session.checkOpen();
        return null;
    }

    @Override
    public void setSchema(@Nullable String name) throws SQLException {
        session.checkOpen(); // JDBC specifies that a driver without schemas ignores the call.
    }

    @Override
    public @Nullable String getSchema() throws SQLException {
        session.checkOpen();
        return null;
    }

    @Override
    public @Nullable SQLWarning getWarnings() throws SQLException {
        session.checkOpen();
        synchronized (warnings) {
            return warnings.isEmpty() ? null : warnings.values().iterator().next();
        }
    }

    @Override
    public void clearWarnings() throws SQLException {
        session.checkOpen();
        synchronized (warnings) {
            warnings.clear();
        }
    }

    @Override
    public Map<String, Class<?>> getTypeMap() throws SQLException {
        session.checkOpen();
        return new HashMap<>();
    }

    @Override
    public void setTypeMap(Map<String, Class<?>> types) throws SQLException {
        session.checkOpen();
        if (!types.isEmpty()) {
            throw SqlErrors.unsupported("type maps");
        }
    }

    @Override
    public void setHoldability(int holdability) throws SQLException {
        session.checkOpen();
        if (holdability != ResultSet.HOLD_CURSORS_OVER_COMMIT) {
            warn("01S02", "result sets always stay open after a commit; the requested holdability is ignored");
        }
    }

    @Override
    public int getHoldability() throws SQLException {
        session.checkOpen();
        return ResultSet.HOLD_CURSORS_OVER_COMMIT;
    }

    @Override
    public Blob createBlob() throws SQLException {
        session.checkOpen();
        return new MemoryBlob(new byte[0]);
    }

    @Override
    public Clob createClob() throws SQLException {
        return createNClob();
    }

    @Override
    public NClob createNClob() throws SQLException {
        session.checkOpen();
        return new MemoryClob("");
    }

    @Override
    public SQLXML createSQLXML() throws SQLException {
        throw SqlErrors.unsupported("the type SQLXML");
    }

    @Override
    public Array createArrayOf(String type, Object[] elements) throws SQLException {
        throw SqlErrors.unsupported("the type Array");
    }

    @Override
    public Struct createStruct(String type, Object[] attributes) throws SQLException {
        throw SqlErrors.unsupported("the type Struct");
    }

    @Override
    public void setClientInfo(String name, @Nullable String value) {
        if (value == null) {
            clientInfo.remove(name);
        } else {
            clientInfo.setProperty(name, value);
        }
    }

    @Override
    public void setClientInfo(Properties properties) {
        clientInfo.clear();
        properties.stringPropertyNames().forEach(name -> setClientInfo(name, properties.getProperty(name)));
    }

    @Override
    public @Nullable String getClientInfo(String name) throws SQLException {
        session.checkOpen();
        return clientInfo.getProperty(name);
    }

    @Override
    public Properties getClientInfo() throws SQLException {
        session.checkOpen();
        return (Properties) clientInfo.clone();
    }

    @Override
    public boolean isValid(int timeoutSeconds) throws SQLException {
        SqlErrors.checkNotNegative("timeout", timeoutSeconds);
        try {
            if (!isClosed()) {
                session.ping(timeoutSeconds);
            }
            return !isClosed();
        } catch (SqlFailure | PaxosException | TimeoutException e) {
            return false;
        }
    }

    @Override
    public void setNetworkTimeout(@Nullable Executor executor, int millis) throws SQLException {
        session.checkOpen();
        SqlErrors.checkNotNegative("network timeout", millis);
        session.setNetworkTimeoutMillis(millis);
    }

    @Override
    public int getNetworkTimeout() throws SQLException {
        session.checkOpen();
        return session.networkTimeoutMillis();
    }

    @Override
    public void abort(@Nullable Executor executor) throws SQLException {
        if (executor == null) {
            throw SqlErrors.of("HY009", "the executor is null");
        }
        session.abort(executor);
    }

    @Override
    public boolean isClosed() {
        return session.isClosed();
    }

    @Override
    public void close() {
        session.close();
    }

    @Override
    public String toString() {
        return "connection to " + settings.shownUrl();
    }
}
