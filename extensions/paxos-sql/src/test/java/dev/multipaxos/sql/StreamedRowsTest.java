package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.jdbc.SessionDataSource;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.util.ArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Later pages exceed the fetch size, which must not cost a caller the rows that it asks for. */
@Timeout(60)
class StreamedRowsTest {
    private static final String NUMBERS = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) ";

    private LocalMember member;
    private Connection connection;
    private Statement statement;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException, SQLException {
        member = LocalMember.upgraded(directory, new ArrayList<>());
        connection = new SessionDataSource(member.sessions(), "").getConnection();
        statement = connection.createStatement();
        statement.setFetchSize(10);
    }

    @AfterEach
    void stop() throws SQLException {
        connection.close();
        member.close();
    }

    private static void read(ResultSet rows, int count) throws SQLException {
        for (int row = 1; row <= count; row++) {
            assertThat(rows.next()).isTrue();
            assertThat(rows.getInt(1)).isEqualTo(row);
        }
    }

    @Test
    void a_caller_that_stops_well_before_an_endless_search_does_not_wait_for_it() throws SQLException {
        statement.setQueryTimeout(90); // longer than this test may take
        try (ResultSet rows = statement.executeQuery(NUMBERS + "SELECT i FROM n WHERE i <= 60")) {
            read(rows, 45);
        }
    }

    @Test
    void an_error_is_reported_at_its_row() throws SQLException {
        try (ResultSet rows = statement.executeQuery(NUMBERS + "SELECT iif(i = 506, json('{'), i) FROM n")) {
            read(rows, 505);
            assertThatThrownBy(rows::next).isInstanceOf(SQLException.class).hasMessageContaining("malformed JSON");
        }
        try (ResultSet rows = statement.executeQuery("SELECT 1")) {
            read(rows, 1);
        }
    }

    @Test
    void a_timeout_is_reported_after_the_rows_that_were_found() throws SQLException {
        statement.setQueryTimeout(1);
        try (ResultSet rows = statement.executeQuery(NUMBERS + "SELECT i FROM n WHERE i <= 505")) {
            read(rows, 505);
            assertThatThrownBy(rows::next).isInstanceOf(SQLTimeoutException.class);
        }
    }
}
