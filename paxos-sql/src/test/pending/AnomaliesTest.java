package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.SqlStateMachine.Rehearsed;
import dev.multipaxos.sql.proto.SqlProto.Answer;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which of the standard isolation anomalies concurrent transactions can encounter. */
class AnomaliesTest {
    private final List<List<Request>> log = new ArrayList<>();
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        member = new LocalMember(directory, log);
        member.migrate(
                "1",
                "CREATE TABLE test(id INTEGER PRIMARY KEY, value INTEGER); CREATE TABLE doctor(id INTEGER PRIMARY KEY, on_call INTEGER);"
                        + " CREATE TABLE parent(id INTEGER PRIMARY KEY); CREATE TABLE child(id INTEGER PRIMARY KEY,"
                        + " up INTEGER REFERENCES parent(id) ON DELETE CASCADE, mark TEXT UNIQUE)");
        member.transact(sql -> sql.update("INSERT INTO test VALUES(1, 10), (2, 20)"));
        member.transact(sql -> sql.update("INSERT INTO doctor VALUES(1, 1), (2, 1)"));
        member.transact(sql -> sql.update("INSERT INTO parent VALUES(1), (2)"));
    }

    @AfterEach
    void close() {
        member.close();
    }

    /** Runs two transactions against the same state, then applies them in order in one slot. */
    private List<Answer> together(SqlTransaction<?, ?> one, SqlTransaction<?, ?> other) {
        Rehearsed<?> first = member.rehearse(one);
        Rehearsed<?> second = member.rehearse(other);
        assertThat(first.thrown()).isNull();
        assertThat(second.thrown()).isNull();
        log.add(List.of(
                Request.newBuilder().setCommit(first.commit()).build(),
                Request.newBuilder().setCommit(second.commit()).build()));
        return member.catchUp();
    }

    private String rows(String sql) {
        return member.query(sql).toString();
    }

    @Test
    void concurrent_writes_to_the_same_rows_do_not_interleave_g0() {
        List<Answer> answers = together(
                sql -> sql.update("UPDATE test SET value = 11 WHERE id = 1")
                        + sql.update("UPDATE test SET value = 21 WHERE id = 2"),
                sql -> sql.update("UPDATE test SET value = 12 WHERE id = 1")
                        + sql.update("UPDATE test SET value = 22 WHERE id = 2"));
        assertThat(answers.get(0).hasCommitted()).isTrue();
        assertThat(answers.get(1).getConflict()).isEqualTo("the row 1 of test has changed");
        assertThat(rows("SELECT value FROM test")).isEqualTo("[{value=11}, {value=21}]");
    }

    @Test
    void uncommitted_values_are_never_read_g1() {
        Rehearsed<Long> unfinished = member.rehearse(sql -> sql.update("UPDATE test SET value = 101 WHERE id = 1"));
        assertThat(unfinished.commit()).isNotNull();
        assertThat(rows("SELECT value FROM test")).isEqualTo("[{value=10}, {value=20}]");
    }

    @Test
    void an_update_is_never_lost_p4() {
        List<Answer> answers = together(
                sql -> sql.update(
                        "UPDATE test SET value = ? WHERE id = 1",
                        sql.queryLong("SELECT value FROM test WHERE id = 1") + 1),
                sql -> sql.update(
                        "UPDATE test SET value = ? WHERE id = 1",
                        sql.queryLong("SELECT value FROM test WHERE id = 1") + 1));
        assertThat(answers.get(1).hasConflict()).isTrue();
    }

    @Test
    void a_row_that_is_changed_and_changed_back_causes_no_conflict() {
        Rehearsed<Long> slow = member.rehearse(sql -> sql.update("UPDATE test SET value = value + 1 WHERE id = 1"));
        member.transact(sql -> sql.update("UPDATE test SET value = 99 WHERE id = 1"));
        member.transact(sql -> sql.update("UPDATE test SET value = 10 WHERE id = 1"));
        log.add(List.of(Request.newBuilder().setCommit(slow.commit()).build()));
        assertThat(member.catchUp().get(0).hasCommitted()).isTrue();
    }

    private static long goOffCall(Sql sql, int doctor, boolean relies) {
        if (relies) {
            sql.relyOn(" Doctor ");
        }
        assertThat(sql.queryLong("SELECT sum(on_call) FROM doctor")).isEqualTo(2);
        return sql.update("UPDATE doctor SET on_call = 0 WHERE id = ?", doctor);
    }

    @Test
    void write_skew_g2_item_happens_unless_a_transaction_relies_on_the_table() {
        assertThat(together(sql -> goOffCall(sql, 1, true), sql -> goOffCall(sql, 2, true))
                        .get(1)
                        .getConflict())
                .isEqualTo("something in doctor has changed");
        assertThat(rows("SELECT sum(on_call) AS n FROM doctor")).isEqualTo("[{n=1}]");
        member.transact(sql -> sql.update("UPDATE doctor SET on_call = 1"));
        together(sql -> goOffCall(sql, 1, false), sql -> goOffCall(sql, 2, false));
        assertThat(rows("SELECT sum(on_call) AS n FROM doctor")).isEqualTo("[{n=0}]");
    }

    @Test
    void write_skew_by_a_new_row_g2_happens_unless_a_transaction_relies_on_the_table() {
        SqlTransaction<Long, RuntimeException> third = sql -> {
            sql.relyOn("test");
            long next = sql.queryLong("SELECT count(*) FROM test WHERE value % 3 = 0") * 3;
            return sql.update("INSERT INTO test VALUES(?, ?)", 3 + next, 30);
        };
        SqlTransaction<Long, RuntimeException> other = sql -> {
            sql.relyOn("test");
            return sql.update(
                    "INSERT INTO test VALUES(9, ?)",
                    30 + sql.queryLong("SELECT count(*) FROM test WHERE value % 3 = 0"));
        };
        assertThat(together(third, other).get(1).hasConflict()).isTrue();
        assertThat(together(
                                sql -> sql.update(
                                        "INSERT INTO test SELECT 10, 30 WHERE NOT EXISTS (SELECT 1 FROM test WHERE value = 60)"),
                                sql -> sql.update(
                                        "INSERT INTO test SELECT 11, 60 WHERE NOT EXISTS (SELECT 1 FROM test WHERE id = 10)"))
                        .get(1)
                        .hasCommitted())
                .isTrue();
    }

    @Test
    void a_cascading_delete_conflicts_with_a_transaction_that_relies_on_the_child_table() {
        member.transact(sql -> sql.update("INSERT INTO child VALUES(1, 1, 'a')"));
        List<Answer> answers = together(sql -> sql.update("DELETE FROM parent WHERE id = 1"), sql -> {
            sql.relyOn("child");
            return sql.update("UPDATE test SET value = 0 WHERE id = 1");
        });
        assertThat(answers.get(1).getConflict()).isEqualTo("something in child has changed");
    }

    @Test
    void the_second_concurrent_insert_of_a_unique_value_fails_and_the_error_contains_the_constraint_name() {
        List<Answer> answers = together(
                sql -> sql.update("INSERT INTO child VALUES(1, 1, 'a')"),
                sql -> sql.update("INSERT INTO child VALUES(2, 1, 'a')"));
        assertThat(answers.get(1).getRefused()).isEqualTo("UNIQUE constraint failed: child.mark");
    }

    @Test
    void inserting_a_child_of_a_concurrently_deleted_parent_violates_the_foreign_key() {
        List<Answer> answers = together(
                sql -> sql.update("DELETE FROM parent WHERE id = 1"),
                sql -> sql.update("INSERT INTO child VALUES(1, 1, 'a')"));
        assertThat(answers.get(1).getRefused()).isEqualTo("FOREIGN KEY constraint failed");
    }
}
