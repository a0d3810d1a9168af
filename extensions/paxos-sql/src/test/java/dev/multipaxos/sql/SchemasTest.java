package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that no schema makes members diverge or stop, even if it reads the clock or draws random numbers. The library's
 * own tables are protected, however the SQL is written.
 */
class SchemasTest {
    private ComparedMembers members;
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path directory) throws Exception {
        members = new ComparedMembers(directory);
        member = members.leader();
        members.runAll(
                "CREATE TABLE parent(id INTEGER PRIMARY KEY, v INTEGER); INSERT INTO parent VALUES(1, 1), (2, 2)");
    }

    @AfterEach
    void close() throws SQLException {
        members.close();
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(
            strings = {
                "DROP TABLE 'paxos_entry'",
                "CREATE TABLE 'Paxos_x'(id INTEGER PRIMARY KEY)",
                "ALTER TABLE parent RENAME TO 'paxos_x'",
                "ALTER TABLE 'paxos_state' ADD COLUMN x",
                "CREATE UNIQUE INDEX x ON 'paxos_entry'(value)",
                "CREATE TABLE x(id INTEGER PRIMARY KEY, v REFERENCES 'paxos_state'(slot))",
                "CREATE TRIGGER x AFTER UPDATE ON 'paxos_state' BEGIN DELETE FROM parent; END",
                "CREATE TRIGGER x AFTER UPDATE ON parent BEGIN DELETE FROM 'paxos_entry'; END",
            })
    void a_migration_that_uses_a_reserved_name_is_refused(String sql) throws Exception {
        assertThatThrownBy(() -> member.migrate("2", sql))
                .isInstanceOf(SqlException.Refused.class)
                .hasMessageContaining("are reserved for the library");
        members.runAll("UPDATE parent SET v = 7");
        members.assertThatMembersEqualSqlite();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE TABLE x(id INTEGER PRIMARY KEY, v CHECK(v < abs(\"random\"())))",
                "CREATE TABLE x(id INTEGER PRIMARY KEY, v CHECK(v < current_date))",
                "CREATE TABLE x(id INTEGER PRIMARY KEY, v DEFAULT CURRENT_TIME REFERENCES parent ON DELETE SET DEFAULT)",
                "ALTER TABLE parent ADD CHECK(v < datetime('now'))",
                "ALTER TABLE parent ADD CONSTRAINT c CHECK(v < julianday(coalesce(NULL, 'NOW'), '+1 day'))",
                "ALTER TABLE parent ADD CHECK(v < unixepoch())",
                "ALTER TABLE parent ADD CHECK(v < strftime('%s'))",
                "ALTER TABLE parent ADD CHECK(v < unixepoch('subsec'))",
                "ALTER TABLE parent ADD CHECK(date(v, 'localtime') > '')",
                "ALTER TABLE parent ADD CONSTRAINT c CHECK(random() <> 0); ALTER TABLE parent DROP CONSTRAINT c",
                "CREATE TABLE x(id INTEGER PRIMARY KEY, v CHECK(v > date('now')))",
                "CREATE TABLE x AS SELECT random(); DROP TABLE x",
            })
    @Tag("slow")
    void a_schema_that_reads_the_clock_or_random_numbers_works_as_in_sqlite(String script) throws Exception {
        members.migrate("2", script);
        members.run("INSERT INTO x VALUES(1, 1)");
        members.run("UPDATE parent SET v = 7");
        members.run("DELETE FROM parent WHERE id = 1");
        members.assertThatMembersEqualSqlite();
    }

    @Test
    void all_members_store_the_random_values_of_the_leader() throws IOException {
        member.migrate("2", """
                CREATE TABLE x(up DEFAULT (2 + abs(random() % 50)) REFERENCES parent ON DELETE SET DEFAULT);
                WITH RECURSIVE n(i) AS (SELECT 3 UNION ALL SELECT i + 1 FROM n LIMIT 50) INSERT INTO parent SELECT i, i FROM n;
                INSERT INTO x SELECT 1 FROM parent;
                CREATE TABLE y AS SELECT random() AS r FROM parent""");
        member.update("DELETE FROM parent WHERE id = 1");
        assertThat(member.query("SELECT DISTINCT up FROM x")).hasSizeGreaterThan(1);
        members.assertThatMembersAgree();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "json('{' || v)",
                "date('now')",
            })
    void a_generated_column_that_fails_for_an_existing_row_stops_no_member(String expression, @TempDir Path directory)
            throws Exception {
        members.runAll("ALTER TABLE parent ADD COLUMN g AS (" + expression + ")");
        assertThat(members.run("SELECT g FROM parent")).isFalse();
        assertThat(members.run("INSERT INTO parent(v) VALUES(3)")).isFalse();
        members.run("DELETE FROM parent WHERE id = 1");
        LocalMember.At at = new LocalMember.At(1, LocalMember.LOG_TIME);
        try (LocalMember joiner = new LocalMember(directory, List.of())) {
            joiner.install(member);
            assertThat(joiner.machine().digest(at))
                    .isPresent()
                    .isEqualTo(members.follower().machine().digest(at));
        }
        members.runAll("ALTER TABLE parent DROP COLUMN g; ALTER TABLE main.parent ADD COLUMN g AS (v + 1)");
        members.assertThatMembersEqualSqlite();
    }

    @Test
    void names_and_literals_that_only_resemble_forbidden_sql_are_accepted() throws IOException {
        member.migrate(
                "2",
                "CREATE TABLE x(id INTEGER PRIMARY KEY, random INTEGER CHECK(random > 0 AND \"changes\" < 9), changes INTEGER,"
                        + " note TEXT DEFAULT 'paxos_demo' CHECK(note <> 'random()'),"
                        + " up INTEGER DEFAULT 2 REFERENCES parent(id) ON DELETE SET DEFAULT)");
        member.transact(sql -> sql.update("INSERT INTO x(random, changes, up) VALUES(1, 1, 1)"));
        member.transact(sql -> sql.update("DELETE FROM parent WHERE id = 1"));
        assertThat(member.query("SELECT note, up FROM x").toString()).isEqualTo("[{note='paxos_demo', up=2}]");
        members.assertThatMembersAgree();
    }
}
