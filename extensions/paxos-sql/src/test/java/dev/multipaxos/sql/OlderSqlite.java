package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.sql.sqlite.Connections;
import java.io.File;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;

/** Starts JVMs that have sqlite-jdbc 3.54, the last version with the earlier comparison of foreign keys. */
final class OlderSqlite {
    static final String VERSION = "3.54.1";

    /** The module's POM copies this jar. */
    private static final Path JAR = Path.of("target", "older-sqlite", "sqlite-jdbc.jar");

    private OlderSqlite() {}

    static Launcher java(Class<?> main) {
        assertThat(JAR).isRegularFile();
        return Launcher.java(main)
                .options(Launcher.SHORT_RUN)
                .options("--enable-native-access=ALL-UNNAMED")
                .classPath(JAR + File.pathSeparator + System.getProperty("java.class.path"));
    }

    /** {@return the version of SQLite in this JVM} */
    static String loadedVersion() throws SQLException {
        try (Connection connection = Connections.inMemory()) {
            return connection.getMetaData().getDatabaseProductVersion();
        }
    }
}
