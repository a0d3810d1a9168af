package dev.multipaxos.sql.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.sql.SqlDatabase;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Creates SQLite files without the library, and compares databases. */
final class PlainSqlite {
    private PlainSqlite() {}

    static Connection open(Path file) throws SQLException {
        return DriverManager.getConnection("jdbc:sqlite:" + file.toUri());
    }

    /** Runs a script through SQLite's own parser. */
    static Path create(Path file, String script) throws SQLException {
        try (Connection connection = open(file);
                Statement statement = connection.createStatement()) {
            statement.executeUpdate("PRAGMA synchronous=OFF;" + script);
        }
        return file;
    }

    static Map<String, List<String>> content(Path file) throws SQLException {
        try (Connection connection = open(file)) {
            return content(connection);
        }
    }

    /** {@return the content of the member's own copy of the database} */
    static Map<String, List<String>> content(SqlDatabase member) {
        return member.read(Consistency.LINEARIZABLE, PlainSqlite::content);
    }

    /** {@return the schema, the numbers in the header, and each table's rows with their rowids, types and bytes} */
    static Map<String, List<String>> content(Connection connection) throws SQLException {
        Map<String, List<String>> content = new TreeMap<>();
        // Plain SQLite stores any whitespace before the semicolon of a CREATE INDEX, whereas the library removes that
        // whitespace.
        content.put(
                "schema",
                column(
                        connection,
                        "SELECT tbl_name || ': ' || rtrim(coalesce(sql, name), ' ' || char(10)) FROM sqlite_master"
                                + " WHERE name NOT GLOB 'sqlite_stat*' AND tbl_name NOT GLOB 'paxos_*' ORDER BY 1"));
        content.put("user_version", column(connection, "PRAGMA user_version"));
        content.put("application_id", column(connection, "PRAGMA application_id"));
        for (String table : column(
                connection,
                "SELECT name FROM sqlite_master WHERE type = 'table'"
                        + " AND name NOT GLOB 'sqlite_stat*' AND name NOT GLOB 'paxos_*'")) {
            String literal = "'" + table.replace("'", "''") + "'";
            List<String> values = column(
                    connection,
                    "SELECT format('typeof(\"%w\") || iif(typeof(\"%w\") = ''text'',"
                            + " hex(\"%w\"), quote(\"%w\"))', name, name, name, name) FROM pragma_table_xinfo("
                            + literal + ")");
            values.addAll(
                    0, column(connection, "SELECT '_rowid_' FROM pragma_table_list(" + literal + ") WHERE NOT wr"));
            content.put(
                    table,
                    column(
                            connection,
                            "SELECT " + String.join(" || ' ' || ", values) + " FROM " + literal + " ORDER BY 1"));
        }
        return content;
    }

    static void assertSame(Map<String, List<String>> actual, Map<String, List<String>> expected) {
        assertThat(actual.keySet()).isEqualTo(expected.keySet());
        expected.forEach(
                (table, rows) -> assertThat(actual.get(table)).as(table).isEqualTo(rows));
    }

    static List<String> column(Connection connection, String query) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            while (rows.next()) {
                values.add(rows.getString(1));
            }
        }
        return values;
    }
}
