package dev.multipaxos.sql.store;

import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.StatementCache;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.function.Consumer;

/**
 * The tables in which a database stores its last slot and the library's entries (the key-value state that the node
 * keeps for itself). These tables exist in both versions of the SQL replication protocol, command formats 1 and 2.
 */
public final class LibraryTables {
    private LibraryTables() {}

    /** Creates the tables of an empty database of format 1. */
    public static void create(Connection connection) throws SQLException {
        Connections.run(connection, "CREATE TABLE paxos_state(slot INTEGER NOT NULL)");
        Connections.run(
                connection, "CREATE TABLE paxos_entry(key BLOB PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID");
        Connections.run(
                connection, "CREATE TABLE paxos_changed(name TEXT PRIMARY KEY, slot INTEGER NOT NULL) WITHOUT ROWID");
        Connections.run(
                connection,
                "CREATE TABLE paxos_migration(number INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, statements BLOB NOT NULL)");
        Connections.run(connection, "INSERT INTO paxos_state VALUES(0)");
    }

    /** Stores a slot number and the entries that have changed. */
    public static void store(StatementCache statements, long slot, Collection<Entry> changed) throws SQLException {
        statements.run("UPDATE paxos_state SET slot=?", Cells.of(slot));
        for (Entry entry : changed) {
            Bytes value = entry.value();
            Cell key = Cells.ofBytes(entry.key().toArray(), false);
            if (value == null) {
                statements.run("DELETE FROM paxos_entry WHERE key=?", key);
            } else {
                statements.run("REPLACE INTO paxos_entry VALUES(?,?)", key, Cells.ofBytes(value.toArray(), false));
            }
        }
    }

    /** Reads all entries, and returns the last slot. */
    public static long read(StatementCache statements, Consumer<Entry> entries) throws SQLException {
        for (Row row : statements.rows("SELECT key, value FROM paxos_entry")) {
            entries.accept(new Entry(bytes(row.getCells(0)), bytes(row.getCells(1))));
        }
        return statements.value("SELECT slot FROM paxos_state").getInteger();
    }

    private static Bytes bytes(Cell blob) {
        return Bytes.wrap(blob.getBlob().toByteArray());
    }
}
