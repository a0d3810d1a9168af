package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.query;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.sql.JdbcCluster.Route;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the member's limit for the native memory of readers and result sets that callers leave open. */
class ReadMemoryTest {
    private final List<Connection> connections = new ArrayList<>();
    private JdbcCluster cluster;

    @BeforeEach
    void start(@TempDir Path directory) {
        cluster = new JdbcCluster(directory, 1);
        cluster.leader().migrate("1", "CREATE TABLE t(n); INSERT INTO t VALUES(3), (2), (1)");
    }

    @AfterEach
    void stop() throws SQLException {
        closeConnections();
        cluster.close();
    }

    private void closeConnections() throws SQLException {
        for (Connection connection : connections) {
            connection.close();
        }
    }

    private Connection readOnly(Route route) throws SQLException {
        Connection connection = cluster.connect(route);
        connections.add(connection);
        connection.setReadOnly(true);
        connection.setAutoCommit(false);
        return connection;
    }

    private NodeHealth health() {
        return cluster.leader().node().status().health();
    }

    @Test
    void result_sets_that_sort_are_refused_past_the_limit_until_others_are_closed() throws SQLException {
        List<Connection> readers = List.of(readOnly(Route.REMOTE), readOnly(Route.LEADER), readOnly(Route.LEADER));
        List<ResultSet> open = new ArrayList<>();
        SQLException refusal = assertState("53000", () -> {
            while (open.size() < 700) {
                open.add(openResult(readers.get(open.size() % 3), "SELECT n FROM t ORDER BY n"));
            }
        });
        assertThat((Throwable) refusal)
                .isInstanceOf(SQLTransientException.class)
                .hasMessageContaining("768 MiB");
        assertThat(open).hasSizeGreaterThan(256);
        assertThat(health().has(NodeHealth.Reason.STORE_BLOCKED)).isTrue();
        for (ResultSet rows : open) {
            assertThat(JdbcCluster.rows(rows)).isEqualTo("1 2 3");
        }
        assertThat(query(readers.get(0), "SELECT count(*) FROM t")).isEqualTo("3");
        assertThat(health().has(NodeHealth.Reason.STORE_BLOCKED)).isFalse();
    }

    @Test
    void a_read_that_does_not_stay_open_succeeds_at_the_limit_and_makes_no_room_for_others() throws SQLException {
        Connection holder = readOnly(Route.LEADER);
        List<Connection> holders = List.of(holder, readOnly(Route.LEADER), readOnly(Route.LEADER));
        for (String sql : List.of("SELECT n FROM t ORDER BY n", "SELECT n FROM t")) {
            assertState("53000", () -> {
                for (int i = 0; i < 700; i++) {
                    openResult(holders.get(i % 3), sql);
                }
            });
        }
        assertThat(cluster.leader().migrate("2", "CREATE TABLE u(n)")).isTrue();
        for (Route route : List.of(Route.LEADER, Route.REMOTE)) {
            try (Connection other = cluster.connect(route);
                    Statement insert = other.createStatement()) {
                assertThat(query(other, "SELECT 1")).isEqualTo("1");
                insert.executeUpdate("INSERT INTO t VALUES(4)", Statement.RETURN_GENERATED_KEYS);
                assertThat(JdbcCluster.rows(insert.getGeneratedKeys()))
                        .isEqualTo(query(other, "SELECT max(rowid) FROM t"));
                assertState("53000", () -> openResult(other, "SELECT n FROM t"));
                assertState("53000", () -> query(readOnly(route), "SELECT n FROM t"));
            }
        }
    }

