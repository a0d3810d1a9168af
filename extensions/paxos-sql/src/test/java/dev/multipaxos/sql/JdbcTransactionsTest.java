package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.query;
import static dev.multipaxos.sql.JdbcCluster.rows;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.JdbcCluster.Route;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.sqlite.SQLiteErrorCode;

/** Tests transactions, timeouts and streaming. The driver runs in the leader, in a follower or in a remote client. */
class JdbcTransactionsTest {
    private static final String ENDLESS = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) ";
    private static JdbcCluster cluster;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = new JdbcCluster(directory, 3);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void createTable() throws SQLException {
        try (Connection connection = cluster.connect(Route.LEADER)) {
            update(connection, "DROP TABLE IF EXISTS t; CREATE TABLE t(id INTEGER PRIMARY KEY)");
        }
    }

    @ParameterizedTest
    @EnumSource
    void changes_are_visible_to_others_only_after_the_commit(Route route) throws SQLException {
        try (Connection other = cluster.connect(route)) {
            try (Connection own = cluster.connect(route)) {
                own.setAutoCommit(false);
                update(own, "INSERT INTO t VALUES(1)");
                assertThat(query(own, "SELECT * FROM t")).isEqualTo("1");
                assertThat(query(other, "SELECT * FROM t")).isEmpty();
                own.commit();
                update(own, "INSERT INTO t VALUES(2)");
                own.rollback();
                update(own, "INSERT INTO t VALUES(3)");
                own.setAutoCommit(true);
                assertState("25000", own::commit);
                own.setAutoCommit(false);
                update(own, "INSERT INTO t VALUES(4)");
            }
            update(other, "INSERT INTO t VALUES(5)");
            assertThat(query(other, "SELECT * FROM t")).isEqualTo("1 3 5");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_savepoint_or_a_failed_statement_undoes_only_its_part(Route route) throws SQLException {
        try (Connection connection = cluster.connect(route)) {
            assertState("25000", connection::setSavepoint);
            connection.setAutoCommit(false);
            update(connection, "INSERT INTO t VALUES(1)");
            Savepoint outer = connection.setSavepoint("a \"name\"");
            update(connection, "INSERT INTO t VALUES(2)");
            Savepoint inner = connection.setSavepoint();
            connection.rollback(outer);
            assertState("3B001", () -> connection.rollback(inner));
            assertState("23505", () -> update(connection, "INSERT INTO t VALUES(4), (1)"));
            update(connection, "INSERT INTO t VALUES(3)");
            connection.releaseSavepoint(outer);
            connection.commit();
            assertThat(query(connection, "SELECT * FROM t")).isEqualTo("1 3");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_read_only_transaction_keeps_its_snapshot_and_blocks_no_writer(Route route) throws SQLException {
        try (Connection reader = cluster.connect(route);
                Connection writer = cluster.connect(route)) {
            reader.setReadOnly(true);
            reader.setAutoCommit(false);
            assertThat(query(reader, "SELECT count(*) FROM t")).isEqualTo("0");
            update(writer, "INSERT INTO t VALUES(1)");
            assertThat(query(reader, "SELECT count(*) FROM t")).isEqualTo("0");
            assertState("25006", () -> update(reader, "DELETE FROM t"));
            reader.commit();
            assertThat(query(reader, "SELECT count(*) FROM t")).isEqualTo("1");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_deferred_transaction_conflicts_if_its_reads_have_changed(Route route) throws SQLException {
        try (Connection late = cluster.connect(route, "transactionMode=deferred");
                Connection other = cluster.connect(route)) {
            late.setAutoCommit(false);
            assertThat(query(late, "SELECT count(*) FROM t")).isEqualTo("0");
            update(other, "INSERT INTO t VALUES(1)");
            assertThat((Throwable) assertState("40001", () -> update(late, "INSERT INTO t VALUES(2)")))
                    .isInstanceOf(SQLTransactionRollbackException.class);
            assertState("40000", late::commit);
            assertThat(query(late, "SELECT * FROM t")).isEqualTo("1");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_writer_waits_no_longer_than_its_lock_timeout(Route route) throws SQLException {
        try (Connection holder = cluster.connect(route, "transactionMode=immediate");
                Connection waiter = cluster.connect(route, "lockTimeout=50ms");
                Connection patient = cluster.connect(route, "lockTimeout=5s")) {
            holder.setAutoCommit(false);
            assertThat(query(holder, "SELECT * FROM t")).isEmpty();
            SQLException busy = assertState("40001", () -> update(waiter, "INSERT INTO t VALUES(1)"));
            assertThat(busy.getErrorCode()).isEqualTo(SQLiteErrorCode.SQLITE_BUSY.code);
            holder.commit();
            assertThat(rows(holder.getMetaData().getTables(null, null, "t", null)))
                    .contains("TABLE");
            // Use the longer timeout here, because a busy leader can take more than 50 ms to grant a free lock.
            assertThat(update(patient, "INSERT INTO t VALUES(1)"))
                    .as("metadata takes no lock")
                    .isOne();
            assertThat(query(waiter, "SELECT * FROM t")).isEqualTo("1");
        }
    }

    @ParameterizedTest
    @EnumSource
    void an_endless_query_is_streamed_up_to_the_maximum_rows(Route route) throws SQLException {
        try (Connection connection = cluster.connect(route);
                Statement statement = connection.createStatement()) {
            statement.setFetchSize(7);
            statement.setMaxRows(100);
            ResultSet numbers = statement.executeQuery(ENDLESS + "SELECT i FROM n");
            assertThat(numbers.isBeforeFirst()).isTrue();
            for (int i = 1; i <= 100; i++) {
                assertThat(numbers.next()).isTrue();
                assertThat(numbers.isLast()).isEqualTo(i == 100);
                assertThat(numbers.getInt("I")).isEqualTo(i).isEqualTo(numbers.getRow());
                if (i == 50) {
                    update(connection, "INSERT INTO t VALUES(1)");
                }
            }
            assertThat(numbers.next()).isFalse();
            assertThat(numbers.isAfterLast()).isTrue();
        }
    }

    private static FutureTask<SQLException> failingInBackground(String state, Statement statement, String sql) {
        FutureTask<SQLException> task = new FutureTask<>(() -> assertState(state, () -> statement.execute(sql)));
        new Thread(task).start();
        return task;
    }

    @ParameterizedTest
    @EnumSource
    void another_thread_cancels_a_query_or_a_write(Route route) throws Exception {
        try (Connection connection = cluster.connect(route);
                Statement statement = connection.createStatement()) {
            for (String sql : List.of("SELECT max(i) FROM n", "INSERT INTO t SELECT max(i) FROM n")) {
                FutureTask<SQLException> task = failingInBackground("57014", statement, ENDLESS + sql);
                while (!task.isDone()) {
                    statement.cancel();
                    LockSupport.parkNanos(2_000_000);
                }
                assertThat((Throwable) task.get()).isNotInstanceOf(SQLTimeoutException.class);
                assertThat(query(connection, "SELECT count(*) FROM t")).isEqualTo("0");
            }
        }
    }

    @Test
    @Tag("slow")
    void a_query_timeout_ends_a_query_and_a_wait_for_the_lock() throws Exception {
        try (Connection holder = cluster.connect(Route.LEADER);
                Connection reader = cluster.connect(Route.REMOTE);
                Connection writer = cluster.connect(Route.FOLLOWER);
                Statement read = reader.createStatement();
                Statement write = writer.createStatement()) {
            update(holder, "BEGIN IMMEDIATE");
            read.setQueryTimeout(1);
            write.setQueryTimeout(1);
            FutureTask<SQLException> waiting = failingInBackground("HYT00", write, "INSERT INTO t VALUES(1)");
            assertThat((Throwable) assertState("HYT00", () -> read.execute(ENDLESS + "SELECT max(i) FROM n")))
                    .isInstanceOf(SQLTimeoutException.class);
            assertThat((Throwable) waiting.get()).isInstanceOf(SQLTimeoutException.class);
            holder.commit();
            assertThat(query(reader, "SELECT count(*) FROM t")).isEqualTo("0");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_network_timeout_closes_the_connection_and_releases_the_lock(Route route) throws SQLException {
        try (Connection stuck = cluster.connect(route);
                Connection other = cluster.connect(route, "lockTimeout=5s")) {
            stuck.setAutoCommit(false);
            update(stuck, "INSERT INTO t VALUES(1)");
            stuck.setNetworkTimeout(Runnable::run, 50);
            assertState("08007", () -> query(stuck, ENDLESS + "SELECT max(i) FROM n"));
            assertThat(stuck.isValid(0)).isFalse();
            assertState("08003", stuck::commit);
            assertThat(update(other, "INSERT INTO t VALUES(1)")).isOne();
        }
    }

    @ParameterizedTest
    @EnumSource
    void abort_closes_immediately_and_rolls_back_on_the_executor(Route route) throws SQLException {
        try (Connection aborted = cluster.connect(route);
                Connection other = cluster.connect(route, "lockTimeout=5s");
                Statement statement = aborted.createStatement()) {
            statement.execute("BEGIN; INSERT INTO t VALUES(1)");
            List<Runnable> tasks = new ArrayList<>();
            aborted.abort(tasks::add);
            assertThat(statement.isClosed()).isTrue();
            tasks.forEach(Runnable::run);
            assertThat(update(other, "INSERT INTO t VALUES(1)")).isOne();
        }
    }

    @Test
    @Tag("slow")
    void connections_and_an_open_transaction_survive_the_loss_of_the_leader(@TempDir Path directory)
            throws SQLException {
        try (JdbcCluster own = new JdbcCluster(directory, 3);
                Connection remote = own.connect(Route.REMOTE);
                Connection embedded = own.connect(Route.FOLLOWER)) {
            update(embedded, "CREATE TABLE t(id INTEGER PRIMARY KEY)");
            remote.setAutoCommit(false);
            update(remote, "INSERT INTO t VALUES(1)");
            own.stopLeader();
            update(remote, "INSERT INTO t VALUES(2)");
            remote.commit();
            update(embedded, "INSERT INTO t VALUES(3)");
            assertThat(remote.isValid(10)).isTrue();
            assertThat(query(remote, "SELECT * FROM t")).isEqualTo("1 2 3");
        }
    }
}
