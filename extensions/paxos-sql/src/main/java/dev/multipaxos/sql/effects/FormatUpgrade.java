package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.Prepared;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.SqlText;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;

/**
 * Converts a database from command format 1 to format 2, inside the SQLite transaction that applies a slot. Format 1
 * allowed the members' databases to differ in some details, and the conversion removes those differences. It must
 * accept every database of format 1, because a failure would stop all members.
 */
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
        for (Catalog.Entry table : applicationTables(statements)) {
            new TableRewriter(statements, table.name()).run();
        }
        if (new Catalog(statements).hasSequences()) {
            normalizeSequences(statements);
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

    private static List<Catalog.Entry> applicationTables(StatementCache statements) throws SQLException {
        return new Catalog(statements)
                .entries().stream().filter(Catalog.Entry::isApplicationTable).toList();
    }

    /**
     * Makes {@code sqlite_sequence} equal on all members. It can differ on a member that has installed a snapshot.
     * On such a member, the rows are ordered by name, and the table is missing if the last table with AUTOINCREMENT was
     * dropped.
     */
    private static void normalizeSequences(StatementCache statements) throws SQLException {
        if (applicationTables(statements).stream()
                .flatMap(table -> SqlText.statements(Objects.requireNonNull(table.sql())).stream())
                .anyMatch(definition -> definition.has("AUTOINCREMENT"))) {
            List<Row> sequences = statements.rows("SELECT name, seq FROM main.sqlite_sequence ORDER BY name");
            statements.runOnce("DELETE FROM main.sqlite_sequence");
            for (Row sequence : sequences) {
                statements.get("INSERT INTO main.sqlite_sequence VALUES(?,?)").run(sequence.getCellsList());
            }
            return;
        }
        // Rename sqlite_sequence first, because SQLite refuses to drop it under its own name.
        statements.runOnce("PRAGMA writable_schema=ON");
        statements.runOnce("UPDATE main.sqlite_schema SET name = 'paxos_unused', tbl_name = 'paxos_unused',"
                + " sql = 'CREATE TABLE paxos_unused(name,seq)' WHERE name = 'sqlite_sequence'");
        new SchemaEditor(statements).reload();
        statements.runOnce("DROP TABLE main.paxos_unused");
    }
}
