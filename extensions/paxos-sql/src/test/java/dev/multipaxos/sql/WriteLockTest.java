package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests waiting for the write lock, and losing it. The next holder of the lock may join the previous holder's batch,
 * which is the group of transactions that are replicated together.
 */
class WriteLockTest {
    private static final String ENDLESS = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) ";

    @TempDir
    private Path directory;

    private SqlDatabase start(UnaryOperator<SqlDatabase.Builder> settings) {
        SqlDatabase database = settings.apply(SqlDatabase.builder(directory))
                .member(1, Membership.of("1=local:1"))
                .node(node -> node.storage(new MemoryStorage()).transport(new LocalNetwork(1).transport(1)))
                .start();
        database.migrate("1", "CREATE TABLE t(n UNIQUE)");
        return database;
    }

    private static Session transaction(SqlDatabase database) {
        Session session = database.sessions().open();
        session.setAutoCommit(false);
        session.setLockTimeout(Duration.ofMinutes(10));
        return session;
    }

    private static Result run(Session session, String sql) {
        return session.execute(
                        Statement.newBuilder().setSql(sql).setAnyResult(true).build(), 0)
                .toResult();
    }

    private static List<Long> rows(SqlDatabase database) {
        return database.query(Consistency.LINEARIZABLE, "SELECT n FROM t ORDER BY n").stream()
                .map(row -> row.getLong("n"))
                .toList();
    }

    private static void assertFails(Failure.Kind kind, String message, ThrowingCallable call) {
        assertThatThrownBy(call)
                .hasMessageContaining(message)
                .isInstanceOfSatisfying(
                        SqlFailure.class, e -> assertThat(e.kind()).isEqualTo(kind));
    }

    /** Starts a call, and returns once it waits. */
    private static <T> Future<T> waiting(Callable<T> call) {
        FutureTask<T> task = new FutureTask<>(call);
        Thread thread = new Thread(task);
        thread.start();
        while (thread.getState() != Thread.State.WAITING
                && thread.getState() != Thread.State.TIMED_WAITING
                && !task.isDone()) {
            Thread.onSpinWait();
        }
        return task;
    }

    @Test
    void a_wait_for_the_lock_times_out_without_effect_while_reads_continue() {
        try (SqlDatabase database = start(builder -> builder.lockTimeout(Duration.ofMillis(50)));
                Session holder = transaction(database)) {
            run(holder, "INSERT INTO t VALUES(1)");
            assertThatThrownBy(() -> database.transact(sql -> sql.update("INSERT INTO t VALUES(2)")))
                    .isInstanceOf(SqlException.Conflict.class)
                    .hasMessageContaining("lockTimeout");
            assertThat(rows(database)).isEmpty();
            holder.commit();
            assertThat(rows(database)).containsExactly(1L);
        }
    }

    @Test
    void an_idle_writer_loses_the_lock_and_cannot_commit_half_of_its_work() {
        try (SqlDatabase database = start(builder -> builder.idleLockTimeout(Duration.ofMillis(100)));
                Session idle = transaction(database);
                Session other = database.sessions().open()) {
            run(idle, "INSERT INTO t VALUES(1)");
            run(other, "INSERT INTO t VALUES(2)");
            assertFails(Failure.Kind.IDLE, "idleLockTimeout", () -> run(idle, "INSERT INTO t VALUES(3)"));
            assertFails(Failure.Kind.FAILED, "cannot continue", () -> run(idle, "INSERT INTO t VALUES(4)"));
            assertFails(Failure.Kind.FAILED, "cannot continue", idle::commit);
            assertThat(rows(database)).containsExactly(2L);
        }
    }

    @Test
    void an_idle_writer_keeps_the_lock_while_nobody_waits_for_it() {
        try (SqlDatabase database = start(builder -> builder.idleLockTimeout(Duration.ofMillis(1)));
                Session idle = transaction(database)) {
            run(idle, "INSERT INTO t VALUES(1)");
            for (long startNanos = System.nanoTime(); System.nanoTime() - startNanos < 100_000_000; ) {
                assertThat(rows(database)).isEmpty();
            }
            idle.commit();
            assertThat(rows(database)).containsExactly(1L);
        }
    }

    @Test
    void an_idle_reader_continues_only_if_its_results_are_still_valid() {
        try (SqlDatabase database = start(builder -> builder.idleLockTimeout(Duration.ofMillis(100)));
                Session idle = transaction(database);
                Session other = database.sessions().open()) {
            run(idle, "SELECT count(*) FROM t WHERE n > 10");
            run(other, "INSERT INTO t VALUES(1)");
            run(idle, "SELECT 1");
            run(other, "INSERT INTO t VALUES(11)");
            assertFails(Failure.Kind.CONFLICT, "has changed", () -> run(idle, "INSERT INTO t VALUES(2)"));
            assertThat(rows(database)).containsExactly(1L, 11L);
        }
    }

    @Test
    void an_idle_reader_continues_on_a_snapshot_after_the_idle_timeout() {
        try (SqlDatabase database = start(builder -> builder.idleLockTimeout(Duration.ofMillis(100)));
                Session idle = transaction(database);
                Session other = database.sessions().open()) {
            idle.setMayUseSnapshot(true);
            idle.setWaitingThread(new Thread("another"));
            run(idle, "INSERT INTO t VALUES(1)");
            idle.commit();
            run(idle, "SELECT n FROM t");
            run(other, "INSERT INTO t VALUES(2)");
            assertThat(run(idle, "SELECT n FROM t").getRowsCount()).isOne();
            idle.commit();
        }
    }

    /** The second transaction is still open when the first one commits, and must not lose its changes. */
    @Test
    void a_commit_does_not_wait_for_the_next_lock_holder() throws Exception {
        try (SqlDatabase database = start(builder -> builder.idleLockTimeout(Duration.ofMinutes(10)));
                Session first = transaction(database);
                Session second = transaction(database)) {
            run(first, "INSERT INTO t VALUES(1)");
            Future<Result> next = waiting(() -> run(second, "INSERT INTO t SELECT max(n) + 1 FROM t"));
            first.commit();
            assertThat(next.get().getChanged()).isEqualTo(1);
            assertThat(rows(database)).containsExactly(1L);
            second.commit();
            assertThat(rows(database)).containsExactly(1L, 2L);
        }
    }

    @Test
    void the_next_lock_holder_commits_the_same_random_value_that_it_has_seen() throws Exception {
        try (SqlDatabase database = start(UnaryOperator.identity());
                Session first = transaction(database);
                Session second = transaction(database)) {
            database.migrate("2", "CREATE TABLE token(value DEFAULT(random()))");
            run(first, "INSERT INTO t VALUES(1)");
            Future<Result> next = waiting(() -> run(second, "INSERT INTO token DEFAULT VALUES RETURNING value"));
            first.commit();
            long seen = next.get().getRows(0).getCells(0).getInteger();
            second.commit();
            assertThat(database.query(Consistency.LOCAL, "SELECT value FROM token")
                            .get(0)
                            .getLong("value"))
                    .isEqualTo(seen);
        }
    }

    @Test
    void a_transaction_that_rolls_back_in_sqlite_does_not_undo_others_in_its_batch() throws Exception {
        try (SqlDatabase database = start(UnaryOperator.identity());
                Session first = transaction(database);
                Session second = database.sessions().open();
                Session third = database.sessions().open()) {
            run(first, "INSERT INTO t VALUES(1)");
            Future<Result> failing = waiting(() -> run(second, "INSERT OR ROLLBACK INTO t VALUES(2), (1)"));
            Future<Result> last = waiting(() -> run(third, "INSERT INTO t VALUES(3)"));
            first.commit();
            assertThatThrownBy(failing::get).hasMessageContaining("UNIQUE constraint failed");
            assertThat(last.get().getChanged()).isEqualTo(1);
            assertThat(rows(database)).containsExactly(1L, 3L);
        }
    }

    @Test
    void an_endless_statement_does_not_delay_the_previous_commit_and_can_be_cancelled() throws Exception {
        try (SqlDatabase database = start(builder -> builder.statementTimeout(Duration.ofHours(1)));
                Session first = transaction(database);
                Session second = database.sessions().open()) {
            run(first, "INSERT INTO t VALUES(1)");
            Future<Result> endless = waiting(() -> run(second, ENDLESS + "INSERT INTO t SELECT count(*) FROM n"));
            first.commit();
            second.cancel();
            assertThatThrownBy(endless::get).hasMessageContaining("was cancelled");
            assertThat(rows(database)).containsExactly(1L);
        }
    }

    @Test
    void a_wait_for_the_lock_times_out_while_a_long_statement_runs() throws Exception {
        try (SqlDatabase database = start(builder -> builder.statementTimeout(Duration.ofHours(1)));
                Session holder = transaction(database);
                Session other = database.sessions().open()) {
            run(holder, "INSERT INTO t VALUES(1)");
            FutureTask<Result> endless = new FutureTask<>(() -> run(holder, ENDLESS + "SELECT count(*) FROM n"));
            new Thread(endless).start();
            other.setLockTimeout(Duration.ofMillis(50));
            for (int i = 0; i < 3; i++) {
                assertFails(Failure.Kind.LOCK_TIMEOUT, "50 ms", () -> run(other, "INSERT INTO t VALUES(2)"));
            }
            while (!endless.isDone()) {
                holder.cancel();
            }
            assertThatThrownBy(endless::get).hasMessageContaining("was cancelled");
        }
    }

    @Test
    void a_statement_timeout_ends_the_transaction_only_if_the_statement_writes() {
        try (SqlDatabase database = start(builder -> builder.statementTimeout(Duration.ofMillis(50)));
                Session session = transaction(database)) {
            run(session, "INSERT INTO t VALUES(1)");
            assertFails(
                    Failure.Kind.TIMEOUT, "statementTimeout", () -> run(session, ENDLESS + "SELECT count(*) FROM n"));
            session.commit();
            run(session, "INSERT INTO t VALUES(2)");
            assertFails(
                    Failure.Kind.TIMEOUT,
                    "50 ms",
                    () -> run(session, ENDLESS + "INSERT INTO t SELECT count(*) FROM n"));
            assertFails(Failure.Kind.FAILED, "cannot continue", session::commit);
            assertThat(rows(database)).containsExactly(1L);
        }
    }

    @Test
    void settings_and_the_last_rowid_do_not_leak_from_one_caller_to_the_next() {
        try (SqlDatabase database = start(UnaryOperator.identity());
                Session first = transaction(database);
                Session second = transaction(database)) {
            run(first, "PRAGMA recursive_triggers = ON");
            run(first, "PRAGMA defer_foreign_keys = ON");
            run(first, "INSERT INTO t VALUES(1), (2)");
            first.commit();
            String state = "SELECT last_insert_rowid() || changes() || recursive_triggers || defer_foreign_keys"
                    + " FROM pragma_recursive_triggers, pragma_defer_foreign_keys";
            assertThat(run(second, state).getRows(0).getCells(0).getText()).isEqualTo("0000");
            second.commit();
            assertThat(run(first, state).getRows(0).getCells(0).getText()).isEqualTo("2210");
        }
    }

    /** The transaction stays open, so the caller can fix the violation and commit again. */
    @Test
    void a_transaction_whose_commit_violated_a_deferred_foreign_key_continues_after_the_idle_timeout() {
        try (SqlDatabase database = start(builder -> builder.idleLockTimeout(Duration.ofMillis(100)));
                Session session = transaction(database);
                Session other = database.sessions().open()) {
            database.migrate("2", "CREATE TABLE child(n REFERENCES t(n) DEFERRABLE INITIALLY DEFERRED)");
            run(session, "INSERT INTO child VALUES(1)");
            assertFails(Failure.Kind.CONSTRAINT, "FOREIGN KEY", session::commit);
            run(other, "INSERT INTO t VALUES(7)");
            run(session, "INSERT INTO t VALUES(1)");
            session.commit();
            assertThat(run(other, "SELECT * FROM child").getRowsCount()).isEqualTo(1);

            run(session, "INSERT INTO child VALUES(2)");
            assertFails(Failure.Kind.CONSTRAINT, "FOREIGN KEY", () -> session.setAutoCommit(true));
            assertThat(session.isInTransaction()).isFalse();
        }
    }

    @Test
    void the_foreign_keys_pragma_has_no_effect_anywhere_in_a_transaction() {
        try (SqlDatabase database = start(UnaryOperator.identity());
                Session session = transaction(database)) {
            run(session, "PRAGMA foreign_keys = OFF");
            run(session, "DELETE FROM t");
            run(session, "PRAGMA foreign_keys = ON");
            session.setAutoCommit(true);
            assertThat(run(session, "PRAGMA foreign_keys")
                            .getRows(0)
                            .getCells(0)
                            .getInteger())
                    .isEqualTo(1);
        }
    }

    @Test
    void an_interrupt_ends_the_wait_for_the_lock_without_effect() throws Exception {
        try (SqlDatabase database = start(UnaryOperator.identity());
                Session holder = transaction(database);
                Session other = database.sessions().open()) {
            run(holder, "INSERT INTO t VALUES(1)");
            CompletableFuture<Thread> caller = new CompletableFuture<>();
            Future<Boolean> interrupted = waiting(() -> {
                caller.complete(Thread.currentThread());
                assertFails(Failure.Kind.CANCELLED, "cancelled", () -> run(other, "INSERT INTO t VALUES(2)"));
                return Thread.interrupted();
            });
            caller.get().interrupt();
            assertThat(interrupted.get()).isTrue();
            holder.commit();
            assertThat(rows(database)).containsExactly(1L);
        }
    }

    @Test
    void auto_commit_statements_that_share_a_request_fail_as_if_each_had_its_own_commit() {
        try (SqlDatabase database = start(UnaryOperator.identity());
                Session session = database.sessions().open()) {
            database.migrate(
                    "2", "CREATE TABLE child(n REFERENCES t(n) ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED)");
            database.transact(sql -> sql.update("INSERT INTO t VALUES(0)") + sql.update("INSERT INTO child VALUES(0)"));
            int next = 1;
            for (String failing :
                    List.of("INSERT OR ROLLBACK INTO t VALUES(0)", "INSERT INTO child VALUES(99)", "DROP TABLE t")) {
                List<Statement> statements = Stream.of(
                                "INSERT INTO t VALUES(" + next++ + ")", failing, "INSERT INTO t VALUES(99)")
                        .map(sql -> Statement.newBuilder().setSql(sql).build())
                        .toList();
                assertThatThrownBy(() -> session.executeAll(statements))
                        .isInstanceOfSatisfying(
                                SqlFailure.class, e -> assertThat(e.completed()).hasSize(1));
            }
            assertThat(rows(database)).containsExactly(0L, 1L, 2L, 3L);
        }
    }

    @Test
    void a_nested_transaction_is_refused_instead_of_waiting_for_itself() {
        try (SqlDatabase database = start(UnaryOperator.identity())) {
            assertThatThrownBy(() -> database.transact(outer -> database.transact(inner -> 0)))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("must not start another transaction");
        }
    }
}
