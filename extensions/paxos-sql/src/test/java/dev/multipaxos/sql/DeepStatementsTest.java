package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.query;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.sql.JdbcCluster.Route;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.FutureTask;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests statements that make SQLite recurse deeply. An overflow of its stack would kill this JVM. */
class DeepStatementsTest {
    private static final String PLUS_20 = "x" + " + 1".repeat(20);
    private static JdbcCluster cluster;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = new JdbcCluster(directory, 1);
        cluster.leader().migrate("1", "CREATE TABLE t(x); INSERT INTO t VALUES(1); CREATE TABLE copy(x)");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static String joined(int count, String separator, IntFunction<String> part) {
        return IntStream.rangeClosed(1, count).mapToObj(part).collect(Collectors.joining(separator));
    }

    /** {@return a chain of common table expressions} The body names its predecessor with {@code @}. */
    private static String chain(int length, String body) {
        return "WITH c0 AS (SELECT x FROM t), "
                + joined(length, ", ", i -> "c" + i + " AS (" + body.replace("@", "c" + (i - 1)) + ")")
                + " SELECT x FROM c" + length;
    }

    static Stream<Named<String>> tooDeep() {
        return Stream.of(
                Named.of("additions", chain(100, "SELECT " + PLUS_20 + " AS x FROM @")),
                Named.of("concatenations", chain(100, "SELECT x" + " || -1".repeat(20) + " AS x FROM @")),
                Named.of("calls", chain(100, "SELECT " + "abs(".repeat(20) + "x" + ")".repeat(20) + " x FROM \"@\"")),
                Named.of(
                        "cases",
                        chain(100, "SELECT " + "CASE WHEN 1 THEN ".repeat(20) + "x" + " END".repeat(20) + " x FROM @")),
                Named.of("ranges", chain(100, "SELECT x" + " BETWEEN 0 AND 1".repeat(20) + " x FROM @")),
                Named.of(
                        "unnamed subqueries",
                        ("SELECT " + PLUS_20 + " x FROM (").repeat(100) + "SELECT x FROM t" + ")".repeat(100)),
                Named.of(
                        "one name",
                        "WITH c AS (".repeat(100) + "SELECT x FROM t"
                                + (") SELECT " + PLUS_20 + " x FROM c").repeat(100)),
                Named.of(
                        "forward references",
                        "WITH "
                                + joined(
                                        100,
                                        ", ",
                                        i -> "c" + i + "(x) AS NOT MATERIALIZED (SELECT " + PLUS_20 + " FROM c"
                                                + (i + 1) + ")")
                                + ", c101 AS (SELECT x FROM t) SELECT x FROM c1"));
    }

    @ParameterizedTest
    @MethodSource("tooDeep")
    void a_statement_that_nests_too_deeply_is_refused_on_every_path(String sql) throws SQLException {
        for (Route route : new Route[] {Route.LEADER, Route.REMOTE}) {
            try (Connection connection = cluster.connect(route)) {
                assertThat(assertState("54000", () -> query(connection, sql)).getMessage())
                        .contains("levels deep");
                assertState("54000", () -> query(connection, "EXPLAIN " + sql));
                assertState("54000", () -> update(connection, "CREATE TABLE result AS " + sql));
                connection.setAutoCommit(false);
                assertState("54000", () -> update(connection, "INSERT INTO copy " + sql));
                assertThat(query(connection, "SELECT x FROM t")).isEqualTo("1");
                connection.commit();
            }
        }
        assertThatThrownBy(() -> cluster.leader().read(Consistency.LOCAL, connection -> query(connection, sql)))
                .isInstanceOf(SqlException.Failed.class)
                .hasMessageContaining("levels deep");
    }

