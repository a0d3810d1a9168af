package dev.multipaxos.sql;

import dev.multipaxos.Consistency;
import dev.multipaxos.sql.TransactionPlan.Api;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.SqlText;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** A plain SQLite database in memory, which defines the outcomes and the contents that a cluster must have. */
final class ReferenceDatabase implements AutoCloseable {
    private final SQLiteConnection connection;

    ReferenceDatabase() throws SQLException {
        connection = DriverManager.getConnection("jdbc:sqlite::memory:?foreign_keys=on")
                .unwrap(SQLiteConnection.class);
        rows(connection, "CREATE TEMP TABLE counters(unused)");
    }

    /**
     * Runs a transaction that a cluster has run, and returns the {@link Outcomes} that its caller should have seen. On
     * the leader, every table has a DELETE trigger, which restricts UPDATE OR REPLACE. If the cluster has reported that
     * restriction, the tables here get such a trigger too.
     */
    List<String> run(Observation seen) throws SQLException {
        String restricted = Outcomes.error(SQLiteErrorCode.SQLITE_CONSTRAINT_PINNED.code, "");
        List<String> tables = seen.outcomes().stream().anyMatch(outcome -> outcome.startsWith(restricted))
                ? column(connection, "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT GLOB 'sqlite_*'")
                : List.of();
        for (String table : tables) {
            rows(connection, "CREATE TEMP TRIGGER on_%1$s BEFORE DELETE ON %1$s BEGIN SELECT 1; END".formatted(table));
        }
        List<String> outcomes = run(seen.plan());
        for (String table : tables) {
            rows(connection, "DROP TRIGGER IF EXISTS temp.on_" + table);
        }
        return outcomes;
    }

    private List<String> run(TransactionPlan plan) throws SQLException {
        rows(connection, "PRAGMA foreign_keys = " + plan.foreignKeys());
        rows(connection, "PRAGMA recursive_triggers = " + plan.recursiveTriggers());
        // Reload the schema, because SQLite can keep a view's old column types after its table has been replaced.
        rows(connection, "PRAGMA writable_schema = RESET");
        // Reset last_insert_rowid() and changes() to 0, as on a new connection.
        rows(connection, "REPLACE INTO temp.counters(rowid) VALUES(0)");
        rows(connection, "DELETE FROM temp.counters WHERE rowid = 1");
        rows(connection, "BEGIN");
        List<String> outcomes = new ArrayList<>();
        for (String sql : plan.statements()) {
            try {
                outcomes.add(outcome(sql));
            } catch (SQLException e) {
                outcomes.add(error(e, sql));
                // BEGIN succeeds only if the error has made SQLite roll the transaction back.
                if (plan.api() == Api.BATCH || succeeds("BEGIN")) {
                    return rollBack(plan, outcomes);
                }
            }
        }
        if (!plan.commits()) {
            return rollBack(plan, outcomes);
        }
        try {
            rows(connection, "COMMIT");
        } catch (SQLException e) {
            outcomes.add(error(e, "COMMIT"));
            return rollBack(plan, outcomes);
        }
        outcomes.add(Outcomes.COMMITTED);
        return outcomes;
    }

    /** Like {@link #run(Observation)}, but leaves this database as it is. */
    List<String> runOnCopy(Observation seen) throws SQLException {
        if (!seen.plan().writes() || !seen.plan().commits()) {
            return run(seen);
        }
        try (ReferenceDatabase copy = new ReferenceDatabase()) {
            copy.connection.deserialize("main", connection.serialize("main"));
            return copy.run(seen);
        }
    }

    private List<String> rollBack(TransactionPlan plan, List<String> outcomes) throws SQLException {
        if (!succeeds("ROLLBACK") && plan.api() != Api.BATCH) {
            throw new SQLException("cannot roll back " + plan);
        }
        return plan.api().isInteractive() ? outcomes : List.of(outcomes.get(outcomes.size() - 1));
    }

