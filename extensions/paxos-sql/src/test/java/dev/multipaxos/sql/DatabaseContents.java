package dev.multipaxos.sql;

import dev.multipaxos.sql.machine.SqlStateMachine;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.store.Readers;
import dev.multipaxos.sql.text.SqlText;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The application's schema and rows in a database, for comparisons.
 *
 * @param tables the rows of each table, with their rowids
 */
record DatabaseContents(List<Row> schema, Map<String, List<Row>> tables) {
    private static final String OF_APPLICATION = " FROM sqlite_schema WHERE tbl_name NOT GLOB 'paxos_*'";

    static DatabaseContents of(LocalMember member) {
        return of(member.machine());
    }

    static DatabaseContents of(SqlStateMachine machine) {
        try (Readers.Reader reader = machine.readers().begin()) {
            return of(reader.connection());
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    static DatabaseContents of(Connection connection) throws SQLException {
        StatementCache statements = new StatementCache(connection);
        try {
            Map<String, List<Row>> tables = new TreeMap<>();
            for (Row table : statements.rows("SELECT name" + OF_APPLICATION + " AND type = 'table'")) {
                String name = table.getCells(0).getText();
                boolean hasRowid = statements
                                .value("SELECT wr FROM pragma_table_list(?)", Cells.of(name))
                                .getInteger()
                        == 0;
                String from = " FROM " + SqlText.quoted(name);
                tables.put(
                        name,
                        statements.rows(
                                hasRowid
                                        ? "SELECT _rowid_, *" + from + " ORDER BY 1"
                                        : "SELECT *" + from + " NOT INDEXED"));
            }
            return new DatabaseContents(
                    statements.rows("SELECT type, name, tbl_name, sql" + OF_APPLICATION + " ORDER BY 1, 2"), tables);
        } finally {
            statements.clear();
        }
    }
}