    @Test
    void results_that_do_not_sort_reserve_little_more_than_a_row() throws SQLException {
        List<Connection> readers = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            readers.add(readOnly(Route.LEADER));
        }
        for (int i = 0; i < 2_000; i++) {
            assertThat(openResult(readers.get(i % 8), "SELECT n FROM t").next()).isTrue();
        }
        assertThat(health().has(NodeHealth.Reason.STORE_BLOCKED)).isFalse();
    }

    @Test
    @Tag("slow")
    void results_that_do_not_sort_are_refused_if_their_rows_fill_the_limit() throws SQLException {
        Connection reader = readOnly(Route.LEADER);
        assertState("53000", () -> {
            for (int i = 0; i < 100; i++) {
                openResult(reader, "SELECT zeroblob(8 << 20) FROM t");
            }
        });
    }

    @Test
    void a_lone_reader_has_the_largest_cache_again_after_a_burst() throws SQLException {
        for (int i = 0; i < 32; i++) {
            query(readOnly(Route.LEADER), "SELECT n FROM t");
        }
        closeConnections();
        assertThat(query(readOnly(Route.LEADER), "PRAGMA cache_size")).isEqualTo("-32768");
    }

    private static ResultSet openResult(Connection reader, String sql) throws SQLException {
        Statement statement = reader.createStatement();
        statement.setFetchSize(1);
        return statement.executeQuery(sql);
    }

    @Test
    void an_idle_member_sorts_many_small_rows_and_one_large_row() throws SQLException {
        ResultSet rows = openResult(
                readOnly(Route.LEADER),
                "WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 1000)"
                        + " SELECT i, zeroblob(iif(i = 1000, 4000000, 10)) FROM s ORDER BY i DESC");
        int count = 0;
        while (rows.next()) {
            count++;
        }
        assertThat(count).isEqualTo(1000);
    }

    @Test
    void an_idle_member_pages_through_a_query_with_many_sorts() throws SQLException {
        String report = String.join(" UNION ALL ", Collections.nCopies(24, "SELECT n FROM t GROUP BY n"));
        assertThat(JdbcCluster.rows(openResult(readOnly(Route.LEADER), report)))
                .isEqualTo(String.join(" ", Collections.nCopies(24, "1 2 3")));
    }

    /** A sort fills as much memory as the page cache has, so the caches must shrink while results stay open. */
    @Test
    void the_sorts_that_open_results_could_hold_fit_into_the_limit() throws SQLException {
        List<Connection> readers = List.of(readOnly(Route.LEADER), readOnly(Route.LEADER), readOnly(Route.LEADER));
        List<Long> sortKib = new ArrayList<>();
        assertState("53000", () -> {
            while (sortKib.size() < 700) {
                ResultSet rows = openResult(
                        readers.get(sortKib.size() % 3), "SELECT cache_size FROM pragma_cache_size, t ORDER BY n");
                rows.next();
                sortKib.add(Math.max(1 << 10, -rows.getLong(1)));
            }
        });
        assertThat(sortKib).hasSizeGreaterThan(390);
        assertThat(sortKib.stream().mapToLong(kib -> kib).sum()).isLessThan(768 << 10);
    }

    @Test
    @Tag("slow")
    void one_connection_opens_its_maximum_of_results_with_a_snapshot_each() throws SQLException {
        Connection reader = cluster.connect(Route.LEADER);
        connections.add(reader);
        List<ResultSet> open = new ArrayList<>();
        while (open.size() < 256) {
            open.add(openResult(reader, "SELECT n FROM t"));
        }
        for (ResultSet rows : open) {
            assertThat(JdbcCluster.rows(rows)).isEqualTo("3 2 1");
        }
    }

    @Test
    @Tag("slow")
    void readers_are_refused_past_the_limit_while_writes_and_snapshots_continue() throws SQLException {
        List<Long> cacheKib = new ArrayList<>();
        assertState("53000", () -> {
            while (connections.size() < 2_000) {
                Connection reader = readOnly(Route.LEADER);
                query(reader, "SELECT n FROM t");
                cacheKib.add(-Long.parseLong(query(reader, "PRAGMA cache_size")));
            }
        });
        assertThat(cacheKib).hasSizeGreaterThan(800).startsWith(32L << 10);
        assertThat(cacheKib.stream().mapToLong(kib -> kib).sum()).isLessThan(576 << 10);
        try (Connection writer = cluster.connect(Route.REMOTE)) {
            assertState("53000", () -> openResult(writer, "SELECT n FROM t"));
            assertThat(update(writer, "INSERT INTO t VALUES(4)")).isOne();
        }
        assertThat(cluster.leader().node().snapshot().join()).isPositive();
        Connection refused = connections.get(connections.size() - 1);
        connections.get(0).commit();
        assertThat(query(refused, "SELECT count(*) FROM t")).isEqualTo("4");
        closeConnections();
        assertThat(cluster.leader().query(Consistency.LOCAL, "SELECT n FROM t")).hasSize(4);
        assertThat(health().problems()).noneMatch(problem -> problem.reason() == NodeHealth.Reason.STORE_BLOCKED);
    }
}
