package dev.multipaxos.sql.certified;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.LocalMember;
import dev.multipaxos.sql.SqlException;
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

/** Tests which transactions command format 1 refuses, and that all others behave as in SQLite. */
class StatementPolicyTest {
    private final List<List<Request>> log = new ArrayList<>();
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        member = new LocalMember(directory, log);
        member.migrateInFormat1(
                "1",
                "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER CHECK(v < 100)); CREATE TABLE s(id INTEGER PRIMARY KEY AUTOINCREMENT);"
                        + " CREATE TABLE node(id INTEGER PRIMARY KEY, up INTEGER REFERENCES node(id)); CREATE TABLE nokey(k TEXT PRIMARY KEY)");
        member.transactInFormat1(sql -> sql.update("INSERT INTO t VALUES(1, 1), (2, 2)"));
    }

    @AfterEach
    void close() {
        member.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '\0',
            value = {
                "CREATE TABLE x(id INTEGER PRIMARY KEY) | until every member has been upgraded",
                "/* x */ drop table t | until every member has been upgraded",
                "COMMIT | transaction control statements are not allowed",
                "PRAGMA recursive_triggers=OFF | a transaction consists of",
                "ATTACH 'x' AS y | a transaction consists of",
                "VACUUM | a transaction consists of",
                "SELECT 1; DELETE FROM t | there are 2 statements",
                "; -- nothing | there is no statement",
                "INSERT OR ROLLBACK INTO t VALUES(1, 1) | use OR ABORT",
                "UPDATE OR FAIL t SET id = 1 | use OR ABORT",
                "UPDATE paxos_state SET slot = 1 | names that begin with paxos_",
                "SELECT \"Paxos_Report\"(1, 2, 3) | names that begin with paxos_",
                "UPDATE 'paxos_state' SET slot = 1 | SQLite's internal tables",
                "UPDATE sqlite_sequence SET seq = 7 | SQLite's internal tables",
                "INSERT INTO sqlite_sequence VALUES('t', 7) | SQLite's internal tables",
                "INSERT INTO nokey VALUES(NULL) | has NULL in its primary key",
            })
    void an_unsupported_statement_in_a_transaction_is_refused(String sql, String why) {
        if (sql.contains("sqlite_sequence SET")) {
            member.transactInFormat1(run -> run.update("INSERT INTO s DEFAULT VALUES"));
        }
        int slots = log.size();
        assertThatThrownBy(() -> member.transactInFormat1(run -> run.update(sql)))
                .isInstanceOf(SqlException.Refused.class)
                .hasMessageContaining(why);
        assertThat(log).hasSize(slots);
    }

    @Test
    void a_column_may_be_named_like_a_forbidden_keyword() {
        assertThat(member.migrateInFormat1(
                                "2", "CREATE TABLE weather(id INTEGER PRIMARY KEY, temp REAL, virtual INTEGER)")
                        .hasCommitted())
                .isTrue();
        assertThat(member.migrateInFormat1(
                                "3",
                                "ALTER TABLE weather ADD COLUMN temporary INTEGER; ALTER TABLE t ADD COLUMN temp REAL")
                        .hasCommitted())
                .isTrue();
        assertThat(member.transactInFormat1(sql -> sql.update("INSERT INTO weather(temp) VALUES(21.5)"))
                        .hasCommitted())
                .isTrue();
        member.migrateInFormat1("4", "CREATE TABLE run(id INTEGER PRIMARY KEY, ok INTEGER, fail INTEGER)");
        assertThat(member.transactInFormat1(sql -> sql.update("INSERT INTO run VALUES(1, 0, 1)"))
                        .hasCommitted())
                .isTrue();
        assertThat(member.transactInFormat1(sql -> sql.update("UPDATE run SET ok = 2 WHERE ok OR fail"))
                        .hasCommitted())
                .isTrue();
    }

    @Test
    void a_caught_constraint_violation_rolls_back_only_its_statement() {
        member.transactInFormat1(sql -> {
            sql.update("UPDATE t SET v = 50 WHERE id = 1");
            assertThatThrownBy(() -> sql.update("UPDATE t SET v = v * 5"))
                    .isInstanceOf(SqlException.Constraint.class)
                    .hasMessageContaining("CHECK constraint failed: v < 100");
            return sql.update("UPDATE t SET v = 60 WHERE id = 2");
        });
        assertThat(member.query("SELECT v FROM t").toString()).isEqualTo("[{v=50}, {v=60}]");
    }

    @Test
    void a_transaction_fails_after_a_runtime_error_even_if_the_error_is_caught() {
        assertThatThrownBy(() -> member.transactInFormat1(sql -> {
                    assertThatThrownBy(() -> sql.update("UPDATE t SET v = json_extract('{', '$')"))
                            .isInstanceOf(SqlException.Failed.class);
                    return 1;
                }))
                .isInstanceOf(SqlException.Failed.class)
                .hasMessageContaining("malformed JSON");
        assertThat(member.query("SELECT v FROM t").toString()).isEqualTo("[{v=1}, {v=2}]");
    }

    @Test
    void a_transaction_that_exceeds_the_work_limit_is_rolled_back() throws IOException {
        byte[] before = member.dump();
        assertThatThrownBy(
                        () -> member.transactInFormat1(
                                sql -> sql.update(
                                        "INSERT INTO t(v) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT i % 100 FROM n")))
                .isInstanceOf(SqlException.Failed.class)
                .hasMessageContaining("exceeds the work that a member may do between two commands");
        assertThat(member.dump()).isEqualTo(before);
        assertThat(member.transactInFormat1(run -> run.update("UPDATE t SET v = 7 WHERE id = 1"))
                        .hasCommitted())
                .isTrue();
    }

    @Test
    void errors_for_common_mistakes_name_the_cause() {
        assertThatThrownBy(() -> member.transactInFormat1(sql -> sql.update("UPDATE tt SET v = 7")))
                .isInstanceOf(SqlException.Failed.class)
                .hasMessage("no such table: tt (UPDATE tt SET v = 7)");
        assertThatThrownBy(() -> member.transactInFormat1(sql -> sql.update("UPDATE t SET v = ? WHERE id = ?", 7)))
                .hasMessageContaining("2 parameters, but 1 arguments were given");
        assertThatThrownBy(() ->
                        member.transactInFormat1(sql -> sql.update("UPDATE t SET v = ?", java.time.Instant.EPOCH)))
                .hasMessageContaining("java.time.Instant, which SQLite does not support");
        assertThatThrownBy(() -> member.transactInFormat1(sql -> sql.query("UPDATE t SET v = 7")))
                .hasMessageContaining("use update(…)");
        assertThatThrownBy(() -> member.transactInFormat1(sql -> sql.update("SELECT 1")))
                .hasMessageContaining("use query(…)");
        assertThatThrownBy(() -> member.transactInFormat1(sql -> sql.queryLong("SELECT v FROM t")))
                .hasMessageContaining("2 rows");
    }

    @Test
    void a_row_that_references_a_later_row_of_the_same_statement_violates_the_foreign_key() {
        assertThat(member.transactInFormat1(sql -> sql.update("INSERT INTO node VALUES(1, 2), (2, NULL)"))
                        .getRefused())
                .contains("FOREIGN KEY constraint failed");
        assertThat(member.transactInFormat1(sql -> sql.update("INSERT INTO node VALUES(1, NULL), (2, 1)"))
                        .hasCommitted())
                .isTrue();
    }

    @Test
    void quoted_names_comments_ctes_and_upserts_work() {
        member.migrateInFormat1("2", "create table `Größe ; x`([order] integer primary key, \"text\" text); -- done;");
        member.transactInFormat1(sql ->
                sql.update("insert into [größe ; x] values(1, 'it''s; --'), (?, ?);", 2, "x') ; DROP TABLE t --"));
        assertThat(member.query("select \"text\" from `Größe ; x` order by \"order\" desc")
                        .toString())
                .isEqualTo("[{text='x') ; DROP TABLE t --'}, {text='it''s; --'}]".replace("''", "'"));
        assertThat(member.transactInFormat1(sql -> sql.query(
                                "WITH x AS (SELECT 5 AS v) UPDATE t SET v = (SELECT v FROM x) RETURNING id, v"))
                        .hasCommitted())
                .isTrue();
        member.transactInFormat1(
                sql -> sql.update("INSERT INTO t VALUES(1, 9), (3, 3) ON CONFLICT(id) DO UPDATE SET v = excluded.v"));
        assertThat(member.query("SELECT id, v FROM t").toString()).isEqualTo("[{id=1, v=9}, {id=2, v=5}, {id=3, v=3}]");
    }
}
