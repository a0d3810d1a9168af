package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.multipaxos.sql.leader.Timeouts;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.sqlite.SqlLimits;
import dev.multipaxos.sql.store.CrashPoints;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a statement cannot exhaust the leader's heap or time, and that the leader continues afterwards. */
class LimitsTest {
    private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();
    private static final String NUMBERS = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) ";

    private final List<List<Request>> log = new ArrayList<>();
    private Path directory;
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path scratch) throws IOException {
        directory = scratch;
        member = LocalMember.upgraded(directory, log);
        member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v); INSERT INTO t(v) VALUES(1), (1)");
    }

    @AfterEach
    void close() {
        member.close();
    }

    private void restartWithStatementTimeout(Duration timeout) throws IOException {
        member.close();
        member = new LocalMember(
                directory,
                log,
                CrashPoints.NONE,
                new Timeouts(Timeouts.DEFAULTS.lock(), Timeouts.DEFAULTS.idle(), timeout));
    }

    private void assertThatMemberWorksAndRowsAreUnchanged() {
        assertThat(member.update("INSERT INTO t(v) VALUES(5)")).isEqualTo(1);
        assertThat(member.query("SELECT v FROM t").toString()).isEqualTo("[{v=1}, {v=1}, {v=5}]");
    }

    static Stream<Arguments> largeResults() {
        int columns = (int) (HEAP_BYTES / 8 / 4_000_000) + 2;
        return Stream.of(
                arguments("SELECT zeroblob(" + (HEAP_BYTES / 16 + 1) + ")", "a value or row is larger than"),
                arguments(
                        "SELECT b" + ", b".repeat(columns) + " FROM (SELECT zeroblob(4000000) AS b)",
                        "a quarter of this member's heap"),
                arguments(NUMBERS + "SELECT i" + ", NULL".repeat(20) + " FROM n", "a quarter of this member's heap"),
                arguments(NUMBERS + "SELECT zeroblob(100000) FROM n", "at a time"));
    }

    @ParameterizedTest
    @MethodSource("largeResults")
    @Tag("slow")
    void a_result_that_would_fill_the_heap_is_rejected(String sql, String message) {
        assertThatThrownBy(() -> member.transact(run -> run.query(sql)))
                .isInstanceOf(SqlException.Failed.class)
                .hasMessageContaining(message);
        assertThatThrownBy(() -> member.query(sql))
                .isInstanceOf(SqlException.Failed.class)
                .hasMessageContaining(message);
        assertThatMemberWorksAndRowsAreUnchanged();
    }

    @Test
    @Tag("slow")
    void a_write_whose_returned_rows_are_too_large_cannot_be_committed() {
        String large = "UPDATE t SET v = 2 RETURNING zeroblob(" + SqlLimits.VALUE_BYTES * 3L / 4 + ")";
        assertThatThrownBy(() -> member.transact(sql -> {
                    assertThatThrownBy(() -> sql.query(large)).hasMessageContaining("at a time");
                    return 1;
                }))
                .isInstanceOf(SqlException.Failed.class)
                .hasMessageContaining("the transaction cannot commit");
        assertThatMemberWorksAndRowsAreUnchanged();
    }

    @Test
    @Tag("slow")
    void a_statement_whose_changed_keys_would_fill_the_heap_is_rolled_back() {
        member.migrate("2", "CREATE TABLE wide(k PRIMARY KEY) WITHOUT ROWID");
        assertThatThrownBy(() -> member.update(
                        NUMBERS + "INSERT INTO wide SELECT randomblob(1000000) FROM n LIMIT ?",
                        HEAP_BYTES / 8 / 1_000_000 + 5))
                .isInstanceOf(SqlException.Failed.class)
                .hasMessageContaining("an eighth of its heap");
        assertThat(member.query("SELECT * FROM wide")).isEmpty();
        assertThatMemberWorksAndRowsAreUnchanged();
    }

    @Test
    void a_statement_with_too_many_tokens_is_refused() {
        String sql = "SELECT 1 IN (" + "1,".repeat((int) (HEAP_BYTES / 500)) + "1)";
        assertThatThrownBy(() -> member.transact(run -> run.query(sql)))
                .isInstanceOf(SqlException.Refused.class)
                .hasMessageContaining("too long for this member's heap");
        assertThatThrownBy(() -> member.query(sql))
                .isInstanceOf(SqlException.Refused.class)
                .hasMessageContaining("too long for this member's heap");
    }

    @Test
    void an_error_that_quotes_a_large_value_is_shortened() {
        assertThatThrownBy(() ->
                        member.transact(sql -> sql.query("SELECT json_extract('{}', printf('%.*c', 500000, 'x'))")))
                .satisfies(e ->
                        assertThat(e.getMessage()).startsWith("bad JSON path").hasSizeLessThan(3_000));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO t(v) SELECT i FROM n",
                "UPDATE t SET v = (SELECT count(*) FROM n)",
                "UPDATE t SET v = (SELECT sum(length(randomblob(100000))) FROM n)"
            })
    void an_endless_statement_is_rolled_back_at_the_statement_timeout(String sql) throws IOException {
        restartWithStatementTimeout(Duration.ofMillis(100));
        assertThatThrownBy(() -> member.update(NUMBERS + sql))
                .isInstanceOf(SqlException.Failed.class)
                .hasMessageContaining("did not finish within 100 ms")
                .hasMessageContaining("statementTimeout");
        assertThatMemberWorksAndRowsAreUnchanged();
    }

    @Test
    void creating_an_index_may_exceed_the_statement_timeout() throws IOException {
        member.update(NUMBERS + "INSERT INTO t(v) SELECT i FROM n LIMIT 10000");
        restartWithStatementTimeout(Duration.ofMillis(1));
        // This expression costs 1,000 SQLite instructions per row, so the test does not need a large table.
        String sum = "v" + " + v".repeat(500);
        assertThatThrownBy(() -> member.transact(sql -> sql.queryLong("SELECT sum(" + sum + ") FROM t")))
                .hasMessageContaining("did not finish within 1 ms");
        member.update("CREATE INDEX by_sum ON t(" + sum + ")");
        assertThat(member.query("SELECT name FROM pragma_index_list('t')").toString())
                .isEqualTo("[{name='by_sum'}]");
    }
}
