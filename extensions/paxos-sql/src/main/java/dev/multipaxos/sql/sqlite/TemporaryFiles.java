package dev.multipaxos.sql.sqlite;

import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Keeps SQLite's temporary files (statement journals and sorted runs) in the directory of a database. The system's
 * temporary directory is often missing, read-only or small. Such a problem tends to affect all members, so they would
 * all fail together. Keeping these files in memory instead would need as much memory as the largest index.
 *
 * <p>SQLite has only one temporary directory per process. If several databases are open, the directory of the most
 * recently opened one is used. If the application has set a directory, this class does not change it. The class lock
 * guards all state.
 */
public final class TemporaryFiles implements AutoCloseable {
    private static final OneLineLog LOG = OneLineLog.of(TemporaryFiles.class);
    private static final List<TemporaryFiles> OPEN = new ArrayList<>();
    private static String configured = ""; // the value that this class set last

    private final Path directory;

    private TemporaryFiles(Path directory) {
        this.directory = directory.toAbsolutePath();
    }

    /** Makes SQLite use the directory, which must exist, until the returned object is closed. */
    public static synchronized TemporaryFiles in(Path directory) throws IOException {
        TemporaryFiles files = new TemporaryFiles(directory);
        OPEN.add(files);
        try {
            configure();
        } catch (SQLException e) {
            OPEN.remove(files);
            throw new IOException(
                    "SQLite cannot use " + directory + " for temporary files: " + Connections.message(e)
                            + ". Check the directory's permissions",
                    e);
        }
        return files;
    }

    @Override
    public void close() {
        synchronized (TemporaryFiles.class) {
            try {
                if (OPEN.remove(this)) {
                    configure();
                }
            } catch (SQLException e) {
                LOG.warn("SQLite may continue to create temporary files in {}", directory, e);
            }
        }
    }

    private static void configure() throws SQLException {
        try (Connection connection = Connections.inMemory()) {
            String current = current(connection);
            if (!current.isEmpty() && !current.equals(configured)) {
                return; // the application has chosen a directory
            }
            String wanted = "";
            for (TemporaryFiles files : OPEN) {
                if (Files.isWritable(files.directory)) {
                    wanted = files.directory.toString();
                }
            }
            Connections.run(connection, "PRAGMA temp_store_directory='" + wanted.replace("'", "''") + "'");
            configured = wanted;
        }
    }

    private static String current(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("PRAGMA temp_store_directory")) {
            return rows.next() ? Objects.requireNonNullElse(rows.getString(1), "") : "";
        }
    }
}
