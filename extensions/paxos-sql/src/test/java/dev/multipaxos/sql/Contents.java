package dev.multipaxos.sql;

import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.store.Readers;
import dev.multipaxos.sql.text.SqlText;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reads everything that a database holds, including rowids and the library's tables, to compare members. */
final class Contents {
    private Contents() {}

    /** Returns the rows of each table, the schema, and the result of SQLite's integrity check. */
    static Map<String, List<Row>> of(LocalMember member) {
        try (Readers.Reader reader = member.machine().readers().begin()) {
            StatementCache statements = new StatementCache(reader.connection());
            Map<String, List<Row>> contents = new TreeMap<>();
            for (Row table : statements.rows("SELECT name, wr FROM pragma_table_list"
                    + " WHERE schema = 'main' AND type = 'table' AND name <> 'sqlite_schema'")) {
                String name = table.getCells(0).getText();
                String columns = table.getCells(1).getInteger() == 0 ? "rowid, *" : "*";
                contents.put(
                        name, statements.rows("SELECT " + columns + " FROM " + SqlText.quoted(name) + " ORDER BY 1"));
            }
            contents.put("sqlite_schema", statements.rows("SELECT name, sql FROM sqlite_schema ORDER BY name"));
            contents.put("sqlite_integrity", statements.rows("PRAGMA integrity_check"));
            return contents;
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }
}
