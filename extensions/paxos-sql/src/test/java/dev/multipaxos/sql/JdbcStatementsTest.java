package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.query;
import static dev.multipaxos.sql.JdbcCluster.rows;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.JdbcCluster.Route;
import java.nio.file.Path;
import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.SQLIntegrityConstraintViolationException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.sql.Types;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.MonthDay;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Currency;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripts, batches, generated keys and errors, through a remote connection. */
class JdbcStatementsTest {
    private static JdbcCluster cluster;
    private static Connection connection;

    @BeforeAll
    static void start(@TempDir Path directory) throws SQLException {
        cluster = new JdbcCluster(directory, 1);
        connection = cluster.connect(Route.REMOTE);
    }

    @AfterAll
    static void stop() throws SQLException {
        connection.close();
        cluster.close();
    }

    @BeforeEach
    void createTables() throws SQLException {
        update(connection, """
                DROP TABLE IF EXISTS child; DROP TABLE IF EXISTS t;
                CREATE TABLE t(id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE CHECK(name <> ''), n DEFAULT 7);
                CREATE TABLE child(parent REFERENCES t)""");
    }

    private static String keys(String sql) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql, Statement.RETURN_GENERATED_KEYS)) {
            assertThat(statement.execute()).isFalse();
            return statement.getUpdateCount() + ": " + rows(statement.getGeneratedKeys());
        }
    }

    @Test
    void generated_keys_are_those_of_the_rows_that_were_written() throws SQLException {
        assertThat(keys("INSERT INTO t(name) VALUES('a'), ('b'), ('c') -- comment"))
                .isEqualTo("3: 1 2 3");
        assertThat(keys("INSERT OR IGNORE INTO main.\"t\"(name) VALUES('a');")).isEqualTo("0: ");
        assertThat(keys("INSERT INTO t(name) VALUES('b') ON CONFLICT DO UPDATE SET n = 8"))
                .isEqualTo("1: 2");
        assertThat(keys("WITH s AS (SELECT 'd') INSERT INTO t(name) SELECT * FROM s LIMIT 1"))
                .isEqualTo("1: 4");
        assertThat(keys("INSERT INTO t(name) VALUES('e') RETURNING name")).isEqualTo("1: e");
        assertThat(keys("INSERT INTO child VALUES(4)")).isEqualTo("1: 1");
        assertThat(keys("UPDATE t SET n = 9")).isEqualTo("5: ");
        update(
                connection,
                "DROP TABLE child; CREATE TABLE child(a DEFAULT 'x', b DEFAULT 2, PRIMARY KEY(b, a)) WITHOUT ROWID");
        assertThat(keys("INSERT INTO child DEFAULT VALUES")).isEqualTo("1: 2,x");
        update(connection, """
                CREATE VIEW names AS SELECT name FROM t;
                CREATE TRIGGER adds INSTEAD OF INSERT ON names BEGIN INSERT INTO t(name) VALUES(new.name); END""");
        assertThat(keys("INSERT INTO names VALUES('f')")).isEqualTo("0: ");
        update(connection, "DROP VIEW names");
    }

    @Test
    void generated_keys_can_be_selected_by_name_or_index_or_not_requested() throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.executeUpdate("INSERT INTO t(name) VALUES('a')", new String[] {"N", "\"id\""});
            assertThat(rows(statement.getGeneratedKeys())).isEqualTo("7,1");
            statement.executeUpdate("INSERT INTO t(name) VALUES('b')", new int[] {2, 1});
            assertThat(rows(statement.getGeneratedKeys())).isEqualTo("b,2");
            statement.executeUpdate("UPDATE t SET n = n + 1 WHERE id = 2", new String[] {"n"});
            assertThat(rows(statement.getGeneratedKeys())).isEqualTo("8");
            assertState("42S22", () -> statement.execute("INSERT INTO t(name) VALUES('c')", new String[] {"nope"}));
            assertState("07009", () -> statement.execute("INSERT INTO t(name) VALUES('c')", new int[] {4}));
            statement.executeUpdate("INSERT INTO t(name) VALUES('c')");
            ResultSet key = statement.getGeneratedKeys();
            assertThat(key.next()).isTrue();
            assertThat(key.getLong("last_insert_rowid()")).isEqualTo(3);
            assertThat(query(connection, "SELECT last_insert_rowid()")).isEqualTo("3");
        }
    }

    @Test
    void a_batch_returns_all_keys_and_stops_at_its_first_failure() throws SQLException {
        try (PreparedStatement insert =
                connection.prepareStatement("INSERT INTO t(name) VALUES(?)", Statement.RETURN_GENERATED_KEYS)) {
            addAll(insert, "a", "b");
            assertThat(insert.executeBatch()).containsExactly(1, 1);
            assertThat(rows(insert.getGeneratedKeys())).isEqualTo("1 2");
            addAll(insert, "c", "a", "d");
            BatchUpdateException failed = (BatchUpdateException) assertState("23505", insert::executeBatch);
            assertThat(failed.getUpdateCounts()).containsExactly(1);
            assertThat((Throwable) failed.getNextException())
                    .isInstanceOf(SQLIntegrityConstraintViolationException.class);
            assertThat(insert.executeBatch()).isEmpty();
        }
        try (Statement statement = connection.createStatement()) {
            statement.addBatch("UPDATE t SET n = 1; DELETE FROM t WHERE name = 'b'");
            statement.addBatch("CREATE INDEX by_n ON t(n)");
            assertThat(statement.executeLargeBatch()).containsExactly(4, 0);
        }
        assertThat(query(connection, "SELECT name FROM t ORDER BY 1")).isEqualTo("a c");
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "500000, 1"})
    void a_query_timeout_undoes_the_batch_entries_that_have_no_update_count(int firstChars, int kept)
            throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement("""
                WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE ?1 = 'endless')
                INSERT INTO t(name, n) SELECT ?1, max(i) FROM s""")) {
            // A large first entry fills a request, and so commits on its own.
            addAll(insert, "a".repeat(firstChars), "b", "endless", "c");
            insert.setQueryTimeout(1);
            BatchUpdateException failed = (BatchUpdateException) assertState("HYT00", insert::executeBatch);
            assertThat(failed.getUpdateCounts()).hasSize(kept);
        }
        assertThat(query(connection, "SELECT substr(name, 1, 1) FROM t")).isEqualTo("a".repeat(kept));
    }

    @Test
    void a_query_timeout_of_a_running_write_rolls_its_transaction_back() throws SQLException {
        try (Connection other = cluster.connect(Route.REMOTE);
                Statement statement = other.createStatement()) {
            other.setAutoCommit(false);
            statement.execute("INSERT INTO t(name) VALUES('a')");
            statement.setQueryTimeout(1);
            assertState("HYT00", () -> statement.execute("""
                    WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s)
                    INSERT INTO t(name) SELECT max(i) FROM s"""));
            assertState("40000", other::commit);
        }
        assertThat(query(connection, "SELECT name FROM t")).isEmpty();
    }

    @Test
    void a_generated_key_that_is_text_is_not_read_as_a_number() throws SQLException {
        update(connection, "DROP TABLE child; CREATE TABLE child(name TEXT PRIMARY KEY)");
        try (Statement statement = connection.createStatement()) {
            statement.executeUpdate("INSERT INTO child VALUES('7up')", Statement.RETURN_GENERATED_KEYS);
            ResultSet key = statement.getGeneratedKeys();
            assertThat(key.next()).isTrue();
            assertThat(key.getString(1)).isEqualTo("7up");
            assertState("22018", () -> key.getLong(1));
        }
    }

    private static void addAll(PreparedStatement statement, String... values) throws SQLException {
        for (String value : values) {
            statement.setString(1, value);
            statement.addBatch();
        }
    }

    @Test
    void every_statement_of_a_script_runs_and_has_a_result() throws SQLException {
        try (PreparedStatement script = connection.prepareStatement(
                "INSERT INTO t(name) VALUES(?), (';'); SELECT name FROM t WHERE id = ?; DELETE FROM t")) {
            script.setString(1, "a");
            script.setInt(2, 1);
            assertThat(script.execute()).isFalse();
            assertThat(script.getUpdateCount()).isEqualTo(2);
            assertThat(script.getMoreResults()).isTrue();
            assertThat(script.getUpdateCount()).isEqualTo(-1);
            ResultSet kept = script.getResultSet();
            assertThat(script.getMoreResults(Statement.KEEP_CURRENT_RESULT)).isFalse();
            assertThat(script.getUpdateCount()).isEqualTo(2);
            assertThat(rows(kept)).isEqualTo("a");
            assertThat(script.getMoreResults()).isFalse();
            assertThat(script.getUpdateCount()).isEqualTo(-1);
        }
        assertThat(update(connection, "-- only a comment")).isZero();
        assertThat(update(connection, "INSERT INTO t(name) VALUES('a'), ('b') RETURNING id"))
                .isEqualTo(2);
        assertThat(query(connection, "DELETE FROM t WHERE id = 2 RETURNING name"))
                .isEqualTo("b");
        assertState("07005", () -> query(connection, "DELETE FROM t"));
        assertThat(query(connection, "SELECT name FROM t")).isEqualTo("a");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "?, ?",
                "?3, ?, ?1",
                ":a, :a, @a, $a, :A",
                "?2, :a, ?, :a",
                "'?', 1 AS \"?\" /* ? */ -- :a",
                "$a::b(c), $a::b(d), :1, :é",
                "1 AS a$b, ?07"
            })
    void parameters_are_counted_as_sqlite_counts_them(String list) throws SQLException {
        try (Connection plain = DriverManager.getConnection("jdbc:sqlite::memory:");
                PreparedStatement expected = plain.prepareStatement("SELECT " + list);
                PreparedStatement actual = connection.prepareStatement("SELECT " + list)) {
            int count = expected.getParameterMetaData().getParameterCount();
            assertThat(actual.getParameterMetaData().getParameterCount()).isEqualTo(count);
            for (int i = 1; i <= count; i++) {
                expected.setInt(i, i);
                actual.setInt(i, i);
            }
            assertThat(rows(actual.executeQuery())).isEqualTo(rows(expected.executeQuery()));
            assertState("07009", () -> actual.setInt(count + 1, 0));
        }
    }

    @Test
    void a_prepared_statement_is_described_without_running() throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO t(name) VALUES(?) RETURNING id");
                PreparedStatement select = connection.prepareStatement("SELECT name FROM t WHERE id = ?");
                PreparedStatement delete = connection.prepareStatement("DELETE FROM t")) {
            assertThat(insert.getMetaData().getColumnLabel(1)).isEqualTo("id");
            assertThat(select.getMetaData().getColumnType(1)).isEqualTo(Types.VARCHAR);
            assertThat(select.getMetaData().isNullable(1)).isEqualTo(ResultSetMetaData.columnNoNulls);
            assertThat(delete.getMetaData()).isNull();
        }
        assertThat(query(connection, "SELECT * FROM t")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            23505 | 19 | [SQLITE_CONSTRAINT_UNIQUE]     | INSERT INTO t(name) VALUES('a'), ('a')
            23505 | 19 | [SQLITE_CONSTRAINT_PRIMARYKEY] | INSERT INTO t(id, name) VALUES(1, 'a'), (1, 'b')
            23503 | 19 | [SQLITE_CONSTRAINT_FOREIGNKEY] | INSERT INTO child VALUES(9)
            23502 | 19 | [SQLITE_CONSTRAINT_NOTNULL]    | INSERT INTO t(name) VALUES(NULL)
            23514 | 19 | [SQLITE_CONSTRAINT_CHECK]      | INSERT INTO t(name) VALUES('')
            22000 | 20 | [SQLITE_MISMATCH]              | INSERT INTO t(id, name) VALUES('x', 'a')
            22003 | 1  | [SQLITE_ERROR]                 | SELECT abs(-9223372036854775808)
            42000 | 1  | [SQLITE_ERROR]                 | SELEC 1
            42S01 | 1  | [SQLITE_ERROR]                 | CREATE TABLE t(a)
            42S02 | 1  | [SQLITE_ERROR]                 | SELECT * FROM nope
            42S22 | 1  | [SQLITE_ERROR]                 | INSERT INTO t(nope) VALUES(1)
            54000 | 18 | [SQLITE_TOOBIG]                | SELECT zeroblob(2000000000)
            0AS01 | 0  | VACUUM                         | VACUUM
            """)
    void a_failure_has_a_standard_sqlstate_and_the_sqlite_code(String state, int code, String start, String sql) {
        SQLException failure = assertState(state, () -> update(connection, sql));
        assertThat(failure.getErrorCode()).isEqualTo(code);
        assertThat(failure.getMessage()).startsWith(start);
    }

    @Test
    void close_on_completion_ignores_a_result_that_the_next_query_closes() throws SQLException {
        try (Statement statement = connection.createStatement()) {
            ResultSet first = statement.executeQuery("SELECT 1");
            assertState("24000", () -> first.getInt(1));
            statement.closeOnCompletion();
            ResultSet second = statement.executeQuery("SELECT 2");
            assertThat(first.isClosed()).isTrue();
            assertThat(second.getStatement()).isSameAs(statement.unwrap(Statement.class));
            assertState("42S22", () -> second.findColumn("nope"));
            second.close();
            assertState("HY010", () -> statement.execute("SELECT 3"));
        }
    }

    @Test
    void a_scrollable_result_set_is_downgraded_with_a_warning() throws SQLException {
        try (Statement statement =
                connection.createStatement(ResultSet.TYPE_SCROLL_INSENSITIVE, ResultSet.CONCUR_READ_ONLY)) {
            assertThat(connection.getWarnings().getMessage()).contains("forward-only");
            assertState("0AS02", () -> statement.executeQuery("SELECT 1").last());
            connection.clearWarnings();
            assertThat((Throwable) connection.getWarnings()).isNull();
        }
    }

    private static <T> T read(Object value, Class<T> type) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement("SELECT ?")) {
            statement.setObject(1, value);
            ResultSet row = statement.executeQuery();
            row.next();
            return row.getObject(1, type);
        }
    }

    /**
     * Spring tries the driver's conversion first, and converts the value itself if that fails. The SQLSTATE must not be
     * 0A000, which would make HikariCP close the connection.
     */
    @Test
    void an_unsupported_conversion_has_a_state_that_does_not_make_a_pool_close_the_connection() {
        assertState("0AS02", () -> read("EUR", Currency.class));
    }

    @Test
    void amounts_of_time_and_partial_dates_survive_a_round_trip() throws SQLException {
        for (Object value : List.of(
                Duration.ofHours(1),
                Period.ofDays(3),
                Year.of(2024),
                YearMonth.of(2024, 2),
                MonthDay.of(2, 29),
                ZoneOffset.ofHours(2))) {
            assertThat(read(value, value.getClass())).isEqualTo(value);
        }
        assertThat(read("Asia/Tokyo", ZoneId.class)).isEqualTo(ZoneId.of("Asia/Tokyo"));
        assertState("22007", () -> read("an hour", Duration.class));
    }

    @Test
    void all_iso_offsets_are_read_and_impossible_dates_are_refused() throws SQLException {
        for (String offset : List.of("+02", "+0200", "+02:00", " +02:00")) {
            assertThat(read("2000-01-01 02:15:30.5" + offset, Instant.class)).isEqualTo("2000-01-01T00:15:30.500Z");
        }
        for (Object value : List.of("2023-02-31", "2023-02-31 00:00:00", "2023-02-31 00:00:00.000", 1.7e12)) {
            assertState("22008", () -> read(value, Timestamp.class));
            assertState("22008", () -> read(value, LocalDate.class));
        }
    }

    @Test
    void a_key_is_generated_although_the_statement_ends_in_an_open_comment() throws SQLException {
        assertThat(keys("INSERT INTO t(name) VALUES('a') /* open")).isEqualTo("1: 1");
    }

    @Test
    void a_repeated_query_follows_changes_of_the_rows_and_the_schema() throws SQLException {
        String all = "SELECT * FROM t";
        update(connection, "INSERT INTO t(name) VALUES('a')");
        assertThat(query(connection, all)).isEqualTo("1,a,7");

        update(connection, "UPDATE t SET n = 8");
        assertThat(query(connection, all)).isEqualTo("1,a,8");

        update(connection, "ALTER TABLE t RENAME n TO m; ALTER TABLE t ADD extra DEFAULT 9");
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(all)) {
            assertThat(row.next()).isTrue();
            assertThat(row.getInt("m") + row.getInt("extra")).isEqualTo(17);
        }
    }

    @Test
    void a_query_can_be_open_twice_and_runs_again_after_an_error_or_an_early_close() throws SQLException {
        update(connection, "INSERT INTO t(name) VALUES('a'), ('b'), ('c')");
        String sql = "SELECT name, abs(?) FROM t ORDER BY id";
        try (Connection reader = cluster.connect(Route.REMOTE);
                PreparedStatement one = reader.prepareStatement(sql);
                PreparedStatement other = reader.prepareStatement(sql)) {
            reader.setAutoCommit(false);
            reader.setReadOnly(true);
            one.setFetchSize(1);
            one.setLong(1, -1);
            other.setLong(1, -2);
            assertThat(rows(other.executeQuery())).isEqualTo("a,2 b,2 c,2");
            try (ResultSet open = one.executeQuery()) {
                assertThat(open.next()).isTrue();
                assertThat(rows(other.executeQuery())).isEqualTo("a,2 b,2 c,2");
                assertThat(rows(open)).isEqualTo("b,1 c,1");
            }
            one.executeQuery().close();
            other.setLong(1, Long.MIN_VALUE);
            assertThatThrownBy(other::executeQuery).hasMessageContaining("overflow");
            reader.commit();
            update(connection, "DELETE FROM t WHERE name = 'b'");

            assertThat(rows(one.executeQuery())).isEqualTo("a,1 c,1");
        }
    }
}
