package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.proto.SqlProto.Request;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.Function;

/** Pooled read connections are safe to reuse, regardless of how the application used them. */
class ReadersTest {
    private final List<List<Request>> log = new ArrayList<>();
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        member = new LocalMember(directory, log);
        member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER)");
        member.transact(sql -> sql.update("INSERT INTO t VALUES(1, 1), (2, 1), (3, 1)"));
    }

    @AfterEach
    void close() {
        member.close();
    }

    private long read(SqlQuery<Long> query) throws SQLException {
        try (Readers.Reader reader = member.machine().reader()) {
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
}
