package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.NativeLibrary;
import dev.multipaxos.sql.sqlite.SqlFunctions;
import dev.multipaxos.util.OneLineLog;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConfig;

/**
 * An empty in-memory SQLite database with the same schema that the application's connection sees. It lets sqlite-jdbc
 * compute the metadata. Thread-safe.
 */
final class SchemaCopy implements AutoCloseable {
    private static final String SCHEMA = "SELECT sql FROM sqlite_master WHERE type <> 'trigger' AND sql IS NOT NULL"
            + " AND name NOT GLOB 'sqlite_*' ORDER BY type = 'index', rowid";

    /** A function that reads from the copy. Its result must not refer to the copy's connection. */
    interface Reading<T extends @Nullable Object> {
        T from(Connection copy) throws SQLException;
    }

    private @Nullable Connection copy;
    private List<Row> schema = List.of();
    private boolean closed;

    /** Reads something that depends on the schema. */
    <T extends @Nullable Object> T readCurrent(GuardedSession session, Reading<T> reading) throws SQLException {
        List<Row> current = session.lookUp(SCHEMA).getRowsList();
        synchronized (this) {
            if (!current.equals(schema)) {
                discard();
                schema = current;
            }
            return read(reading);
        }
    }

    /** Reads something that does not depend on the schema. */
    synchronized <T extends @Nullable Object> T read(Reading<T> reading) throws SQLException {
        if (closed) {
            throw SqlErrors.of("08003", "the connection is closed");
        } else if (copy == null) {
            copy = create(schema);
        }
        return reading.from(copy);
    }

    private static Connection create(List<Row> schema) throws SQLException {
        NativeLibrary.load();
        Connection created = Connections.plain(new SQLiteConfig(), "jdbc:sqlite::memory:");
        try {
            SqlFunctions.addNewId(created);
            for (Row row : schema) {
                try (PreparedStatement statement = created.prepareStatement(CellReader.toText(row.getCells(0)))) {
                    statement.execute();
                }
            }
            return created;
        } catch (SQLException e) {
            created.close();
            throw SqlErrors.create(
                    "cannot copy the schema to compute its metadata: " + e.getMessage()
                            + ". Use the same version of sqlite-jdbc as the members",
                    "HY000",
                    e.getErrorCode(),
                    e);
        }
    }

    private void discard() throws SQLException {
        Connection old = copy;
        copy = null;
        if (old != null) {
            old.close();
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        try {
            discard();
        } catch (SQLException e) {
            OneLineLog.of(SchemaCopy.class).warn("cannot close the copy of the schema", e);
        }
    }
}
