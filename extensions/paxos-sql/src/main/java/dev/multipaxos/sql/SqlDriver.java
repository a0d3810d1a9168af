package dev.multipaxos.sql;

import dev.multipaxos.sql.jdbc.JdbcConnection;
import dev.multipaxos.sql.jdbc.JdbcSettings;
import dev.multipaxos.sql.jdbc.SqlErrors;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.DriverPropertyInfo;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Properties;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/**
 * The JDBC driver for URLs of the form {@code jdbc:multipaxos://a:7001,b:7001?setting=value}. {@link DriverManager}
 * finds it automatically. {@code docs/guide/sql-jdbc.md} lists the settings.
 */
public final class SqlDriver implements Driver {
    static {
        try {
            DriverManager.registerDriver(new SqlDriver());
        } catch (SQLException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    /** Creates a driver. All instances share their network clients. */
    public SqlDriver() {}

    /**
     * Opens a connection, and waits until the cluster responds or {@link DriverManager#getLoginTimeout} has passed.
     *
     * @param url the servers and settings
     * @param properties further settings; those in the URL take precedence
     * @return the connection; null if the URL belongs to another driver
     * @throws SQLException with SQLSTATE 08001 if a setting is invalid or the cluster does not respond
     */
    @Override
    public @Nullable Connection connect(String url, @Nullable Properties properties) throws SQLException {
        if (!acceptsURL(url)) {
            return null;
        }
        JdbcSettings settings = JdbcSettings.ofUrl(url, properties == null ? new Properties() : properties);
        return SharedClients.connect(settings, DriverManager.getLoginTimeout());
    }

    @Override
    public boolean acceptsURL(@Nullable String url) throws SQLException {
        if (url == null) {
            throw new SQLException("the URL is null", "08001");
        }
        return url.startsWith(JdbcSettings.PREFIX);
    }

    @Override
    public DriverPropertyInfo[] getPropertyInfo(String url, @Nullable Properties properties) {
        return JdbcSettings.names().stream()
                .map(name -> new DriverPropertyInfo(name, properties == null ? null : properties.getProperty(name)))
                .toArray(DriverPropertyInfo[]::new);
    }

    @Override
    public int getMajorVersion() {
        return JdbcConnection.MAJOR_VERSION;
    }

    @Override
    public int getMinorVersion() {
        return JdbcConnection.MINOR_VERSION;
    }

    @Override
    public boolean jdbcCompliant() {
        return false;
    }

    @Override
    public Logger getParentLogger() throws SQLFeatureNotSupportedException {
        throw SqlErrors.unsupported("java.util.logging; it logs through SLF4J");
    }
}
