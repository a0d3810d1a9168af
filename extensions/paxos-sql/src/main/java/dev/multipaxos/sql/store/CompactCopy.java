package dev.multipaxos.sql.store;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.SqlFunctions;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.SqlText;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Makes a copy of a database that has no unused space, but is otherwise the same. {@code VACUUM INTO} transfers records
 * without evaluating constraints or expressions. Unlike a plain {@code VACUUM}, it keeps rowids. SQLite does not
 * promise that, and batches address rows by rowid, so every copy is verified.
 */
public final class CompactCopy {
    private static final String SCHEMA = "SELECT type, name, rowid, tbl_name, sql FROM main.sqlite_schema";
    private static final String HAS_SEQUENCES = "SELECT 1 FROM main.sqlite_schema WHERE name = 'sqlite_sequence'";

    private CompactCopy() {}

    /**
     * Fills an empty file, without syncing it. The copy can return its free pages in place. {@link #complete} must
     * follow.
     *
     * @param source a connection of the caller's own, outside a transaction
     */
    public static void write(Connection source, Path target) throws SQLException {
        SqlFunctions.addNewId(source); // A constraint may name it.
        Connections.run(source, "PRAGMA synchronous=OFF");
        if (Connections.number(source, "PRAGMA auto_vacuum") == 0) {
            Connections.run(source, "PRAGMA auto_vacuum=INCREMENTAL"); // This affects only the copy.
        }
        new StatementCache(source)
                .run("VACUUM INTO ?", Cells.of(target.toAbsolutePath().toString()));
    }

    /**
     * Restores what VACUUM has changed in a copy, and verifies the copy.
     *
     * @param source a connection that sees the state that the copy should have
     * @throws SQLException if the copy differs
     */
    public static void complete(Connection source, Path target, Supervisor supervisor) throws SQLException {
        StatementCache original = new StatementCache(source);
        try (Connection connection = supervisor.watch(Connections.loader(target))) {
            StatementCache copy = new StatementCache(connection);
            copy.runOnce("BEGIN");
            restoreSequences(original, copy);
            restoreSchema(original, copy);
            copy.runOnce("COMMIT");
            for (String query : summaries(original)) {
                if (!original.rows(query).equals(copy.rows(query))) {
                    throw new SQLException("the copy differs from the database in " + SqlText.shown(query));
                }
            }
        }
    }

    /** VACUUM omits {@code sqlite_sequence} once the last table with AUTOINCREMENT has been dropped. */
    private static void restoreSequences(StatementCache original, StatementCache copy) throws SQLException {
        if (original.value(HAS_SEQUENCES).hasInteger()
                && !copy.value(HAS_SEQUENCES).hasInteger()) {
            copy.runOnce("CREATE TABLE paxos_unused(id INTEGER PRIMARY KEY AUTOINCREMENT)");
            copy.runOnce("DROP TABLE paxos_unused");
            for (Row row : original.rows("SELECT rowid, name, seq FROM main.sqlite_sequence")) {
                copy.get("INSERT INTO sqlite_sequence(rowid, name, seq) VALUES(?,?,?)")
                        .run(row.getCellsList());
            }
        }
    }

    /** VACUUM sorts {@code sqlite_schema} by type, and increments the schema's version. */
    private static void restoreSchema(StatementCache original, StatementCache copy) throws SQLException {
        Map<List<Cell>, Cell> rootPages = new HashMap<>();
        for (Row row : copy.rows("SELECT type, name, rootpage FROM sqlite_schema")) {
            rootPages.put(row.getCellsList().subList(0, 2), row.getCells(2));
        }
        List<Row> objects = original.rows(SCHEMA);
        if (objects.size() != rootPages.size()) {
            throw new SQLException("the copy has " + rootPages.size() + " schema objects instead of " + objects.size());
        }
        copy.runOnce("PRAGMA writable_schema=ON");
        copy.runOnce("DELETE FROM sqlite_schema");
        for (Row object : objects) {
            Cell rootPage = rootPages.get(object.getCellsList().subList(0, 2));
            if (rootPage == null) {
                throw new SQLException("the copy lacks " + object.getCells(1).getText());
            }
            copy.get("INSERT INTO sqlite_schema(type, name, rowid, tbl_name, sql, rootpage) VALUES(?,?,?,?,?,?)")
                    .run(object.toBuilder().addCells(rootPage).build().getCellsList());
        }
        copy.runOnce("PRAGMA schema_version="
                + original.value("PRAGMA schema_version").getInteger());
        copy.runOnce("PRAGMA writable_schema=RESET");
    }

    /** {@return queries whose results change if rows are lost or renumbered} */
    private static List<String> summaries(StatementCache original) throws SQLException {
        List<String> queries = new ArrayList<>(List.of(SCHEMA, "PRAGMA user_version", "PRAGMA application_id"));
        // Receipts expire and chunks are cleared on each connection's own schedule.
        for (Row table : original.rows("SELECT name FROM main.sqlite_schema WHERE type = 'table'"
                + " AND name NOT IN ('paxos_entry', 'paxos_receipt', 'paxos_chunk')")) {
            queries.add("SELECT count(*)" + rowidSum(original, table.getCells(0)) + " FROM main."
                    + SqlText.quoted(table.getCells(0).getText()));
        }
        return queries;
    }

    private static String rowidSum(StatementCache original, Cell table) throws SQLException {
        // This pragma has rows for a table only if it has no rowid.
        if (!original.rows("SELECT 1 FROM temp.pragma_index_xinfo(?, 'main')", table)
                .isEmpty()) {
            return "";
        }
        List<Row> columns = original.rows("SELECT lower(name) FROM temp.pragma_table_xinfo(?, 'main')", table);
        return Stream.of("rowid", "_rowid_", "oid")
                .filter(name -> columns.stream()
                        .noneMatch(column -> column.getCells(0).getText().equals(name)))
                .findFirst()
                .map(name -> ", sum(" + name + " % 1000003)")
                .orElse("");
    }
}
