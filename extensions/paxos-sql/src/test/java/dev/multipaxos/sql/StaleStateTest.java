package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.leader.Timeouts;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.store.CrashPoints;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests errors that depend on an outdated state of the database. Such an error is treated like any other outdated
 * result: a deposed leader must not report it, and a transaction that has seen it must not commit.
 */
class StaleStateTest {
    private final List<List<Request>> log = new ArrayList<>();
    private LocalMember deposed;
    private LocalMember successor;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        deposed = LocalMember.upgraded(directory.resolve("deposed"), log);
        deposed.migrate("1", "CREATE TABLE t(n UNIQUE); INSERT INTO t VALUES(1)");
        successor = LocalMember.upgraded(directory.resolve("successor"), log);
    }

    @AfterEach
    void stop() {
        deposed.close();
        successor.close();
    }

    private static Statement statement(String sql) {
        return Statement.newBuilder().setSql(sql).setAnyResult(true).build();
    }

    private static Result run(Session session, String sql) {
        return session.execute(statement(sql), 0).toResult();
    }

    /** The new leader has deleted the row that the INSERT would collide with. */
    @ParameterizedTest
    @ValueSource(strings = {"ABORT", "ROLLBACK"})
    void a_deposed_leader_reports_no_constraint_violation_from_a_stale_row(String resolution) {
        successor.transact(sql -> sql.update("DELETE FROM t"));
        deposed.makeReadsCatchUp();
        try (Session session = deposed.sessions().open()) {
            session.setAutoCommit(false);
            assertThat(run(session, "INSERT OR " + resolution + " INTO t VALUES(1)")
                            .getChanged())
                    .isEqualTo(1);
            session.commit();
        }
        assertThat(deposed.query("SELECT * FROM t")).hasSize(1);
    }

    @Test
    void a_deposed_leader_notices_a_later_batch_whose_commit_it_has_delayed(@TempDir Path directory)
            throws IOException {
        AtomicReference<Runnable> onBatch = new AtomicReference<>(() -> {});
        try (LocalMember member = new LocalMember(directory, log, moment -> {
            if (moment.equals("a batch is applied")) {
                Objects.requireNonNull(onBatch.get()).run();
            }
        })) {
            member.catchUp();
            member.update("INSERT INTO t VALUES(2)");
            successor.catchUp();
            successor.update("DELETE FROM t");
            member.machine().setCommitDelay(TimeUnit.DAYS.toNanos(1));
            member.makeReadsCatchUp();
            onBatch.set(() -> member.setFollows(true));

            Write insert = Write.newBuilder()
                    .setCaller(1)
                    .setTransaction(1)
                    .addStatements(statement("INSERT INTO t VALUES(1)"))
                    .build();
            assertThat(member.endpoint().open(1).write(insert).getStatus()).isEqualTo(Response.Status.LOST);
        }
    }

    /** The function runs again on a deposed leader, and only there. */
    @ParameterizedTest
    @CsvSource({"true, 2", "false, 1"})
    void the_exception_of_a_function_that_lost_the_lock_while_idle_rests_on_current_rows(
            boolean isDeposed, int runs, @TempDir Path directory) throws IOException {
        Timeouts impatient =
                new Timeouts(Timeouts.DEFAULTS.lock(), Duration.ofMillis(1), Timeouts.DEFAULTS.statement());
        try (LocalMember member = new LocalMember(directory, log, CrashPoints.NONE, impatient)) {
            member.catchUp();
            member.update("CREATE TABLE u(n)");
            successor.catchUp();
            (isDeposed ? successor : member).update("UPDATE t SET n = 2");
            member.makeReadsCatchUp();

            List<Long> seen = new ArrayList<>();
            assertThatThrownBy(() -> member.transact(sql -> {
                        long n = sql.queryLong("UPDATE t SET n = n RETURNING n");
                        seen.add(n);
                        try (Session other = member.sessions().open()) {
                            other.setAutoCommit(false);
                            run(other, "INSERT INTO u VALUES(1)"); // Waits until the function has lost the lock.
                        }
                        throw new IOException("read " + n);
                    }))
                    .hasMessage("read 2");
            assertThat(seen).hasSize(runs);
        }
    }

    @Test
    void a_deferred_transaction_conflicts_if_a_query_that_failed_would_now_succeed() {
        try (Session session = successor.sessions().open()) {
            session.setAutoCommit(false);
            session.setDeferred(true);
            assertThatThrownBy(() -> run(session, "SELECT * FROM later")).hasMessageContaining("no such table");
            successor.migrate("2", "CREATE TABLE later(n)");
            assertThatThrownBy(() -> run(session, "INSERT INTO t VALUES(2)")).hasMessageContaining("has changed");
        }
    }

    @Test
    void the_last_rowid_includes_the_inserts_before_a_failed_statement() {
        try (Session session = successor.sessions().open()) {
            List<Statement> inserts =
                    List.of(statement("INSERT INTO t VALUES(2)"), statement("INSERT INTO t VALUES(1)"));
            assertThatThrownBy(() -> session.executeAll(inserts)).hasMessageContaining("UNIQUE");
            assertThat(run(session, "SELECT last_insert_rowid()")
                            .getRows(0)
                            .getCells(0)
                            .getInteger())
                    .isEqualTo(2);
        }
    }
}
