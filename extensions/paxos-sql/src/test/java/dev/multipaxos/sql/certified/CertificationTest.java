package dev.multipaxos.sql.certified;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.LocalMember;
import dev.multipaxos.sql.SqlException;
import dev.multipaxos.sql.certified.CertifiedDatabase.Rehearsed;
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
 * Tests conflicts in command format 1 (the older protocol). In that format, a transaction first runs speculatively on
 * one member, and its changes are then applied from the log. Between these two steps, the tests let another transaction
 * change the same rows. A transaction that calls {@code relyOn} for a table also conflicts with any other change to
 * that table.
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
        member.transactInFormat1(sql -> sql.update("INSERT INTO parent VALUES(1), (2)"));
        member.transactInFormat1(sql -> sql.update("INSERT INTO t VALUES(1, 1), (2, 2)"));
    }

    @AfterEach
    void close() {
        member.close();
    }

    private Reply execute(Rehearsed<?> rehearsed) {
        log.add(List.of(Request.newBuilder().setCommit(rehearsed.commit()).build()));
        return member.catchUp().get(0);
    }

    /** The child row is inserted only after the speculative run of the delete. */
    @Test
    void a_cascading_delete_marks_the_child_table_as_changed() {
        Rehearsed<Long> removing = member.rehearse(sql -> sql.update("DELETE FROM parent WHERE id = 1"));
        member.transactInFormat1(sql -> sql.update("INSERT INTO child VALUES(1, 1)"));
        Rehearsed<Long> relying = member.rehearse(sql -> {
            sql.relyOn("child");
            return sql.update("UPDATE t SET v = (SELECT count(*) FROM child)");
        });
        assertThat(execute(removing).hasCommitted()).isTrue();
        assertThat(member.query("SELECT * FROM child")).isEmpty();
        assertThat(execute(relying).getConflict()).isEqualTo("something in child has changed");
    }

    @Test
    void a_change_just_before_a_transaction_starts_does_not_conflict_with_rely_on() {
        member.transactInFormat1(sql -> sql.update("UPDATE t SET v = 3"));
        assertThat(member.transactInFormat1(sql -> {
                            sql.relyOn("t");
                            return sql.update("INSERT INTO parent VALUES(3)");
                        })
                        .hasCommitted())
                .isTrue();
    }

    @Test
    void a_change_to_a_relied_on_table_still_causes_a_conflict_after_a_restart() throws IOException {
        Rehearsed<Long> relying = member.rehearse(sql -> {
            sql.relyOn("t");
            return sql.update("INSERT INTO parent VALUES(3)");
        });
        member.transactInFormat1(sql -> sql.update("UPDATE t SET v = 3"));
        member.close();
        member = new LocalMember(directory, log);
        assertThat(execute(relying).getConflict()).isEqualTo("something in t has changed");
    }

    @Test
    void a_row_that_moved_to_another_key_may_change_again_in_the_same_transaction() {
        Reply answer = member.transactInFormat1(sql -> sql.update("UPDATE t SET id = id + 10")
                + sql.update("UPDATE t SET v = v + 10")
                + sql.update("INSERT INTO t VALUES(1, 0)")
                + sql.update("UPDATE t SET v = 5 WHERE id = 1"));
        assertThat(answer.hasCommitted()).isTrue();
        assertThat(member.query("SELECT * FROM t").toString()).isEqualTo("[{id=1, v=5}, {id=11, v=11}, {id=12, v=12}]");
    }

    @Test
    void a_parent_may_be_replaced_while_it_has_children() {
        member.migrateInFormat1(
                "2",
                "CREATE TABLE boss(id INTEGER PRIMARY KEY, name TEXT UNIQUE); CREATE TABLE worker(id INTEGER PRIMARY KEY,"
                        + " boss INTEGER REFERENCES boss(id))");
        member.transactInFormat1(sql -> sql.update("INSERT INTO boss VALUES(1, 'a'), (2, 'b'), (3, 'c')"));
        member.transactInFormat1(sql -> sql.update("INSERT INTO worker VALUES(1, 1)"));
        assertThat(member.transactInFormat1(sql -> sql.update("REPLACE INTO boss VALUES(1, 'b'), (3, 'a')"))
                        .hasCommitted())
                .isTrue();
        assertThat(member.query("SELECT * FROM boss").toString()).isEqualTo("[{id=1, name='b'}, {id=3, name='a'}]");
        assertThat(member.query("SELECT * FROM worker").toString()).isEqualTo("[{id=1, boss=1}]");
    }

    @Test
    void a_failed_statement_rolls_back_the_rows_that_it_has_already_changed() {
        member.migrateInFormat1("2", "CREATE TABLE c(id INTEGER PRIMARY KEY, v INTEGER CHECK(v < 9))");
        member.transactInFormat1(sql -> sql.update("INSERT INTO c VALUES(1, 1), (2, 5)"));
        member.transactInFormat1(sql -> {
            assertThatThrownBy(() -> sql.update("UPDATE c SET v = v * 2")).isInstanceOf(SqlException.Constraint.class);
            return sql.update("UPDATE t SET v = 7 WHERE id = 1");
        });
        assertThat(member.query("SELECT v FROM c").toString()).isEqualTo("[{v=1}, {v=5}]");
        assertThat(member.query("SELECT v FROM t").toString()).isEqualTo("[{v=7}, {v=2}]");
    }

    @Test
    void a_concurrent_unique_violation_is_refused_despite_on_conflict_ignore() {
        member.migrateInFormat1(
                "2", "CREATE TABLE paid(id INTEGER PRIMARY KEY, number INTEGER UNIQUE ON CONFLICT IGNORE)");
        Rehearsed<Long> first = member.rehearse(
                sql -> sql.update("INSERT INTO paid VALUES(1, 7)") + sql.update("UPDATE t SET v = v - 1 WHERE id = 1"));
        Rehearsed<Long> second = member.rehearse(
                sql -> sql.update("INSERT INTO paid VALUES(2, 7)") + sql.update("UPDATE t SET v = v - 1 WHERE id = 2"));
        assertThat(execute(first).hasCommitted()).isTrue();
        assertThat(execute(second).getRefused()).isEqualTo("UNIQUE constraint failed: paid.number");
        assertThat(member.query("SELECT v FROM t").toString()).isEqualTo("[{v=0}, {v=2}]");
    }

    @Test
    void a_transaction_that_ran_against_an_older_schema_conflicts() {
        Rehearsed<Long> old = member.rehearse(sql -> sql.update("INSERT INTO t VALUES(3, 3)"));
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
}
