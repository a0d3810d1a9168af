package dev.multipaxos.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.SqlDataSource;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;

/** Uses the database of a {@link SqlService} through JDBC. */
final class JdbcChecks {
    private final DataSource source;

    JdbcChecks(String addresses) {
        source = new SqlDataSource("jdbc:multipaxos://" + addresses);
    }

    /**
     * Creates a trigger that counts the rows inserted into the table {@code step}, which has one row for each client
     * write.
     */
    void createTrigger() throws SQLException {
        execute(
                "CREATE TABLE tally AS SELECT count(*) AS steps FROM step",
                "CREATE TRIGGER count_steps AFTER INSERT ON step BEGIN UPDATE tally SET steps = steps + 1; END");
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
