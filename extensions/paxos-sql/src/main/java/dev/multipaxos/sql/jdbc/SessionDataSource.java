package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.session.Sessions;
import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.logging.Logger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** The data source of a database or client that is already running. Thread-safe. */
public final class SessionDataSource extends JdbcWrapper implements DataSource {
    private final Sessions sessions;
    private final JdbcSettings settings;
    private volatile int loginTimeoutSeconds;
    private volatile @Nullable PrintWriter logWriter;

    /**
     * Creates a data source.
     *
     * @throws IllegalArgumentException if a setting is unknown or malformed
     */
    public SessionDataSource(Sessions sessions, String settings) {
        this.sessions = sessions;
        try {
            this.settings = JdbcSettings.ofQuery(settings);
        } catch (SQLException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    @Override
    public Connection getConnection() throws SQLException {
        return JdbcConnection.open(sessions, settings, loginTimeoutSeconds, () -> {});
    }

    @Override
    public Connection getConnection(@Nullable String user, @Nullable String password) throws SQLException {
        return getConnection();
    }

    @Override
    public @Nullable PrintWriter getLogWriter() {
        return logWriter;
    }

    @Override
    public void setLogWriter(@Nullable PrintWriter writer) {
        logWriter = writer;
    }

    @Override
    public int getLoginTimeout() {
        return loginTimeoutSeconds;
    }

    @Override
    public void setLoginTimeout(int seconds) {
        loginTimeoutSeconds = seconds;
    }

    @Override
    public Logger getParentLogger() throws SQLFeatureNotSupportedException {
        throw SqlErrors.unsupported("java.util.logging; it logs through SLF4J");
    }
}
