package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.query;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.sql.JdbcCluster.Route;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.text.Pragmas;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.sqlite.SQLiteConfig;

class PragmasTest {
    private static final String WRITE = "INSERT INTO t VALUES(1)";
    private static JdbcCluster cluster;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = new JdbcCluster(directory, 1);
        cluster.leader().migrate("1", "CREATE TABLE t(n)");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void every_pragma_of_the_bundled_sqlite_is_classified() {
        assertThat(cluster.leader().query(Consistency.LOCAL, "PRAGMA pragma_list"))
                .hasSizeGreaterThan(60)
                .extracting(row -> row.getString("name"))
                .allMatch(Pragmas::isKnown);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            journal_mode = DELETE | journal_mode   | wal
            synchronous = OFF     | synchronous    | 2
            secure_delete = OFF   | secure_delete  | 1
            encoding = 'UTF-8'    | encoding       | UTF-8
            locking_mode = NORMAL | locking_mode   | normal
            count_changes = OFF   | count_changes  | 0
            temp_store = MEMORY   | temp_store     | 0
            trusted_schema = ON   | trusted_schema | 1
            wal_checkpoint        | query_only     | 0
            optimize = 0x10002    | busy_timeout   | null
            busy_timeout = 5000   | busy_timeout   | 5000
            busy_timeout(0)       | busy_timeout   | 100
            main.QUERY_ONLY = yes | query_only     | 1
            """)
    void an_accepted_pragma_reads_back_the_value_in_effect(String set, String read, String value) throws SQLException {
        try (Connection connection = cluster.connect(Route.LEADER)) {
            update(connection, "PRAGMA " + set);
            assertThat(query(connection, "PRAGMA " + read)).isEqualTo(value);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            case_sensitive_like = ON | GLOB
            hard_heap_limit = 1000   | whole member
            max_page_count = 1000    | page_count
            query_only = perhaps     | ON or OFF
            key = 'secret'           | no such pragma
            """)
    void a_pragma_whose_promise_would_not_hold_is_refused(String pragma, String advice) throws SQLException {
        try (Connection connection = cluster.connect(Route.LEADER)) {
            assertThat(assertState("0AS01", () -> update(connection, "PRAGMA " + pragma))
                            .getMessage())
                    .contains(advice);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            trusted_schema = OFF     | Review the views
            cell_size_check = ON     | integrity_check
            locking_mode = EXCLUSIVE | BEGIN IMMEDIATE
            encoding = 'UTF-16'      | UTF-8
            count_changes = 1        | update count
            legacy_file_format = ON  | no longer writes
            wal_checkpoint(TRUNCATE) | take a backup
            main.wal_checkpoint=FULL | take a backup
            temp.user_version = 1    | only the database main
            busy_timeout = soon      | milliseconds
            integrity_chek           | no such pragma
            """)
    void a_pragma_that_an_earlier_release_accepted_is_ignored_with_a_warning(String pragma, String advice)
            throws SQLException {
        try (Connection connection = cluster.connect(Route.REMOTE);
                PreparedStatement statement = connection.prepareStatement("PRAGMA " + pragma)) {
            statement.execute();
            assertThat(statement.getWarnings().getMessage()).contains(pragma, "is ignored", advice);
            assertThat(connection.getWarnings().getMessage()).contains(advice);
            assertThat(query(connection, "PRAGMA user_version")).isEqualTo("0");
        }
        assertThat(cluster.leader().migrate(pragma, "PRAGMA " + pragma, WRITE)).isTrue();
    }

    @Test
    void an_ignored_pragma_responds_with_the_value_in_effect_if_sqlite_would() throws SQLException {
        try (Connection connection = cluster.connect(Route.LEADER, "lockTimeout=7s")) {
            assertThat(query(connection, "PRAGMA busy_timeout = OFF")).isEqualTo("7000");
            assertThat(query(connection, "PRAGMA locking_mode = EXCLUSIVE")).isEqualTo("normal");
        }
    }

    @Test
    void a_client_logs_each_ignored_pragma_once() {
        try (SqlClient client = SqlClient.connect(cluster.addresses());
                Warnings log = new Warnings()) {
            SqlBatch batch =
                    new SqlBatch().update("PRAGMA trusted_schema = OFF").update("PRAGMA wal_checkpoint(FULL)");
            client.execute(batch);
            client.execute(batch);
            assertThat(log.lines())
                    .filteredOn(line -> line.contains("is ignored"))
                    .hasSize(2);
        }
    }

    @Test
    void query_only_belongs_to_one_connection_and_outlasts_the_resets_of_a_pool() throws SQLException {
        try (Connection connection = cluster.connect(Route.REMOTE);
                Connection other = cluster.connect(Route.REMOTE)) {
            update(connection, "PRAGMA query_only = ON");
            connection.setReadOnly(false);
            assertThat(assertState("25006", () -> update(connection, WRITE)).getErrorCode())
                    .isEqualTo(8);
            assertState("25006", () -> update(connection, "BEGIN IMMEDIATE"));
            assertState("25006", () -> update(connection, "PRAGMA user_version = 1; DROP TABLE t"));
            assertThat(update(other, WRITE)).isOne();
            connection.setAutoCommit(false);
            update(connection, "PRAGMA query_only = OFF");
            assertThat(update(connection, WRITE)).isOne();
            update(connection, "PRAGMA query_only = ON");
            assertState("25006", () -> update(connection, WRITE));
            connection.commit();
        }
        try (Connection next = cluster.connect(Route.REMOTE)) {
            assertThat(update(next, WRITE)).isOne();
        }
    }

    @Test
    void query_only_lasts_to_the_end_of_a_function_batch_migration_or_script(@TempDir Path directory)
            throws IOException {
        SqlDatabase database = cluster.leader();
        String on = "PRAGMA query_only = ON";
        Path script = Files.writeString(directory.resolve("script.sql"), on + ";" + WRITE + ";");
        assertThatThrownBy(() -> database.transact(sql -> sql.update(on) + sql.update(WRITE)))
                .hasMessageContaining("query_only is on");
        assertThatThrownBy(() -> database.migrate("2", on, WRITE)).hasMessageContaining("query_only is on");
        assertThatThrownBy(() -> database.runScript(script)).hasMessageContaining("query_only is on");
        try (SqlClient client = SqlClient.connect(cluster.addresses())) {
            assertThatThrownBy(() -> client.execute(new SqlBatch().update(on).update(WRITE)))
                    .hasMessageContaining("query_only is on");
            SqlBatch batch = new SqlBatch().update(WRITE).update(on).query("PRAGMA query_only");
            assertThat(client.execute(batch).get(2).rows().get(0).getLong("query_only"))
                    .isOne();
        }
        assertThat(database.<Long, RuntimeException>transact(sql -> sql.update(WRITE)))
                .isOne();
    }

    @Test
    void the_leader_refuses_query_only_from_a_custom_client(@TempDir Path directory) throws IOException {
        try (LocalMember member = LocalMember.upgraded(directory, new ArrayList<>())) {
            Write write = Write.newBuilder()
                    .setCaller(1)
                    .setTransaction(1)
                    .addStatements(Statement.newBuilder().setSql("PRAGMA query_only = ON"))
                    .setEnd(Write.End.COMMIT)
                    .build();
            assertThat(member.endpoint().open(1).write(write).getFailure().getMessage())
                    .contains("upgrade the client");
        }
    }

    @Test
    void busy_timeout_limits_the_wait_for_the_write_lock() throws SQLException {
        try (Connection holder = cluster.connect(Route.LEADER);
                Connection waiter = cluster.connect(Route.LEADER, "lockTimeout=600m")) {
            update(holder, "BEGIN IMMEDIATE; " + WRITE);
            update(waiter, "PRAGMA busy_timeout = 123");
            assertThat(assertState("40001", () -> update(waiter, WRITE)).getMessage())
                    .contains("123 ms");
        }
    }

    @Test
    void data_version_changes_when_another_connection_commits() throws SQLException {
        try (Connection watcher = cluster.connect(Route.LEADER);
                Connection writer = cluster.connect(Route.LEADER)) {
            String before = query(watcher, "PRAGMA data_version");
            assertThat(query(writer, "PRAGMA data_version")).isEqualTo(before);
            update(writer, WRITE);
            assertThat(query(watcher, "PRAGMA data_version")).isNotEqualTo(before);
        }
    }

    @Test
    void foreign_keys_in_a_transaction_gives_a_warning() throws SQLException {
        try (Connection connection = cluster.connect(Route.LEADER)) {
            update(connection, "PRAGMA foreign_keys = OFF");
            assertThat((Throwable) connection.getWarnings()).isNull();
            connection.setAutoCommit(false);
            update(connection, "PRAGMA foreign_keys = ON");
            assertThat(connection.getWarnings().getMessage()).contains("no effect");
        }
    }

    @Test
    void the_properties_of_sqlite_jdbc_are_treated_like_pragmas() throws SQLException {
        SQLiteConfig config = new SQLiteConfig();
        config.enforceForeignKeys(false);
        config.enableRecursiveTriggers(true);
        config.setJournalMode(SQLiteConfig.JournalMode.WAL);
        config.setEncoding(SQLiteConfig.Encoding.UTF8);
        Properties properties = config.toProperties();
        properties.put("busy_timeout", 700);
        properties.put("query_only", true);
        try (Connection connection = DriverManager.getConnection(cluster.url("recursiveTriggers=false"), properties)) {
            assertThat(query(connection, "PRAGMA foreign_keys")).isEqualTo("0");
            assertThat(query(connection, "PRAGMA recursive_triggers")).isEqualTo("0");
            assertThat(query(connection, "PRAGMA busy_timeout")).isEqualTo("700");
            assertState("25006", () -> update(connection, WRITE));
        }
        properties.put("case_sensitive_like", "true");
        properties.put("user_version", 3);
        properties.put("trusted_schema", false);
        properties.put("query_only", "perhaps");
        try (Connection connection = DriverManager.getConnection(cluster.url(""), properties)) {
            List<String> warnings = new ArrayList<>();
            for (SQLWarning warning = connection.getWarnings(); warning != null; warning = warning.getNextWarning()) {
                warnings.add(warning.getMessage());
            }
            assertThat(String.join("\n", warnings)).contains("GLOB", "in a migration", "Review the views", "ON or OFF");
            assertThat(query(connection, "PRAGMA user_version")).isEqualTo("0");
        }
    }
}
