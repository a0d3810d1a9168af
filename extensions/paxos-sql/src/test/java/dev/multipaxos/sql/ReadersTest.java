package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.store.Readers;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.sqlite.Collation;
import org.sqlite.Function;
import org.sqlite.ProgressHandler;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteLimits;

/** Pooled read connections are safe to reuse, regardless of how the application used them. */
class ReadersTest {
    private final List<List<Request>> log = new ArrayList<>();
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        member = LocalMember.upgraded(directory, log);
        member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER)");
        member.transact(sql -> sql.update("INSERT INTO t VALUES(1, 1), (2, 1), (3, 1)"));
    }

    @AfterEach
    void close() {
        member.close();
    }

    private long read(SqlQuery<Long> query) throws SQLException {
        try (Readers.Reader reader = member.machine().readers().begin()) {
            return query.run(reader.connection());
        }
    }

    /** Returns the first value, and deliberately leaves the statement and the result set open. */
    private static long first(Connection connection, String sql) throws SQLException {
        ResultSet rows = connection.createStatement().executeQuery(sql);
        rows.next();
        return rows.getLong(1);
    }

    @Test
    void an_unclosed_result_set_causes_no_stale_reads_and_does_not_block_checkpoints() throws SQLException {
        for (long i = 1; i < 5; i++) {
            assertThat(read(connection -> first(connection, "SELECT v FROM t"))).isEqualTo(i);
            member.transact(sql -> sql.update("UPDATE t SET v = v + 1"));
            member.machine().checkpoint();
            assertThat(member.machine().durableSlot()).isEqualTo(member.slot());
        }
    }

    @Test
    void a_reused_connection_sees_the_state_of_its_begin_and_not_that_of_its_first_query() throws SQLException {
        for (long i = 1; i < 4; i++) {
            assertThat(read(connection -> {
                        member.transact(sql -> sql.update("UPDATE t SET v = v + 1"));
                        return first(connection, "SELECT v FROM t");
                    }))
                    .isEqualTo(i);
        }
    }

    @Test
    void temporary_tables_and_attached_databases_are_not_visible_to_the_next_reader() throws SQLException {
        for (String sql : List.of("CREATE TEMP TABLE t AS SELECT 7 AS v", "ATTACH ':memory:' AS other")) {
            read(connection -> {
                try (Statement statement = connection.createStatement()) {
                    statement.execute(sql);
                    connection.commit();
                    return 1L;
                }
            });
            assertThat(read(connection -> first(connection, "SELECT max(v) FROM t")))
                    .isEqualTo(1);
            assertThat(read(connection -> first(connection, "SELECT count(*) FROM pragma_database_list")))
                    .isEqualTo(1);
        }
    }

    @Test
    void one_read_can_run_many_statements() throws SQLException {
        assertThat(read(connection -> {
                    long sum = 0;
                    for (int i = 0; i < 1_000; i++) {
                        try (Statement statement = connection.createStatement();
                                ResultSet rows = statement.executeQuery("SELECT v FROM t WHERE id = 1")) {
                            sum += rows.next() ? rows.getLong(1) : 0;
                        }
                    }
                    return sum;
                }))
                .isEqualTo(1_000);
    }

    @Test
    void closing_the_database_aborts_an_endless_query() throws Exception {
        CountDownLatch runs = new CountDownLatch(1);
        FutureTask<Long> endless = new FutureTask<>(() -> read(connection -> {
            Function.create(connection, "runs", new Function() {
                @Override
                protected void xFunc() throws SQLException {
                    runs.countDown();
                    result(1);
                }
            });
            return first(
                    connection,
                    "WITH RECURSIVE n(i) AS (SELECT runs() UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n");
        }));
        Thread reader = new Thread(endless, "reader");
        reader.start();
        runs.await();
        member.close();
        assertThatThrownBy(endless::get).hasCauseInstanceOf(SQLException.class);
        reader.join();
    }

    interface Change {
        void make(SQLiteConnection connection) throws SQLException;
    }

    private static Named<Change> change(String name, Change change) {
        return Named.of(name, change);
    }

    static Stream<Named<Change>> changes() {
        String pragma = "PRAGMA case_sensitive_like = ON";
        return Stream.of(
                change("execute", c -> c.createStatement().execute(pragma)),
                change("execute with keys", c -> c.createStatement().execute(pragma, Statement.NO_GENERATED_KEYS)),
                change("executeQuery", c -> c.createStatement().executeQuery("PRAGMA busy_timeout = 1")),
                change("second statement", c -> c.createStatement().executeUpdate("SELECT 1; " + pragma)),
                change("batch", c -> {
                    Statement statement = c.createStatement();
                    statement.addBatch(pragma);
                    statement.executeBatch();
                }),
                change("only prepared", c -> c.prepareStatement(pragma)),
                change("explained", c -> c.prepareStatement("EXPLAIN " + pragma)),
                change("after comments", c -> c.prepareStatement("/* SELECT */ -- SELECT\n" + pragma + " /* */ -- x")),
                change(
                        "function",
                        c -> Function.create(c, "abs", new Function() {
                            @Override
                            protected void xFunc() throws SQLException {
                                result(0);
                            }
                        })),
                change(
                        "collation",
                        c -> Collation.create(c.createStatement().getConnection(), "mine", new Collation() {
                            @Override
                            protected int xCompare(String left, String right) {
                                return 0;
                            }
                        })),
                change("progress handler", ProgressHandler::clearHandler),
                change("limit", c -> c.setLimit(SQLiteLimits.SQLITE_LIMIT_COLUMN, 1)),
                change("limit of the native database", c -> c.getDatabase().limit(2, 1)),
                change("busy timeout", c -> c.setBusyTimeout(1)),
                change("isolation", c -> c.setTransactionIsolation(Connection.TRANSACTION_READ_UNCOMMITTED)),
                change("date format", c -> c.getConnectionConfig().setDateClass(SQLiteConfig.DateClass.TEXT)),
                change("type map", c -> c.getTypeMap().put("t", String.class)),
                change("auto-commit", c -> c.setAutoCommit(true)));
    }

    @ParameterizedTest
    @Tag("slow")
    @MethodSource("changes")
    void a_connection_whose_settings_changed_is_not_lent_again(Change change) throws SQLException {
        Connection changed;
        try (Readers.Reader reader = member.machine().readers().begin()) {
            changed = reader.connection();
            change.make(reader.connection());
        }
        assertThat(changed.isClosed()).isTrue();
        assertThat(read(connection -> first(connection, "SELECT 'ann' LIKE 'ANN', abs(1)")))
                .isEqualTo(1);
    }

    @Test
    void ordinary_reads_share_one_connection() throws SQLException {
        List<Connection> used = new ArrayList<>();
        for (String sql :
                List.of("select 1", " -- why\n/* a\nb */ WITH n AS (SELECT 1) SELECT * FROM n", "VALUES(1)")) {
            read(connection -> {
                used.add(connection);
                connection.prepareStatement(sql).executeQuery().close();
                return first(connection, sql);
            });
            assertThat(member.query("SELECT * FROM t")).hasSize(3);
        }
        assertThat(used).allSatisfy(connection -> assertThat(connection).isSameAs(used.get(0)));
    }

    @Test
    void every_reader_can_use_the_metadata() throws SQLException {
        for (int i = 0; i < 2; i++) {
            assertThat(read(connection ->
                            connection.getMetaData().getTableTypes().next() ? 1L : 0L))
                    .isEqualTo(1);
        }
    }

    @Test
    void closing_a_reader_twice_does_not_end_the_snapshot_of_the_next_reader() throws SQLException {
        Readers.Reader earlier = member.machine().readers().begin();
        earlier.close();
        try (Readers.Reader next = member.machine().readers().begin()) {
            member.update("UPDATE t SET v = 2");
            earlier.close();
            assertThat(first(next.connection(), "SELECT v FROM t")).isEqualTo(1);
        }
    }
}
