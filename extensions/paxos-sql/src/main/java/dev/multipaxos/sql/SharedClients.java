package dev.multipaxos.sql;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.jdbc.JdbcConnection;
import dev.multipaxos.sql.jdbc.JdbcSettings;
import dev.multipaxos.sql.jdbc.SqlErrors;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;

/**
 * Opens JDBC connections. Connections with the same servers and client settings share one client, which is closed with
 * the last of them.
 */
final class SharedClients {
    private static final Map<Object, Shared> CLIENTS = new HashMap<>(); // guarded by the class

    private static final class Shared {
        final SqlClient client;
        int connections;

        Shared(SqlClient client) {
            this.client = client;
        }
    }

    private SharedClients() {}

    static Connection connect(JdbcSettings settings, int timeoutSeconds) throws SQLException {
        Shared shared;
        try {
            shared = acquire(settings);
        } catch (PaxosException | IllegalArgumentException e) {
            throw SqlErrors.cannotConnect(settings, e);
        }
        try {
            return JdbcConnection.open(shared.client.sessions(), settings, timeoutSeconds, () -> {
                if (release(settings, shared)) {
                    shared.client.close();
                }
            });
        } catch (SQLException e) {
            // Give the next connection a new client. The cluster may have been restored from a backup, and the old
            // client would never accept the restored cluster.
            forget(settings, shared);
            throw e;
        }
    }

    private static synchronized void forget(JdbcSettings settings, Shared shared) {
        CLIENTS.remove(settings.clientKey(), shared);
    }

    private static synchronized Shared acquire(JdbcSettings settings) {
        Shared shared = CLIENTS.computeIfAbsent(
                settings.clientKey(), key -> new Shared(SqlClient.connect(settings::configure)));
        shared.connections++;
        return shared;
    }

    /** {@return whether the client has no connections left} */
    private static synchronized boolean release(JdbcSettings settings, Shared shared) {
        if (--shared.connections == 0) {
            forget(settings, shared);
        }
        return shared.connections == 0;
    }

    static synchronized int count() {
        return CLIENTS.size();
    }
}
