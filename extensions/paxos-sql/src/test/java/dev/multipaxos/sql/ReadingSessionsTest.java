package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.query;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Await;
import dev.multipaxos.sql.jdbc.SessionDataSource;
import dev.multipaxos.sql.leader.Timeouts;
import dev.multipaxos.sql.store.CrashPoints;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests connections without auto-commit that stay open after a query, as MyBatis sessions do. The leader's timeouts are
 * hours, so a call that waits for one of them does not return.
 */
@Timeout(120)
class ReadingSessionsTest {
    private static final Duration NEVER = Duration.ofHours(1);
    private static final String IMPATIENT = "lockTimeout=50ms";
    private static final String READ = "SELECT n FROM item WHERE id = 1";
    private static final String ENDLESS =
            "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT max(i) FROM n";

    private final List<Connection> connections = new ArrayList<>();
    private LocalMember member;

    @TempDir
    private Path directory;

    @BeforeEach
    void start() throws IOException {
        member = new LocalMember(directory, new ArrayList<>(), CrashPoints.NONE, new Timeouts(NEVER, NEVER, NEVER));
        member.upgrade();
        member.migrate("1", "CREATE TABLE item(id INTEGER PRIMARY KEY, n); INSERT INTO item VALUES(1, 10), (2, 20)");
    }

    @AfterEach
    void stop() throws SQLException {
        for (Connection connection : connections) {
            connection.close();
        }
        member.close();
    }

    private Connection session(String settings) throws SQLException {
        Connection connection = new SessionDataSource(member.sessions(), settings).getConnection();
        connections.add(connection);
        connection.setAutoCommit(false);
        return connection;
    }

    private static <T> Future<T> onAnotherThread(Callable<T> call) {
        FutureTask<T> task = new FutureTask<>(call);
        new Thread(task).start();
        return task;
    }

    /** Starts a call on another thread, and returns when that thread waits for the leader. */
    private static <T> Future<T> waiting(Callable<T> call) {
        FutureTask<T> task = new FutureTask<>(call);
        Thread thread = new Thread(task);
        thread.start();
        Await.until("the call waits", () -> task.isDone() || thread.getState() == Thread.State.TIMED_WAITING);
        return task;
    }

    @Test
    void sessions_of_one_thread_that_only_read_do_not_wait_for_each_other() throws Exception {
        for (int i = 0; i < 3; i++) {
            assertThat(query(session(""), READ)).isEqualTo("10");
        }
        for (Connection connection : connections) {
            assertThat(query(connection, "SELECT sum(n) FROM item")).isEqualTo("30");
            connection.commit();
        }
    }

    @Test
    void a_reader_that_gives_way_to_a_writer_keeps_its_view_and_commits() throws Exception {
        Connection reader = session("");
        assertThat(query(reader, READ)).isEqualTo("10");
        member.update("UPDATE item SET n = n + 1");
        assertState("42S22", () -> query(reader, "SELECT missing FROM item"));
        assertThat(query(reader, "SELECT n FROM item")).isEqualTo("10 20");
        assertThat(query(
                        reader,
                        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 30000) SELECT i FROM n"))
                .as("a result of several pages")
                .startsWith("1 2 3 ")
                .endsWith(" 29999 30000");
        reader.commit();
        assertThat(query(reader, READ)).isEqualTo("11");
    }

    @Test
    void a_reader_that_gave_way_can_write_only_if_its_results_have_not_changed() throws SQLException {
        Connection valid = session("");
        Connection stale = session("");
        query(valid, READ);
        query(stale, "SELECT sum(n) FROM item");
        member.update("UPDATE item SET n = 21 WHERE id = 2");
        assertState("40001", () -> update(stale, "UPDATE item SET n = 30 WHERE id = 1"));
        update(valid, "UPDATE item SET n = 11 WHERE id = 1");
        valid.commit();
        assertThat(query(valid, "SELECT n FROM item")).isEqualTo("11 21");
    }

    @Test
    void a_query_whose_wait_for_a_writer_would_fail_reads_a_snapshot() throws Exception {
        Connection writer = session("");
        Statement statement = writer.createStatement();
        onAnotherThread(() -> update(writer, "UPDATE item SET n = 0")).get();
        assertThat(query(session(IMPATIENT), READ)).isEqualTo("10");
        Future<SQLException> endless = onAnotherThread(() -> assertState("57014", () -> statement.execute(ENDLESS)));
        for (int i = 0; i < 3; i++) {
            assertThat(query(session(IMPATIENT), READ)).isEqualTo("10");
        }
        cancelUntilDone(statement, endless);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"query timeout", "network timeout"})
    void the_other_timeouts_of_a_call_also_make_readers_give_way(String limit) throws Exception {
        Connection holder = session("");
        onAnotherThread(() -> query(holder, READ)).get();
        for (String sql : List.of(READ, "DELETE FROM item")) {
            Connection waiter = session("");
            Statement statement = waiter.createStatement();
            statement.setQueryTimeout(limit.equals("query timeout") ? 1 : 0);
            waiter.setNetworkTimeout(Runnable::run, limit.equals("network timeout") ? 4_000 : 0);
            statement.execute(sql);
            waiter.commit();
        }
        assertThat(query(holder, READ)).isEqualTo("10");
    }

