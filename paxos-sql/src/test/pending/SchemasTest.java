package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a schema is refused if it could make members diverge or stop, however its SQL is written. Harmless schemas
 * that look similar are accepted.
 */
class SchemasTest {
    private final List<List<Request>> log = new ArrayList<>();
    private LocalMember one;
    private LocalMember other;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        one = new LocalMember(directory.resolve("one"), log);
        other = new LocalMember(directory.resolve("other"), log);
        one.migrate("1", "CREATE TABLE parent(id INTEGER PRIMARY KEY, v INTEGER)");
        one.transact(sql -> sql.update("INSERT INTO parent VALUES(1, 1), (2, 2)"));
    }

    @AfterEach
    void close() {
        one.close();
        other.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '\0',
            value = {
                "DROP TABLE 'paxos_entry' | are reserved for the library",
                "CREATE TABLE 'Paxos_x'(id INTEGER PRIMARY KEY) | are reserved for the library",
                "ALTER TABLE parent RENAME TO 'paxos_x' | are reserved for the library",
                "ALTER TABLE 'paxos_state' ADD COLUMN x | are reserved for the library",
                "CREATE TABLE x(id INTEGER PRIMARY KEY, v CHECK(v < abs(\"random\"()))) | a CHECK with random",
                "CREATE TABLE x(id INTEGER PRIMARY KEY, v CHECK(v < current_date)) | a CHECK with current_date",
                "CREATE TABLE x(up DEFAULT (abs(random()) % 2) REFERENCES parent ON DELETE SET DEFAULT, id INTEGER PRIMARY KEY) | up is computed",
                "CREATE TABLE x(id INTEGER PRIMARY KEY, up DEFAULT CURRENT_TIME REFERENCES parent ON DELETE SET DEFAULT) | up is computed",
                "ALTER TABLE parent ADD CHECK(v < datetime('now')) | a CHECK with 'now'",
                "ALTER TABLE parent ADD CONSTRAINT c CHECK(v < julianday(coalesce(NULL, 'NOW'), '+1 day')) | a CHECK with 'NOW'",
                "ALTER TABLE parent ADD CHECK(v < unixepoch()) | a CHECK with the current time",
                "ALTER TABLE parent ADD CHECK(v < strftime('%s')) | a CHECK with the current time",
                "ALTER TABLE parent ADD CHECK(v < unixepoch('subsec')) | a CHECK with 'subsec'",
                "ALTER TABLE parent ADD CHECK(date(v, 'localtime') > '') | a CHECK with 'localtime'",
                "ALTER TABLE parent ADD CONSTRAINT c CHECK(random() <> 0); ALTER TABLE parent DROP CONSTRAINT c | a CHECK with random",
                "CREATE TABLE x(id INTEGER PRIMARY KEY, v CHECK(v > date('now'))) | a CHECK with 'now'",
                "CREATE TABLE x AS SELECT random(); DROP TABLE x | has no primary key",
                "CREATE UNIQUE INDEX x ON 'paxos_entry'(value) | are reserved for the library",
                "CREATE TABLE x(id INTEGER PRIMARY KEY, v REFERENCES 'paxos_state'(slot)) | are reserved for the library",
            })
    void a_migration_to_an_unsafe_schema_is_refused(String sql, String why) throws IOException {
        assertThatThrownBy(() -> one.migrate("2", sql))
                .isInstanceOf(SqlException.Refused.class)
                .hasMessageContaining(why);
        assertThat(one.transact(run -> run.update("UPDATE parent SET v = 7")).hasCommitted())
                .isTrue();
        other.catchUp();
        assertThat(other.dump()).isEqualTo(one.dump());
    }

    @Test
    void a_generated_column_that_fails_for_an_existing_row_is_rejected() throws IOException {
        for (String expression : List.of("json('{' || v)", "date('now')")) {
            assertThatThrownBy(() -> one.migrate("2", "ALTER TABLE parent ADD COLUMN g AS (" + expression + ")"))
                    .isInstanceOf(SqlException.Failed.class);
        }
        one.migrate("2", "ALTER TABLE main.parent ADD COLUMN g AS (v + 1)");
        other.install(one);
        assertThat(other.query("SELECT sum(g) AS g FROM parent").toString()).isEqualTo("[{g=5}]");
    }

    @Test
    void names_and_literals_that_only_resemble_forbidden_sql_are_accepted() throws IOException {
        one.migrate(
                "2",
                "CREATE TABLE x(id INTEGER PRIMARY KEY, random INTEGER CHECK(random > 0 AND \"changes\" < 9), changes INTEGER,"
                        + " note TEXT DEFAULT 'paxos_demo' CHECK(note <> 'random()'),"
                        + " up INTEGER DEFAULT 2 REFERENCES parent(id) ON DELETE SET DEFAULT)");
        one.transact(sql -> sql.update("INSERT INTO x(random, changes, up) VALUES(1, 1, 1)"));
        one.transact(sql -> sql.update("DELETE FROM parent WHERE id = 1"));
        assertThat(one.query("SELECT note, up FROM x").toString()).isEqualTo("[{note='paxos_demo', up=2}]");
        other.catchUp();
        assertThat(other.dump()).isEqualTo(one.dump());
    }
}
