package dev.multipaxos.sql;

import dev.multipaxos.sql.jdbc.JdbcSettings;
import dev.multipaxos.sql.jdbc.SqlErrors;
import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLNonTransientConnectionException;
import java.util.Properties;
import java.util.logging.Logger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * A data source for a remote cluster, configured as a JavaBean. It needs no closing: the network client stops when the
 * last connection is closed. Thread-safe. Clients authenticate with certificates, so a user and a password are ignored.
 *
 * <p>A member of the cluster uses {@link SqlDatabase#dataSource()} instead.
 */
public final class SqlDataSource implements DataSource {
    private volatile @Nullable String url;
    private volatile int loginTimeoutSeconds;
    private volatile @Nullable PrintWriter logWriter;

    /** Creates a data source. Call {@link #setUrl} before the first connection. */
    public SqlDataSource() {}

    /**
     * Creates a data source.
     *
     * @param url as in {@link #setUrl}
     */
    public SqlDataSource(String url) {
        this.url = url;
    }

    /**
     * Sets the URL for the connections that are opened from now on. Opening a connection validates it.
     *
     * @param url the servers and settings, such as {@code jdbc:multipaxos://a:7001,b:7001?tlsToken=…}
     */
    public void setUrl(String url) {
        this.url = url;
    }

    /** {@return the URL without passwords; null if it is not set or not valid} */
    public @Nullable String getUrl() {
        try {
            return settings().shownUrl();
        } catch (SQLException e) {
            return null;
        }
    }

    /**
     * Accepts the user name that application servers set on every data source.
     *
     * @param user ignored
     */
    public void setUser(@Nullable String user) {}

    /**
     * Accepts the password that application servers set on every data source.
     *
     * @param password ignored
     */
    public void setPassword(@Nullable String password) {}

    private JdbcSettings settings() throws SQLException {
        String current = url;
        if (current == null) {
            throw new SQLNonTransientConnectionException("the data source has no URL: set its property url", "08001");
        }
        return JdbcSettings.ofUrl(current, new Properties());
    }

    @Override
    public Connection getConnection() throws SQLException {
        return SharedClients.connect(settings(), loginTimeoutSeconds);
    }

    @Override
    public Connection getConnection(@Nullable String user, @Nullable String password) throws SQLException {
        return getConnection();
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
    public @Nullable PrintWriter getLogWriter() {
        return logWriter;
    }

    @Override
    public void setLogWriter(@Nullable PrintWriter writer) {
        logWriter = writer;
    }

    @Override
    public Logger getParentLogger() throws SQLFeatureNotSupportedException {
        throw SqlErrors.unsupported("java.util.logging; it logs through SLF4J");
    }

    @Override
    public <T> T unwrap(Class<T> type) throws SQLException {
        if (!isWrapperFor(type)) {
            throw new SQLException("this object neither implements nor wraps " + type.getName(), "HY000");
        }
        return type.cast(this);
    }

    @Override
    public boolean isWrapperFor(Class<?> type) {
        return type.isInstance(this);
    }
}
