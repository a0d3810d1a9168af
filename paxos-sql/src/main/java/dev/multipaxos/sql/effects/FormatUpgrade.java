package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.Prepared;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.SqlText;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Converts a database from command format 1 to format 2, inside the transaction of a slot. */
public final class FormatUpgrade {
    /** The value of {@code paxos_format.format}. A database of format 1 does not have that table. */
    public static final int FORMAT = 2;

    private FormatUpgrade() {}

    /** {@return the command format of a database} */
    public static long formatOf(Connection connection) throws SQLException {
        try (Prepared exists = new Prepared(connection, "SELECT 1 FROM sqlite_schema WHERE name = 'paxos_format'")) {
            if (exists.first(List.of()) == null) {
                return 1;
            }
        }
        try (PreparedStatement format = connection.prepareStatement("SELECT format FROM paxos_format")) {
            return Connections.number(format);
        }
    }

    /** Converts the database. The connection must not be used after the transaction has committed. */
    public static void run(Connection connection) throws SQLException {
        StatementCache statements = new StatementCache(connection);
        statements.runOnce("PRAGMA ignore_check_constraints=ON");
        for (Catalog.Entry entry : new Catalog(statements).entries()) {
            if (entry.isApplicationTable() && new TableShape(statements, entry.name()).hasHiddenRowid()) {
                renumber(statements, entry);
            }
        }
        statements.runOnce("DELETE FROM paxos_changed");
        statements.runOnce("CREATE TABLE paxos_format(format INTEGER NOT NULL, batch INTEGER NOT NULL)");
        statements.runOnce("INSERT INTO paxos_format VALUES(" + FORMAT + ", 0)");
        statements.runOnce("CREATE TABLE paxos_receipt(caller INTEGER PRIMARY KEY, number INTEGER NOT NULL,"
                + " millis INTEGER NOT NULL, response BLOB NOT NULL)");
        statements.runOnce("CREATE TABLE paxos_chunk(id INTEGER NOT NULL, part INTEGER NOT NULL, effects BLOB NOT NULL,"
                + " PRIMARY KEY(id, part))");
        statements.clear();
    }

    /**
     * Numbers the rows in the order of their primary key, because format 1 let rowids differ between members. The rows
     * are rewritten while the connection sees only a plain table, so no foreign key, constraint or generated column can
     * interfere. The indexes are rebuilt afterwards.
     */
    private static void renumber(StatementCache statements, Catalog.Entry table) throws SQLException {
        String name = "main." + SqlText.quoted(table.name());
        List<String> stored = new ArrayList<>();
        Map<Long, String> key = new TreeMap<>();
        for (Row column : statements.rows(
                "SELECT name, pk FROM pragma_table_xinfo(?, 'main') WHERE hidden <> 2", Cells.of(table.name()))) {
            stored.add(SqlText.quoted(column.getCells(0).getText()));
            key.put(column.getCells(1).getInteger(), stored.get(stored.size() - 1) + " COLLATE BINARY");
        }
        key.remove(0L);
        String plain =
                IntStream.range(0, stored.size()).mapToObj(i -> "c" + i).collect(Collectors.joining(",", "(", ")"));
        statements.runOnce("CREATE TEMP TABLE paxos_copy" + plain);
        statements.runOnce("INSERT INTO temp.paxos_copy SELECT " + String.join(",", stored) + " FROM " + name
                + " ORDER BY " + String.join(",", key.values()));
        Row.Builder substitute = statements
                .rows(
                        "SELECT rowid, type, name, tbl_name, rootpage FROM main.sqlite_schema WHERE rowid = ?",
                        Cells.of(table.rowid()))
                .get(0)
                .toBuilder()
                .addCells(Cells.of("CREATE TABLE " + SqlText.quoted(table.name()) + plain));
        SchemaEditor editor = new SchemaEditor(statements);
        editor.hide("true", substitute.build());
        statements.runOnce("DELETE FROM " + name);
        statements.runOnce("INSERT INTO " + name + " SELECT * FROM temp.paxos_copy ORDER BY rowid");
        editor.reload();
        statements.runOnce("DROP TABLE temp.paxos_copy");
        statements.runOnce("REINDEX " + name);
    }
}
