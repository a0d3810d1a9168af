package dev.multipaxos.sql.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.sql.SqlDatabase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Loads the public sample databases Chinook and Sakila. They are not part of the project, so this test is skipped
 * unless {@code -Dsqlite.samples=DIRECTORY} is set.
 */
@EnabledIfSystemProperty(named = "sqlite.samples", matches = ".+", disabledReason = "set -Dsqlite.samples=DIRECTORY")
class SampleDatabasesTest {

    /** Compares plain SQLite with the database of every member, and with an export. */
    @ParameterizedTest
    @Tag("slow")
    @CsvSource({
        "chinook/Chinook_Sqlite.sql, PlaylistTrack, 8715",
        "chinook/Chinook_Sqlite_AutoIncrementPKs.sql, Track, 3503",
        "chinook/chinook.dump.sql, InvoiceLine, 2240",
        "sakila/sqlite-sakila-schema.sql, rental, 0"
    })
    void a_sample_script_gives_the_same_database_as_in_plain_sqlite(
            String name, String table, int rows, @TempDir Path directory) throws Exception {
        Path script = Path.of(System.getProperty("sqlite.samples"), name);
        assumeTrue(Files.exists(script), script + " is missing");
        Map<String, List<String>> expected = PlainSqlite.content(PlainSqlite.create(
                directory.resolve("plain"), Files.readString(script).replace("\r\n", "\n")));
        assertThat(expected.get(table)).hasSize(rows);

        try (LocalCluster cluster = new LocalCluster(directory, 3)) {
            cluster.first().runScript(script);
            for (SqlDatabase member : cluster.members) {
                PlainSqlite.assertSame(PlainSqlite.content(member), expected);
            }
            cluster.members.get(1).exportDatabase(directory.resolve("export"));
        }
        PlainSqlite.assertSame(PlainSqlite.content(directory.resolve("export")), expected);
    }
}