    static Stream<Named<String>> largeButPossible() {
        return Stream.of(
                Named.of("a deep chain", chain(85, "SELECT " + PLUS_20 + " AS x FROM @") + " WHERE x = 1701"),
                Named.of("nested subqueries", "SELECT * FROM (".repeat(400) + "SELECT x FROM t" + ")".repeat(400)),
                Named.of("one long sum", "SELECT x" + " + 1".repeat(990) + " FROM t"),
                Named.of("chained filters", chain(100, "SELECT x FROM @ WHERE x" + " AND x > 0".repeat(20))),
                Named.of(
                        "alternatives",
                        "SELECT x FROM t WHERE " + joined(900, " OR ", i -> "x = " + i + " AND x + 1 > 0")),
                Named.of("a long list", "SELECT x FROM t WHERE x IN (" + joined(5_000, ", ", i -> i + " * 1") + ")"),
                Named.of(
                        "many branches",
                        "SELECT CASE " + joined(3_000, " ", i -> "WHEN x = " + i + " THEN x + 1") + " END FROM t"),
                Named.of("unions", joined(499, " UNION ALL ", i -> "SELECT x FROM t WHERE x = " + i)),
                Named.of(
                        "independent parts",
                        "WITH " + joined(200, ", ", i -> "c" + i + " AS (SELECT " + PLUS_20 + " x FROM t)")
                                + " SELECT x FROM c1"));
    }

    @ParameterizedTest
    @MethodSource("largeButPossible")
    void a_statement_below_the_limit_runs_even_if_its_caller_has_a_small_stack(String sql) throws Exception {
        FutureTask<Long> calls = new FutureTask<>(
                () -> cluster.leader().query(Consistency.LOCAL, sql).size()
                        + cluster.leader()
                                .<Long, RuntimeException>transact(copy -> copy.update("INSERT INTO copy " + sql)));
        new Thread(null, calls, "small stack", 400 << 10).start();
        assertThat(calls.get()).isEqualTo(2);
    }

    @Test
    void views_and_generated_columns_count_too(@TempDir Path directory) throws IOException, SQLException {
        try (Connection connection = cluster.connect(Route.LEADER)) {
            update(connection, "CREATE VIEW v0 AS SELECT x FROM t");
            assertThat(query(connection, "SELECT x FROM v0")).isEqualTo("1");
            cluster.leader()
                    .migrate(
                            "views",
                            joined(
                                    100,
                                    "; ",
                                    i -> "CREATE VIEW v" + i + " AS SELECT " + PLUS_20 + " x FROM v" + (i - 1)));
            assertThat(query(connection, "SELECT x FROM v80")).isEqualTo("1601");
            assertState("54000", () -> query(connection, "SELECT x FROM v100"));
            assertState("54000", () -> update(connection, "INSERT INTO copy SELECT x FROM main.V100"));
            assertState("54000", () -> query(connection, "PRAGMA table_list"));
            cluster.leader().exportDatabase(directory.resolve("export.db"));
            try (JdbcCluster other = new JdbcCluster(directory, 1)) {
                assertThat(other.leader().importDatabase(directory.resolve("export.db")))
                        .isTrue();
            }
            cluster.leader().migrate("fewer views", joined(20, "; ", i -> "DROP VIEW v" + (101 - i)));
            assertThat(query(connection, "SELECT count(*) FROM pragma_table_list WHERE type = 'view'"))
                    .isEqualTo("81");
            String columns = joined(100, ", ", i -> "g" + i + " INT AS (g" + (i - 1) + " + 1".repeat(20) + ")");
            assertState("54000", () -> update(connection, "CREATE TABLE generated(g0, " + columns + ")"));
        }
    }

    @Test
    @Tag("slow")
    void triggers_and_foreign_key_actions_count_too(@TempDir Path directory) throws SQLException {
        try (JdbcCluster own = new JdbcCluster(directory, 1);
                Connection connection = own.connect(Route.LEADER)) {
            own.leader()
                    .migrate(
                            "1",
                            "CREATE TABLE p0(x INTEGER PRIMARY KEY)",
                            joined(
                                    700,
                                    "; ",
                                    i -> "CREATE TABLE p" + i + "(x INTEGER PRIMARY KEY REFERENCES p" + (i - 1)
                                            + " ON DELETE CASCADE)"),
                            "CREATE TABLE start(x)",
                            "CREATE TRIGGER cascade AFTER INSERT ON start BEGIN DELETE FROM p0; END");
            assertState("54000", () -> update(connection, "DELETE FROM p0"));
            assertState("54000", () -> update(connection, "INSERT OR IGNORE INTO main.start VALUES(1)"));
            assertThat(update(connection, "DELETE FROM p100")).isZero();
            assertThat(query(connection, "SELECT count(*) FROM p0, start")).isEqualTo("0");
        }
    }
}
