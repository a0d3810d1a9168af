package dev.multipaxos.sql.certified;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.SqlException;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.SqlFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.sqlite.Function;

/**
 * Tests the limits that apply while a member runs a transaction speculatively. The member has a small heap, and the
 * test controls the clock and the free disk space.
 */
class TrialLimitsTest {
    private static final long HEAP_BYTES = 16 << 20;
    private static final String NUMBERS =
            "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 20000) ";

    private Connection connection;
    private Statements statements;

    @BeforeEach
    void open() throws SQLException {
        connection = Connections.inMemory();
        statements = new Statements(connection);
    }

    @AfterEach
    void close() throws SQLException {
        connection.close();
    }

    private SpeculativeTransaction begin(LongSupplier nanoTime, LongSupplier freeDiskBytes) throws SQLException {
        ChangeCapture changeCapture = new ChangeCapture();
        Function.create(connection, ChangeCapture.NAME, changeCapture);
        Connections.run(connection, "CREATE TABLE t(id INTEGER PRIMARY KEY)");
        Schema schema = Schema.read(connection, 1);
        new Migrations(statements, new ForeignKeyEmulator(connection)).createTriggers(schema);
        WorkLimit workLimit = new WorkLimit(connection, HEAP_BYTES, nanoTime, freeDiskBytes);
        workLimit.limit();
        changeCapture.begin(workLimit);
        return new SpeculativeTransaction(statements, changeCapture, schema, workLimit, false);
    }

    private SpeculativeTransaction begin() throws SQLException {
        return begin(() -> 0, () -> Long.MAX_VALUE);
    }

    private static Result query(SpeculativeTransaction trial, String sql, Object... arguments) {
        return trial.execute(Statement.newBuilder()
                .setSql(sql)
                .addAllArguments(Cells.ofArguments(arguments))
                .setQuery(true)
                .build());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "SELECT zeroblob(2000000) | a value or row is larger than 1048576 bytes",
                "SELECT b, b, b, b, b, b FROM (SELECT zeroblob(1000000) AS b) | a quarter of this member's heap",
                NUMBERS + "SELECT i, i, i FROM n | a quarter of this member's heap",
                NUMBERS + "INSERT INTO t SELECT i FROM n | a quarter of this member's heap"
            })
    void a_statement_that_needs_too_much_heap_fails(String sql, String message) throws SQLException {
        SpeculativeTransaction trial = begin();
        assertThatThrownBy(() -> query(trial, sql))
                .isInstanceOf(SqlException.Failed.class)
                .hasMessageContaining(message);
    }

    @Test
    void a_statement_with_too_many_tokens_is_refused() throws SQLException {
        SpeculativeTransaction trial = begin();
        assertThatThrownBy(() -> query(trial, "SELECT 1 IN (" + "1,".repeat(100_000) + "1)"))
                .isInstanceOfSatisfying(
                        SqlFailure.class, e -> assertThat(e.kind()).isEqualTo(Failure.Kind.REFUSED))
                .hasMessageContaining("too long for this member's heap");
    }

    @Test
    void an_error_that_quotes_a_large_value_is_shortened() throws SQLException {
        SpeculativeTransaction trial = begin();
        assertThatThrownBy(() -> query(trial, "SELECT json_extract('{}', printf('%.*c', 500000, 'x'))"))
                .satisfies(e ->
                        assertThat(e.getMessage()).startsWith("bad JSON path").hasSizeLessThan(3_000));
    }

    @Test
    void large_statements_and_arguments_do_not_stay_in_the_cache() throws SQLException {
        SpeculativeTransaction trial = begin();
        String large = "SELECT length('" + "x".repeat(100_000) + "')";
        query(trial, large);
        query(trial, "SELECT length(?)", (Object) new byte[100_000]);
        query(trial, "SELECT abs(?)", 1);
        assertThat(statements.has(large)).isFalse();
        assertThat(statements.has("SELECT length(?)")).isFalse();
        assertThat(statements.has("SELECT abs(?)")).isTrue();
    }

    @Test
    void a_statement_with_few_but_slow_instructions_is_interrupted() throws SQLException {
        AtomicLong nanos = new AtomicLong();
        SpeculativeTransaction trial = begin(() -> nanos.addAndGet(TimeUnit.SECONDS.toNanos(1)), () -> Long.MAX_VALUE);
        assertThatThrownBy(() -> query(trial, NUMBERS + "SELECT count(*) FROM n"))
                .hasMessageContaining("exceeds the work that a member may do");
    }

    @Test
    void time_between_statements_does_not_count_toward_the_time_limit() throws SQLException {
        AtomicLong nanos = new AtomicLong();
        SpeculativeTransaction trial = begin(nanos::get, () -> Long.MAX_VALUE);
        query(trial, "SELECT 1");
        nanos.addAndGet(TimeUnit.HOURS.toNanos(1));
        assertThat(query(trial, NUMBERS + "SELECT count(*) FROM n").getRows(0).getCellsList())
                .containsExactly(Cells.of(20_000));
    }

    @Test
    void a_statement_that_consumes_disk_space_is_interrupted_before_the_disk_is_full() throws SQLException {
        AtomicLong nanos = new AtomicLong();
        AtomicLong free = new AtomicLong(1_000);
        SpeculativeTransaction trial =
                begin(() -> nanos.addAndGet(TimeUnit.MILLISECONDS.toNanos(10)), () -> free.addAndGet(-100));
        assertThatThrownBy(() -> query(trial, NUMBERS + "SELECT count(*) FROM n"))
                .hasMessageContaining("free disk space");
        assertThat(free).hasValue(400);
    }
}
