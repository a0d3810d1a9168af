package dev.multipaxos.sql.certified;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.LocalMember;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests conflicts in command format 1. In that format, a transaction ran on one member, and its changes are applied
 * from the log. Between these two steps, the tests let another transaction change the same rows. A transaction that
 * relies on a table also conflicts with any other change to that table.
 */
class CertificationTest {
    private final List<List<Request>> log = new ArrayList<>();
    private Path directory;
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path scratch) throws IOException {
        directory = scratch;
        member = new LocalMember(directory, log);
        member.migrateInFormat1(
                "1",
                "CREATE TABLE parent(id INTEGER PRIMARY KEY); CREATE TABLE child(id INTEGER PRIMARY KEY,"
                        + " up INTEGER REFERENCES parent(id) ON DELETE CASCADE); CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER)");
        member.transactInFormat1("INSERT INTO parent VALUES(1), (2)");
        member.transactInFormat1("INSERT INTO t VALUES(1, 1), (2, 2)");
    }

    @AfterEach
    void close() {
        member.close();
    }

    private Reply execute(Commit commit) {
        log.add(List.of(Request.newBuilder().setCommit(commit).build()));
        return member.catchUp().get(0);
    }

    /** The child row is inserted only after the delete has run. */
    @Test
    void a_cascading_delete_marks_the_child_table_as_changed() {
        Commit removing = member.commitInFormat1("DELETE FROM parent WHERE id = 1");
        member.transactInFormat1("INSERT INTO child VALUES(1, 1)");
        Commit relying = member.commitInFormat1("RELY ON child", "UPDATE t SET v = (SELECT count(*) FROM child)");
        assertThat(execute(removing).hasCommitted()).isTrue();
        assertThat(member.query("SELECT * FROM child")).isEmpty();
        assertThat(execute(relying).getConflict()).isEqualTo("something in child has changed");
    }

    @Test
    void a_change_just_before_a_transaction_starts_is_no_conflict_in_a_relied_on_table() {
        member.transactInFormat1("UPDATE t SET v = 3");
        assertThat(member.transactInFormat1("RELY ON t", "INSERT INTO parent VALUES(3)")
                        .hasCommitted())
                .isTrue();
    }

    @Test
    void a_change_to_a_relied_on_table_still_causes_a_conflict_after_a_restart() throws IOException {
        Commit relying = member.commitInFormat1("RELY ON t", "INSERT INTO parent VALUES(3)");
        member.transactInFormat1("UPDATE t SET v = 3");
        member.close();
        member = new LocalMember(directory, log);
        assertThat(execute(relying).getConflict()).isEqualTo("something in t has changed");
    }

    @Test
    void a_row_that_moved_to_another_key_may_change_again_in_the_same_transaction() {
        Reply answer = member.transactInFormat1(
                "UPDATE t SET id = id + 10",
                "UPDATE t SET v = v + 10",
                "INSERT INTO t VALUES(1, 0)",
                "UPDATE t SET v = 5 WHERE id = 1");
        assertThat(answer.hasCommitted()).isTrue();
        assertThat(member.query("SELECT * FROM t").toString()).isEqualTo("[{id=1, v=5}, {id=11, v=11}, {id=12, v=12}]");
    }

    @Test
    void a_parent_may_be_replaced_while_it_has_children() {
        member.migrateInFormat1(
                "2",
                "CREATE TABLE boss(id INTEGER PRIMARY KEY, name TEXT UNIQUE); CREATE TABLE worker(id INTEGER PRIMARY KEY,"
                        + " boss INTEGER REFERENCES boss(id))");
        member.transactInFormat1("INSERT INTO boss VALUES(1, 'a'), (2, 'b'), (3, 'c')");
        member.transactInFormat1("INSERT INTO worker VALUES(1, 1)");
        assertThat(member.transactInFormat1("REPLACE INTO boss VALUES(1, 'b'), (3, 'a')")
                        .hasCommitted())
                .isTrue();
        assertThat(member.query("SELECT * FROM boss").toString()).isEqualTo("[{id=1, name='b'}, {id=3, name='a'}]");
        assertThat(member.query("SELECT * FROM worker").toString()).isEqualTo("[{id=1, boss=1}]");
    }

    @Test
    void a_concurrent_unique_violation_is_refused_despite_on_conflict_ignore() {
        member.migrateInFormat1(
                "2", "CREATE TABLE paid(id INTEGER PRIMARY KEY, number INTEGER UNIQUE ON CONFLICT IGNORE)");
        Commit first = member.commitInFormat1("INSERT INTO paid VALUES(1, 7)", "UPDATE t SET v = v - 1 WHERE id = 1");
        Commit second = member.commitInFormat1("INSERT INTO paid VALUES(2, 7)", "UPDATE t SET v = v - 1 WHERE id = 2");
        assertThat(execute(first).hasCommitted()).isTrue();
        assertThat(execute(second).getRefused()).isEqualTo("UNIQUE constraint failed: paid.number");
        assertThat(member.query("SELECT v FROM t").toString()).isEqualTo("[{v=0}, {v=2}]");
    }

    @Test
    void a_transaction_that_ran_against_an_older_schema_conflicts() {
        Commit old = member.commitInFormat1("INSERT INTO t VALUES(3, 3)");
        // Commands refer to tables by number, and creating table a changes the number of table t.
        member.migrateInFormat1("2", "CREATE TABLE a(id INTEGER PRIMARY KEY, v INTEGER)");
        assertThat(execute(old).getConflict()).isEqualTo("the schema has changed");
        assertThat(member.query("SELECT id FROM a")).isEmpty();
    }

    @Test
    void a_duplicate_migration_is_applied_once() {
        Request twice = Request.newBuilder()
                .setMigrate(member.migrationInFormat1("2", "CREATE TABLE a(id INTEGER PRIMARY KEY)"))
                .build();
        log.add(List.of(twice, twice));
        List<Reply> answers = member.catchUp();
        assertThat(answers.get(0).hasCommitted()).isTrue();
        assertThat(answers.get(1).getDone().getId()).isEqualTo("2");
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
        assertThat(member.transactInFormat1("INSERT INTO weather(temp) VALUES(21.5)")
                        .hasCommitted())
                .isTrue();
        member.migrateInFormat1("4", "CREATE TABLE run(id INTEGER PRIMARY KEY, ok INTEGER, fail INTEGER)");
        assertThat(member.transactInFormat1("INSERT INTO run VALUES(1, 0, 1)").hasCommitted())
                .isTrue();
        assertThat(member.transactInFormat1("UPDATE run SET ok = 2 WHERE ok OR fail")
                        .hasCommitted())
                .isTrue();
    }

    @Test
    void a_row_that_references_a_later_row_of_the_same_statement_violates_the_foreign_key() {
        member.migrateInFormat1("2", "CREATE TABLE node(id INTEGER PRIMARY KEY, up INTEGER REFERENCES node(id))");
        assertThat(member.transactInFormat1("INSERT INTO node VALUES(1, 2), (2, NULL)")
                        .getRefused())
                .contains("FOREIGN KEY constraint failed");
        assertThat(member.transactInFormat1("INSERT INTO node VALUES(1, NULL), (2, 1)")
                        .hasCommitted())
                .isTrue();
    }

    @Test
    void quoted_names_comments_ctes_and_upserts_work() {
        member.migrateInFormat1("2", "create table `Größe ; x`([order] integer primary key, \"text\" text); -- done;");
        member.transactInFormat1("insert into [größe ; x] values(1, 'it''s; --'), (2, 'x'') ; DROP TABLE t --');");
        assertThat(member.query("select \"text\" from `Größe ; x` order by \"order\" desc")
                        .toString())
                .isEqualTo("[{text='x') ; DROP TABLE t --'}, {text='it''s; --'}]".replace("''", "'"));
        assertThat(member.transactInFormat1(
                                "WITH x AS (SELECT 5 AS v) UPDATE t SET v = (SELECT v FROM x) RETURNING id, v")
                        .hasCommitted())
                .isTrue();
        member.transactInFormat1("INSERT INTO t VALUES(1, 9), (3, 3) ON CONFLICT(id) DO UPDATE SET v = excluded.v");
        assertThat(member.query("SELECT id, v FROM t").toString()).isEqualTo("[{id=1, v=9}, {id=2, v=5}, {id=3, v=3}]");
    }
}
