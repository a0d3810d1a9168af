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
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that SQL is refused if it cannot be replicated or would make replicas diverge. The error message gives advice.
 * All other SQL behaves as in SQLite.
 */
class RefusalsTest {
    private ComparedMembers members;
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path directory) throws Exception {
        members = new ComparedMembers(directory);
        member = members.leader();
        members.migrate("1", """
                CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER CHECK(v < 100));
                CREATE TABLE s(id INTEGER PRIMARY KEY AUTOINCREMENT);
                CREATE TABLE node(id INTEGER PRIMARY KEY, up INTEGER REFERENCES node(id));
                CREATE TABLE nokey(k TEXT PRIMARY KEY);
                INSERT INTO t VALUES(1, 1), (2, 2);
                INSERT INTO s DEFAULT VALUES""");
    }

    @AfterEach
    void close() throws SQLException {
        members.close();
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '\0',
            value = {
                "COMMIT | transaction control statements are not allowed",
                "PRAGMA foreign_keys=OFF | foreign keys cannot be switched inside a transaction",
                "PRAGMA writable_schema=ON | this pragma or value is not supported",
                "ATTACH 'x' AS y | other database files cannot be attached",
                "VACUUM | VACUUM is not supported",
                "SELECT 1; DELETE FROM t | there are 2 statements",
                "; -- nothing | there is no statement",
                "UPDATE paxos_state SET slot = 1 | names that begin with paxos_",
                "SELECT \"Paxos_Report\"(1, 2, 3) | names that begin with paxos_",
                "UPDATE 'paxos_state' SET slot = 1 | names that begin with paxos_",
            })
    void an_unsupported_statement_in_a_transaction_is_refused(String sql, String why) throws Exception {
        assertThatThrownBy(() -> member.transact(run -> run.update("DELETE FROM t") + run.update(sql)))
                .isInstanceOf(SqlException.Refused.class)
                .hasMessageContaining(why);
        members.assertThatMembersEqualSqlite();
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '\0',
            value = {
                "CREATE TABLE x(id INTEGER PRIMARY KEY) | true",
                "/* x */ drop table t | true",
                "PRAGMA recursive_triggers=OFF | true",
                "INSERT OR ROLLBACK INTO t VALUES(3, 3), (1, 1) | false",
                "INSERT OR FAIL INTO t VALUES(3, 3), (1, 1) | false",
                "UPDATE OR FAIL t SET id = 7 | false",
                "UPDATE sqlite_sequence SET seq = 7 | true",
                "INSERT INTO sqlite_sequence VALUES('t', 7) | true",
                "INSERT INTO nokey VALUES(NULL), (NULL) | true",
                "INSERT INTO node VALUES(1, 2), (2, NULL) | true",
                "INSERT INTO node VALUES(1, 2) | false",
            })
    void a_statement_has_the_same_effect_as_in_sqlite(String sql, boolean succeeds) throws Exception {
        assertThat(members.run(sql)).isEqualTo(succeeds);
        members.assertThatMembersEqualSqlite();
        members.runAll("INSERT INTO s DEFAULT VALUES");
        members.assertThatMembersEqualSqlite();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '\0',
            value = {
                "CREATE TEMP TABLE x(id INTEGER PRIMARY KEY) | temporary tables, views and triggers are not supported",
                "CREATE TABLE IF NOT EXISTS \"temp\".x(id INTEGER PRIMARY KEY) | temporary tables, views and triggers",
                "CREATE VIRTUAL TABLE x USING fts5(a) | virtual tables are not supported",
                "CREATE TABLE Paxos_x(id INTEGER PRIMARY KEY) | names that begin with paxos_",
            })
    void an_unsupported_statement_in_a_migration_is_refused(String sql, String why) throws Exception {
        assertThatThrownBy(() -> member.migrate("2", "DELETE FROM t", sql))
                .isInstanceOf(SqlException.Refused.class)
                .hasMessageContaining(why);
        members.runAll("UPDATE t SET v = 7 WHERE id = 1");
        members.assertThatMembersEqualSqlite();
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '\0',
            value = {
                "INSERT INTO t VALUES(5, 5) | UPDATE t SET v = v + 1",
                "CREATE TRIGGER x AFTER INSERT ON t BEGIN DELETE FROM s; END | INSERT INTO t VALUES(5, 5)",
                "CREATE TABLE x(a, b) | INSERT INTO x VALUES(1, 1), (1, 1); DELETE FROM x WHERE rowid = 1",
                "CREATE TABLE x AS SELECT * FROM t | UPDATE x SET v = 9 WHERE id = 2",
                "CREATE TABLE x(up REFERENCES t(id) ON UPDATE CASCADE) | INSERT INTO x VALUES(1); UPDATE t SET id = id + 9",
                "CREATE TABLE x(up REFERENCES t(id) DEFERRABLE INITIALLY DEFERRED); INSERT INTO x VALUES(1) | UPDATE x SET up = 2",
                "CREATE TABLE x(id INTEGER PRIMARY KEY, v CHECK(v < abs(Random()))) | INSERT INTO x VALUES(1, -1)",
                "-- nothing | DELETE FROM t",
            })
    void a_migration_has_the_same_effect_as_in_sqlite(String migration, String writes) throws Exception {
        members.migrate("2", migration);
        members.runAll(writes);
        members.assertThatMembersEqualSqlite();
    }

    @Test
    void a_column_may_be_named_like_a_forbidden_keyword() throws Exception {
        members.runAll("""
                CREATE TABLE weather(id INTEGER PRIMARY KEY, temp REAL, virtual INTEGER);
                ALTER TABLE weather ADD COLUMN temporary INTEGER;
                ALTER TABLE t ADD COLUMN temp REAL;
                INSERT INTO weather(temp) VALUES(21.5);
                CREATE TABLE run(id INTEGER PRIMARY KEY, ok INTEGER, fail INTEGER);
                INSERT INTO run VALUES(1, 0, 1);
                UPDATE run SET ok = 2 WHERE ok OR fail""");
        members.assertThatMembersEqualSqlite();
    }

    @Test
    void a_table_with_a_check_may_have_a_random_default() throws IOException {
        member.migrate("2", "CREATE TABLE x(id INTEGER PRIMARY KEY, r DEFAULT (random()), v CHECK(v > 0))");
        assertThat(member.update("INSERT INTO x(v) VALUES(1), (2)")).isEqualTo(2);
        members.assertThatMembersAgree();
    }

    @Test
    void a_caught_constraint_violation_rolls_back_only_its_statement() {
        member.transact(sql -> {
            sql.update("UPDATE t SET v = 50 WHERE id = 1");
            assertThatThrownBy(() -> sql.update("UPDATE t SET v = v * 5"))
                    .isInstanceOf(SqlException.Constraint.class)
                    .hasMessageContaining("CHECK constraint failed: v < 100");
            return sql.update("UPDATE t SET v = 60 WHERE id = 2");
        });
        assertThat(member.query("SELECT v FROM t").toString()).isEqualTo("[{v=50}, {v=60}]");
    }

    @Test
    void a_caught_runtime_error_rolls_back_only_its_statement() throws IOException {
        member.transact(sql -> {
            assertThatThrownBy(() -> sql.update("UPDATE t SET v = json_extract(iif(id = 1, '9', '{'), '$')"))
                    .isInstanceOf(SqlException.Failed.class)
                    .hasMessageContaining("malformed JSON");
            return sql.update("UPDATE t SET v = 60 WHERE id = 2");
        });
        assertThat(member.query("SELECT v FROM t").toString()).isEqualTo("[{v=1}, {v=60}]");
        members.assertThatMembersAgree();
    }

    @Test
    void a_transaction_that_sqlite_has_rolled_back_fails_even_if_the_error_is_caught() throws Exception {
        assertThatThrownBy(() -> member.transact(sql -> {
                    sql.update("UPDATE t SET v = 50");
                    assertThatThrownBy(() -> sql.update("INSERT OR ROLLBACK INTO t VALUES(1, 1)"))
                            .isInstanceOf(SqlException.Constraint.class);
                    return 1;
                }))
                .isInstanceOf(SqlException.Failed.class)
                .hasMessageContaining("UNIQUE constraint failed");
        members.assertThatMembersEqualSqlite();
    }

    @Test
    void a_statement_that_is_run_with_the_wrong_method_has_no_effect() throws Exception {
        member.transact(sql -> {
            assertThatThrownBy(() -> sql.query("UPDATE t SET v = 7")).hasMessageContaining("use update(…)");
            assertThatThrownBy(() -> sql.update("UPDATE t SET v = 7 RETURNING id"))
                    .hasMessageContaining("use query(…)");
            return 1;
        });
        assertThatThrownBy(() -> member.transact(sql -> {
                    assertThatThrownBy(() -> sql.queryLong("UPDATE t SET v = 7 RETURNING id"))
                            .hasMessageContaining("2 rows");
                    return sql.update("UPDATE t SET v = 8 WHERE id = 1");
                }))
                .isInstanceOf(SqlException.Failed.class)
                .hasMessageContaining("the transaction cannot");
        members.assertThatMembersEqualSqlite();
    }

    @Test
    void errors_for_common_mistakes_name_the_cause() {
        assertThatThrownBy(() -> member.transact(sql -> sql.update("UPDATE tt SET v = 7")))
                .isInstanceOf(SqlException.Failed.class)
                .hasMessage("no such table: tt (UPDATE tt SET v = 7)");
        assertThatThrownBy(() -> member.transact(sql -> sql.update("UPDATE t SET v = ? WHERE id = ?", 7)))
                .hasMessageContaining("2 parameters, but 1 arguments were given");
        assertThatThrownBy(() -> member.transact(sql -> sql.update("UPDATE t SET v = ?", java.time.Instant.EPOCH)))
                .hasMessageContaining("java.time.Instant, which SQLite does not support");
        assertThatThrownBy(() -> member.transact(sql -> sql.query("UPDATE t SET v = 7")))
                .hasMessageContaining("use update(…)");
        assertThatThrownBy(() -> member.transact(sql -> sql.update("SELECT 1"))).hasMessageContaining("use query(…)");
        assertThatThrownBy(() -> member.transact(sql -> sql.queryLong("SELECT v FROM t")))
                .hasMessageContaining("2 rows");
    }

    @Test
    void quoted_names_comments_ctes_and_upserts_work() {
        member.migrate("2", "create table `Größe ; x`([order] integer primary key, \"text\" text); -- done;");
        member.transact(sql ->
                sql.update("insert into [größe ; x] values(1, 'it''s; --'), (?, ?);", 2, "x') ; DROP TABLE t --"));
        assertThat(member.query("select \"text\" from `Größe ; x` order by \"order\" desc")
                        .toString())
                .isEqualTo("[{text='x') ; DROP TABLE t --'}, {text='it''s; --'}]".replace("''", "'"));
        List<SqlRow> updated = member.transact(
                sql -> sql.query("WITH x AS (SELECT 5 AS v) UPDATE t SET v = (SELECT v FROM x) RETURNING id, v"));
        assertThat(updated).hasSize(2);
        member.transact(
                sql -> sql.update("INSERT INTO t VALUES(1, 9), (3, 3) ON CONFLICT(id) DO UPDATE SET v = excluded.v"));
        assertThat(member.query("SELECT id, v FROM t").toString()).isEqualTo("[{id=1, v=9}, {id=2, v=5}, {id=3, v=3}]");
    }
}
