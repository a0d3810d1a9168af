package dev.multipaxos.sql.sqlite;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import org.sqlite.SQLiteConfig;

/**
 * Rejects versions of SQLite that have the WAL-reset bug: a checkpoint that runs while another connection writes can
 * lose committed pages. This class uses only methods that all versions of the driver have.
 */
public final class SqliteVersion {
    private SqliteVersion() {}

    /**
     * Loads SQLite and checks its version. This must precede every other use of the driver.
     *
     * @throws IOException if SQLite cannot be loaded, or has the bug
     */
    public static void check() throws IOException {
        NativeLibrary.load();
        String version;
        try (Connection connection = Connections.plain(new SQLiteConfig(), "jdbc:sqlite::memory:")) {
            version = connection.getMetaData().getDatabaseProductVersion();
        } catch (SQLException e) {
            throw new IOException(
                    "SQLite cannot start: " + e.getMessage() + ". Its driver unpacks a native library into "
                            + NativeLibrary.parent()
                            + ": set the system property org.sqlite.tmpdir to a writable directory that allows"
                            + " programs to run",
                    e);
        }
        check(version);
    }

    static void check(String version) throws IOException {
        boolean fixed = isAtLeast(version, 3, 51, 3)
                || (isAtLeast(version, 3, 50, 7) && !isAtLeast(version, 3, 51, 0))
                || (isAtLeast(version, 3, 44, 6) && !isAtLeast(version, 3, 45, 0));
        if (!fixed) {
            throw new IOException("SQLite " + version + " has the WAL-reset bug, which can corrupt the database. Use"
                    + " org.xerial:sqlite-jdbc 3.51.3.0 or later. Spring Boot manages that version: override it with"
                    + " <sqlite-jdbc.version>3.51.3.0</sqlite-jdbc.version> in Maven's <properties>, or with"
                    + " ext['sqlite-jdbc.version'] = '3.51.3.0' in Gradle");
        }
    }

    /** {@return whether a version of SQLite, such as 3.51.3, is the given one or a later one} */
    public static boolean isAtLeast(String version, int... oldest) {
        int[] parts = Arrays.stream(version.split("\\.", -1))
                .mapToInt(Integer::parseInt)
                .toArray();
        return Arrays.compare(parts, oldest) >= 0;
    }
}