    @Test
    @Tag("slow")
    void writers_do_not_time_out_behind_transactions_that_have_only_read() throws Exception {
        Connection holder = session("");
        onAnotherThread(() -> query(holder, READ)).get();
        List<Future<String>> readers = new ArrayList<>();
        List<Future<Integer>> writers = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            Connection reader = session("");
            readers.add(waiting(() -> query(reader, READ)));
        }
        for (int i = 0; i < 4; i++) {
            Connection writer = session("lockTimeout=2s");
            writers.add(waiting(() -> increment(writer, "n")));
        }
        for (Future<Integer> writer : writers) {
            assertThat(writer.get()).isOne();
        }
        assertThat(query(holder, READ)).isEqualTo("10");
        for (int i = 0; i < readers.size(); i++) {
            assertThat(readers.get(i).get()).isEqualTo("14");
            connections.get(i + 1).commit();
        }
    }

    @Test
    @Tag("slow")
    void a_running_query_moves_to_the_snapshot_if_a_writer_would_otherwise_fail() throws Exception {
        Connection reader = session("");
        onAnotherThread(() -> query(reader, READ)).get();
        Statement statement = reader.createStatement();
        Future<SQLException> endless = onAnotherThread(() -> assertState("57014", () -> statement.execute(ENDLESS)));
        assertThat(increment(session("lockTimeout=2s"), "n")).isOne();
        cancelUntilDone(statement, endless);
        assertThat(query(reader, READ)).isEqualTo("10");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT 1",
                "/* ping */ VALUES(1)",
                "SELECT 1 IN (1, 2), 1 IS NOT DISTINCT FROM 2, sqlite_version()",
                "PRAGMA journal_mode = WAL",
                "PRAGMA synchronous"
            })
    void a_statement_that_reads_no_table_takes_no_lock_and_fixes_no_snapshot(String check) throws Exception {
        for (String settings : List.of("", "transactionMode=immediate", "transactionMode=deferred", "")) {
            Connection idle = session(settings);
            idle.setReadOnly(connections.size() == 4);
            onAnotherThread(() -> query(idle, check)).get();
        }
        member.update("UPDATE item SET n = 11");
        for (Connection borrowed : connections) {
            assertThat(query(borrowed, READ)).isEqualTo("11");
            borrowed.commit();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT (SELECT n FROM item)",
                "SELECT (1, 10) IN item",
                "SELECT ?1FROM item",
                "SELECT :distinct FROM item",
                "PRAGMA user_version",
                "PRAGMA table_info(item)"
            })
    void a_statement_that_reads_the_database_takes_the_lock(String sql) throws Exception {
        query(session("transactionMode=immediate"), sql);
        assertState("40001", () -> update(session(IMPATIENT), "DELETE FROM item"));
    }

    @Test
    void a_query_on_the_snapshot_can_be_cancelled() throws Exception {
        query(session(""), READ);
        Connection moved = session("");
        query(moved, READ);
        Statement statement = moved.createStatement();
        cancelUntilDone(statement, onAnotherThread(() -> assertState("57014", () -> statement.execute(ENDLESS))));
        assertThat(query(moved, READ)).isEqualTo("10");
    }

    private static void cancelUntilDone(Statement statement, Future<SQLException> call) throws Exception {
        while (!call.isDone()) {
            statement.cancel();
            LockSupport.parkNanos(2_000_000);
        }
        assertThat(call.get().getMessage()).contains("cancelled");
    }

    @Test
    void transactions_that_read_and_then_write_wait_for_the_lock_and_never_conflict() throws Exception {
        Connection slow = session("");
        String seen = query(slow, READ);
        List<Future<Integer>> others = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            Connection other = session("");
            others.add(onAnotherThread(() -> increment(other, query(other, READ))));
        }
        Thread.sleep(700); // The application works.
        increment(slow, seen);
        for (Future<Integer> other : others) {
            assertThat(other.get()).isOne();
        }
        assertThat(query(slow, READ)).isEqualTo("71");
    }

    private static int increment(Connection connection, String seen) throws SQLException {
        int changed = update(connection, "UPDATE item SET n = " + seen + " + 1 WHERE id = 1");
        connection.commit();
        return changed;
    }

    @Test
    void a_reader_does_not_block_its_own_thread() throws SQLException {
        Connection first = session("");
        increment(first, query(first, READ));
        assertThat(query(first, READ)).isEqualTo("11");
        assertThat(query(session(""), READ)).isEqualTo("11");
        assertThat(member.update("DELETE FROM item")).isEqualTo(2);
    }

    @Test
    void in_immediate_mode_a_reader_keeps_the_lock_even_if_a_writer_fails() throws Exception {
        query(session("transactionMode=immediate"), READ);
        assertState("40001", () -> update(session(IMPATIENT), "DELETE FROM item"));
    }

    @Test
    void a_writer_fails_behind_a_transaction_that_has_written() throws Exception {
        Connection holder = session("");
        query(holder, READ);
        update(holder, "DELETE FROM item");
        assertState("40001", () -> update(session(IMPATIENT), "DELETE FROM item"));
    }
}
