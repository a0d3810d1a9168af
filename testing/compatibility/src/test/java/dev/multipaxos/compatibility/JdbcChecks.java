package dev.multipaxos.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.SqlDataSource;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;

/**
 * Uses the database of a {@link SqlService} through JDBC. Writes through JDBC need version 2 of the database's command
 * format, so they are refused until an upgrade has switched the database to that version.
 */
final class JdbcChecks {
    private final DataSource source;

    JdbcChecks(String addresses) {
        source = new SqlDataSource("jdbc:multipaxos://" + addresses);
    }

    void assertWritesAreRefused() {
        assertThatThrownBy(() -> execute("DELETE FROM step"))
                .isInstanceOf(SQLException.class)
                .hasMessageContaining("Finish the rolling upgrade");
    }

    /**
     * Creates a trigger that counts the rows inserted into the table {@code step}, which has one row for each client
     * write.
     */
    void createTrigger() throws SQLException {
        execute(
                "CREATE TABLE tally AS SELECT count(*) AS steps, 0 AS writes FROM step",
                "CREATE TRIGGER count_steps AFTER INSERT ON step BEGIN UPDATE tally SET steps = steps + 1; END");
    }

    /**
     * Writes without a pause while a task runs, to keep the database's write lock busy. Each write updates the row that
     * the trigger of {@link #createTrigger} also updates.
     */
    void writeWithoutPauseDuring(Runnable task) throws SQLException {
        CompletableFuture<?> running = CompletableFuture.runAsync(task);
        long writes = 0;
        try (Connection connection = source.getConnection();
                Statement statement = connection.createStatement()) {
            do {
                writes += statement.executeUpdate("UPDATE tally SET writes = writes + 1");
            } while (!running.isDone());
        }
        running.join();
        assertThat(number("SELECT writes FROM tally")).isEqualTo(writes);
    }

    /** Checks that a trigger from {@link #createTrigger} has counted every write once. */
    void assertTriggerCountedEachStep() throws SQLException {
        assertThat(number("SELECT steps FROM tally")).isEqualTo(number("SELECT count(*) FROM step"));
    }

    private void execute(String... transaction) throws SQLException {
        try (Connection connection = source.getConnection();
                Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            for (String sql : transaction) {
                statement.execute(sql);
            }
            connection.commit();
        }
    }

    private long number(String query) throws SQLException {
        try (Connection connection = source.getConnection();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            assertThat(rows.next()).isTrue();
            return rows.getLong(1);
        }
    }
}