    private String outcome(String sql) throws SQLException {
        boolean counts = sql.matches("(INSERT|REPLACE|UPDATE|DELETE) .*");
        List<List<Object>> rows = counts ? write(sql) : rows(connection, sql);
        if (TransactionPlan.returnsRows(sql)) {
            return Outcomes.rows(rows);
        }
        return Outcomes.changed(
                counts ? Long.parseLong(column(connection, "SELECT changes()").get(0)) : 0);
    }

    /**
     * Changes rows, without two peculiarities that SQLite has only for tables without triggers. It may update a table
     * without rowid in the order of any index. And if it expects a cascade to prevent all violations of a foreign key,
     * it cannot undo a statement that violates one.
     */
    private List<List<Object>> write(String sql) throws SQLException {
        List<String> tables =
                column(connection, "SELECT name FROM sqlite_schema WHERE type = 'table' AND sql GLOB '*WITHOUT ROWID'");
        for (String table : tables) {
            rows(
                    connection,
                    "CREATE TEMP TRIGGER order_%1$s BEFORE UPDATE ON %1$s BEGIN SELECT 1; END".formatted(table));
        }
        rows(connection, "SAVEPOINT statement");
        try {
            return rows(connection, sql);
        } catch (SQLiteException e) {
            if (e.getResultCode() == SQLiteErrorCode.SQLITE_CONSTRAINT_FOREIGNKEY) {
                rows(connection, "ROLLBACK TO statement");
            }
            throw e;
        } finally {
            if (succeeds("RELEASE statement")) { // Otherwise the statement has rolled the transaction back.
                for (String table : tables) {
                    rows(connection, "DROP TRIGGER temp.order_" + table);
                }
            }
        }
    }

    private static String error(SQLException error, String sql) {
        Failure failure = SqlFailure.of(error, sql).failure();
        return Outcomes.error(failure.getCode(), failure.getMessage());
    }

    /** Runs a statement, and returns whether it has succeeded. */
    boolean succeeds(String sql) {
        try {
            rows(connection, sql);
            return true;
        } catch (SQLException e) {
            return false;
        }
    }

    List<String> contents() throws SQLException {
        return contents(connection);
    }

    /** {@return the application's schema and rows} Each row includes its rowid, and each value's type and bytes. */
    static List<String> contents(SqlDatabase member) {
        return member.read(Consistency.LINEARIZABLE, connection -> contents(connection));
    }

    private static List<String> contents(Connection connection) throws SQLException {
        String own = " FROM sqlite_schema WHERE tbl_name NOT GLOB 'paxos_*'";
        List<String> all = column(connection, "SELECT ifnull(sql, name)" + own + " ORDER BY name");
        all.addAll(column(connection, "PRAGMA user_version"));
        all.addAll(column(connection, "PRAGMA main.integrity_check"));
        for (String table : column(connection, "SELECT name" + own + " AND type = 'table' ORDER BY name")) {
            String values = column(connection, "SELECT name FROM pragma_table_xinfo('" + table + "') LIMIT 20").stream()
                    .map(name -> "iif(typeof(%1$s) = 'text', 'text ' || hex(%1$s), quote(%1$s))"
                            .formatted(SqlText.quoted(name)))
                    .collect(Collectors.joining(" || ', ' || "));
            String rowid =
                    column(connection, "PRAGMA index_xinfo('" + table + "')").isEmpty() ? "_rowid_" : "'row'";
            all.addAll(column(
                    connection,
                    "SELECT '%1$s ' || %2$s || ': ' || %3$s FROM %1$s ORDER BY 1".formatted(table, rowid, values)));
        }
        return all;
    }

    /** {@return the first column of a query's rows} */
    static List<String> column(Connection connection, String sql) throws SQLException {
        return rows(connection, sql).stream()
                .map(row -> String.valueOf(row.get(0)))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private static List<List<Object>> rows(Connection connection, String sql) throws SQLException {
        List<List<Object>> rows = new ArrayList<>();
        try (PreparedStatement statement = connection.prepareStatement(sql);
                ResultSet found = statement.execute() ? statement.getResultSet() : null) {
            while (found != null && found.next()) {
                List<Object> row = new ArrayList<>();
                for (int i = 1; i <= found.getMetaData().getColumnCount(); i++) {
                    row.add(found.getObject(i));
                }
                rows.add(row);
            }
        }
        return rows;
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
