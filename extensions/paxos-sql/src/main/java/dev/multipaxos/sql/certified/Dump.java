package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.proto.SqlProto.Changed;
import dev.multipaxos.sql.proto.SqlProto.DumpHead;
import dev.multipaxos.sql.proto.SqlProto.Migrate;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.store.Readers;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/**
 * Serializes a database as a stream of rows. Equal databases produce equal bytes, regardless of the SQLite version that
 * wrote their files.
 */
public final class Dump {
    public static final int FORMAT = 1;
    private static final int BUFFER_BYTES = 64 << 10;

    private Dump() {}

    /** Writes the state that a reader sees. */
    public static void write(Readers.Reader reader, OutputStream to) throws IOException, SQLException {
        BufferedOutputStream out = new BufferedOutputStream(to, BUFFER_BYTES);
        Connection connection = reader.connection();
        List<Migrate> migrations = Migrations.all(connection);
        Schema schema = Schema.read(connection, migrations.size());
        DumpHead.Builder head = DumpHead.newBuilder()
                .setFormat(FORMAT)
                .setSchema(schema.number())
                .addAllMigrations(migrations);
        for (Schema.Created created : Schema.created(connection)) {
            if (created.isTable()) {
                head.addTables(created.sql());
            } else {
                head.addOthers(created.sql());
            }
        }
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT name, slot FROM paxos_changed ORDER BY name")) {
            while (rows.next()) {
                head.addChanged(Changed.newBuilder().setTable(rows.getString(1)).setSlot(rows.getLong(2)));
            }
        }
        head.build().writeDelimitedTo(out);
        for (Table table : schema.tables()) {
            writeRows(reader, table.selectAll(), out);
        }
        if (hasSequence(schema)) {
            writeRows(reader, "SELECT name, seq FROM " + Schema.SEQUENCE + " ORDER BY name", out);
        }
        out.flush();
    }

    private static void writeRows(Readers.Reader reader, String query, OutputStream out)
            throws IOException, SQLException {
        try (Statement statement = reader.connection().createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            int columns = rows.getMetaData().getColumnCount();
            while (rows.next()) {
                Row.newBuilder()
                        .addAllCells(Cells.readRow(rows, columns))
                        .build()
                        .writeDelimitedTo(out);
                reader.connection(); // resets the reader's idle timer
            }
        }
        Row.getDefaultInstance().writeDelimitedTo(out);
    }

    /**
     * {@return whether any table uses AUTOINCREMENT} This checks the schema rather than the existence of SQLite's
     * sequence table, which remains after the last AUTOINCREMENT table is dropped.
     */
    private static boolean hasSequence(Schema schema) {
        return schema.tables().stream().anyMatch(Table::isSequenced);
    }

    /**
     * Fills a database that contains only the library's tables.
     * @throws IOException if the stream fails or is malformed
     */
    public static void read(DumpHead head, InputStream in, Connection connection) throws IOException, SQLException {
        VirtualColumns virtualColumns = new VirtualColumns(connection);
        for (String table : head.getTablesList()) {
            virtualColumns.createWithout(table);
        }
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO paxos_migration VALUES(?,?,?)")) {
            for (Migrate migration : head.getMigrationsList()) {
                Migrations.note(insert, migration);
            }
        }
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO paxos_changed VALUES(?,?)")) {
            for (Changed changed : head.getChangedList()) {
                insert.setString(1, changed.getTable());
                insert.setLong(2, changed.getSlot());
                insert.executeUpdate();
            }
        }
        Schema schema = Schema.read(connection, head.getSchema());
        for (Table table : schema.tables()) {
            readRows(in, connection, table.insert());
        }
        if (hasSequence(schema)) {
            // Clear sqlite_sequence first: inserting the rows has already populated it.
            Connections.run(connection, "DELETE FROM " + Schema.SEQUENCE);
            readRows(in, connection, "INSERT INTO " + Schema.SEQUENCE + "(name, seq) VALUES(?,?)");
        }
        virtualColumns.restore();
        for (String other : head.getOthersList()) {
            Connections.run(connection, other); // Building an index after loading the rows is faster.
        }
    }

    private static void readRows(InputStream in, Connection connection, String sql) throws IOException, SQLException {
        try (PreparedStatement insert = connection.prepareStatement(sql)) {
            while (true) {
                Row row = Row.parseDelimitedFrom(in);
                if (row == null) {
                    throw new IOException("the snapshot ends in the middle of a table");
                } else if (row.getCellsCount() == 0) {
                    return;
                }
                Cells.bind(insert, row.getCellsList());
                insert.executeUpdate();
            }
        }
    }
}
