package dev.multipaxos.sql;

import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** Inspects and prepares the files in a member's database directory. */
final class StoredFiles {
    private StoredFiles() {}

    static Path current(Path directory) throws IOException {
        return directory.resolve(Files.readString(directory.resolve("CURRENT")).strip());
    }

    static List<String> names(Path directory) throws IOException {
        return Directories.list(directory).stream()
                .map(file -> String.valueOf(file.getFileName()))
                .toList();
    }

    static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    /**
     * Runs statements on the file of a stopped member, after converting it to a file without auto_vacuum. Such
     * stored files keep their free pages, and the deleted values in them.
     */
    static void writeWithoutAutoVacuum(Path directory, String... statements) throws IOException, SQLException {
        try (Connection connection = Connections.writer(current(directory))) {
            Connections.run(connection, "PRAGMA auto_vacuum=NONE");
            Connections.run(connection, "VACUUM");
            for (String statement : statements) {
                Connections.run(connection, statement);
            }
        }
    }

    /** {@return the start of a statement that has the table n, whose column i counts from 1} */
    static String series(int rows) {
        return "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT " + rows + ") ";
    }
}
