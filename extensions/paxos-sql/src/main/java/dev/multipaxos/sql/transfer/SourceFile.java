package dev.multipaxos.sql.transfer;

import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.Prepared;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** A SQLite file that is read in one transaction, and never modified. */
final class SourceFile implements CopySource, AutoCloseable {
    private final Path file;
    private final Connection connection;
    private final @Nullable FileTime modified; // set if the file is read without SQLite's locks
    private boolean isUtf8;

    private SourceFile(Path file, boolean locks) throws IOException {
        this.file = file;
        this.modified = locks ? null : Files.getLastModifiedTime(file);
        SQLiteConfig config = new SQLiteConfig();
        config.setReadOnly(true);
        config.setBusyTimeout(Connections.BUSY_MILLIS);
        try {
            connection = Connections.connect(config, "jdbc:sqlite:" + file.toUri() + (locks ? "" : "?immutable=1"));
        } catch (SQLException e) {
            throw unreadable(e);
        }
    }

    /**
     * Opens a file and checks its integrity.
     *
     * @throws IOException if the file is missing, is not a database or is corrupt
     */
    static SourceFile open(Path path) throws IOException {
        if (!Files.isRegularFile(path) || !Files.isReadable(path)) {
            throw new IOException("the database file " + path.toAbsolutePath()
                    + (Files.exists(path) ? " is not a readable file" : " does not exist"));
        }
        Path file = path.toRealPath();
        if (Files.size(file) == 0) {
            throw new IOException(file + " is empty: check that it is the right file and was copied completely");
        }
        // To lock a file in WAL mode, SQLite creates two files beside it. A read-only connection cannot remove them. To
        // avoid leaving them behind, a file that has no WAL or rollback journal is read without locks. Such a file
        // holds all committed data, and checkUnchanged detects a concurrent writer.
        SourceFile source = new SourceFile(file, hasLog(file));
        try {
            source.begin();
            return source;
        } catch (IOException | RuntimeException e) {
            source.close();
            throw e;
        }
    }

    /** {@return whether a write-ahead log or a rollback journal exists for a database file} */
    static boolean hasLog(Path file) {
        return Files.exists(Path.of(file + "-wal")) || Files.exists(Path.of(file + "-journal"));
    }

    private void begin() throws IOException {
        try {
            Connections.run(connection, "BEGIN");
        } catch (SQLException e) {
            throw unreadable(e);
        }
        String verdict = rows("PRAGMA integrity_check(1)").get(0).get(0).getText();
        isUtf8 = rows("PRAGMA encoding").get(0).get(0).getText().equals("UTF-8");
        if (!verdict.equals("ok")) {
            checkUnchanged();
            throw corrupt(verdict.replace('\n', ' '), null);
        }
    }

    @Override
    public void query(String sql, RowConsumer consumer) throws IOException {
        try {
            if (isUtf8) {
                readBytes(sql, consumer);
            } else {
                readConverted(sql, consumer);
            }
        } catch (SQLException e) {
            checkUnchanged();
            throw unreadable(e);
        }
    }

    private void readBytes(String sql, RowConsumer consumer) throws SQLException, IOException {
        try (Prepared query = new Prepared(connection, sql)) {
            for (boolean more = query.start(List.of()); more; more = query.next()) {
                consumer.accept(query.row().getCellsList());
            }
        }
    }

    private void readConverted(String sql, RowConsumer consumer) throws SQLException, IOException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            int columns = rows.getMetaData().getColumnCount();
            while (rows.next()) {
                consumer.accept(Cells.readRow(rows, columns));
            }
        }
    }

    /** Fails if another program might have changed the database while its rows were read. */
    void checkUnchanged() throws IOException {
        if (modified != null && (hasLog(file) || !modified.equals(Files.getLastModifiedTime(file)))) {
            throw new IOException(file + " was opened or changed by another program during the import. Nothing was"
                    + " imported: stop that program and try again");
        }
    }

    private IOException unreadable(SQLException e) {
        SQLiteErrorCode code =
                e instanceof SQLiteException known ? known.getResultCode() : SQLiteErrorCode.UNKNOWN_ERROR;
        if (code == SQLiteErrorCode.SQLITE_NOTADB) {
            return new IOException(
                    file + " is not a SQLite database, or is encrypted. If it is SQL text, run it as a"
                            + " script; if it is a backup of a cluster, restore or export it",
                    e);
        } else if (code == SQLiteErrorCode.SQLITE_READONLY_ROLLBACK) {
            return new IOException(
                    file + " has the journal of an interrupted transaction: open the file once with"
                            + " sqlite3, which rolls the transaction back",
                    e);
        }
        return Connections.isCorruption(e)
                ? corrupt(Connections.briefMessage(e), e)
                : new IOException(file + " cannot be read: " + Connections.briefMessage(e), e);
    }

    private IOException corrupt(String finding, @Nullable SQLException cause) {
        return new IOException(
                file + " is corrupt: " + finding + ". Nothing was imported: use an intact copy, or"
                        + " repair a copy with the .recover command of sqlite3",
                cause);
    }

    @Override
    public void close() throws IOException {
        try {
            connection.close();
        } catch (SQLException e) {
            throw unreadable(e);
        }
    }
}
