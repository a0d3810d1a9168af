package dev.multipaxos.sql.certified;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.Map;

/** An LRU cache of a connection's prepared statements. Preparing a statement takes longer than running it. */
final class Statements {
    private static final int KEPT = 256;

    private final Connection connection;
    private final Map<String, PreparedStatement> prepared = new LinkedHashMap<>(KEPT, 0.75f, true);

    Statements(Connection connection) {
        this.connection = connection;
    }

    Connection connection() {
        return connection;
    }

    PreparedStatement get(String sql) throws SQLException {
        PreparedStatement statement = prepared.get(sql);
        if (statement == null) {
            if (prepared.size() == KEPT) {
                forget(prepared.keySet().iterator().next());
            }
            statement = connection.prepareStatement(sql);
            prepared.put(sql, statement);
        }
        return statement;
    }

    void run(String sql) throws SQLException {
        try {
            get(sql).execute();
        } catch (SQLException e) {
            forget(sql);
            throw e;
        }
    }

    /** Removes a statement from the cache. After most errors the driver has closed it, so it cannot run again. */
    void forget(String sql) throws SQLException {
        PreparedStatement statement = prepared.remove(sql);
        if (statement != null) {
            statement.close();
        }
    }

    /** Clears the cache after a schema change, which may have changed a statement's columns. */
    void clear() throws SQLException {
        for (PreparedStatement statement : prepared.values()) {
            statement.close();
        }
        prepared.clear();
    }
}
