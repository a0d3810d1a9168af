package dev.multipaxos.sql.sqlite;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Row;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.sqlite.SQLiteConnection;
import org.sqlite.core.DB;

/** A connection with an LRU cache of its statements. Preparing a statement takes longer than running it. */
public final class StatementCache {
    private static final int KEPT = 512;

    private final Connection connection;
    private final Map<String, Prepared> prepared = new LinkedHashMap<>(KEPT, 0.75f, true);

    public StatementCache(Connection connection) {
        this.connection = connection;
    }

    public Connection connection() {
        return connection;
    }

    public DB database() {
        return ((SQLiteConnection) connection).getDatabase();
    }

    public Prepared get(String sql) throws SQLException {
        Prepared statement = prepared.get(sql);
        if (statement == null || !statement.isUsable()) {
            if (prepared.size() >= KEPT) {
                forget(prepared.keySet().iterator().next());
            }
            statement = new Prepared(connection, sql);
            prepared.put(sql, statement);
        }
        return statement;
    }

    public void run(String sql, Cell... arguments) throws SQLException {
        get(sql).run(List.of(arguments));
    }

    /** Runs a statement without caching it. Most pragmas need this, because they take effect when they are prepared. */
    public void runOnce(String sql) throws SQLException {
        try (Prepared statement = new Prepared(connection, sql)) {
            statement.run(List.of());
        }
    }

    /** {@return all rows of a query} */
    public List<Row> rows(String sql, Cell... arguments) throws SQLException {
        Prepared query = get(sql);
        List<Row> rows = new ArrayList<>();
        for (boolean more = query.start(List.of(arguments)); more; more = query.next()) {
            rows.add(query.row());
        }
        return rows;
    }

    /** {@return the first value that a query returns; NULL if it returns no row} */
    public Cell value(String sql, Cell... arguments) throws SQLException {
        Row row = get(sql).first(List.of(arguments));
        return row == null ? Cells.NULL : row.getCells(0);
    }

    /** Removes a statement, which frees the arguments of its last run. */
    public void forget(String sql) throws SQLException {
        Prepared statement = prepared.remove(sql);
        if (statement != null) {
            statement.close();
        }
    }

    /** Clears the cache after a schema change, which may have changed a statement's columns. */
    public void clear() throws SQLException {
        for (Prepared statement : prepared.values()) {
            statement.close();
        }
        prepared.clear();
    }
}
