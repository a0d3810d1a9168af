package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.query;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.multipaxos.Consistency;
import dev.multipaxos.fixtures.Await;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The members wait for an hour here, and keep responding to polls, so only a caller's own timeout ends its call. */
@Tag("slow")
class StalledClusterTest {
    private Trio trio;
    private int leader;
    private Connection remote;
    private Connection embedded;

    @BeforeEach
    void start(@TempDir Path directory) throws SQLException {
        trio = Trio.overTcp(
                directory,
                member -> member.node(node -> node.timing(Trio.STABLE.withCallDeadline(Duration.ofHours(1)))));
        trio.awaitBootstrap();
        trio.member(1).migrate("1", "CREATE TABLE t(n)");
        leader = trio.awaitLeader();
        embedded = trio.member(leader).dataSource().getConnection();
        List<Connection> opened = new ArrayList<>();
        Await.until("a connection within the short timeout", () -> connects(opened));
        remote = opened.get(0);
    }

    private boolean connects(List<Connection> opened) {
        try {
            opened.add(DriverManager.getConnection(
                    "jdbc:multipaxos://" + String.join(",", trio.addresses()) + "?timeout=1s"));
            return true;
        } catch (SQLException e) {
            assertThat(e.getSQLState()).isEqualTo("08001");
            return false;
        }
    }

    @AfterEach
    void stop() throws SQLException {
        IntStream.of(1, 2, 3).forEach(id -> trio.log(id).release());
        remote.close();
        embedded.close();
        trio.close();
    }

    @Test
    void a_commit_on_hanging_disks_ends_at_the_timeout() throws SQLException {
        IntStream.of(1, 2, 3).forEach(id -> trio.log(id).hold());
        SQLException first = assertThrows(SQLException.class, () -> update(remote, "INSERT INTO t VALUES(1)"));
        try (Statement statement = embedded.createStatement()) {
            statement.setQueryTimeout(1);
            assertThat(assertThrows(SQLException.class, () -> statement.execute("INSERT INTO t VALUES(2)"))
                            .getSQLState())
                    .isIn("HYT00", "08006", "08007");
        }
        IntStream.of(1, 2, 3).forEach(id -> trio.log(id).release());
        trio.member(leader).transact(sql -> sql.update("INSERT INTO t VALUES(3)"));
        boolean applied = !trio.member(leader)
                .query(Consistency.LINEARIZABLE, "SELECT * FROM t WHERE n = 1")
                .isEmpty();
        assertThat(first.getSQLState()).matches(applied ? "08007" : "0800[67]");
    }

    @Test
    void a_query_without_a_quorum_ends_at_the_timeout_or_soon_after_its_query_timeout() throws SQLException {
        IntStream.of(1, 2, 3).filter(id -> id != leader).forEach(trio::stop);
        assertState("08006", () -> query(remote, "SELECT 1"));
        try (Statement statement = embedded.createStatement()) {
            statement.setQueryTimeout(1);
            assertThrows(SQLTimeoutException.class, () -> statement.executeQuery("SELECT * FROM t"));
        }
    }
}
