package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AutomaticStartTest {
    private final List<String> addresses = Ports.freeAddresses(2);

    @TempDir
    Path directory;

    @Test
    void a_statement_reports_why_the_member_is_waiting() {
        try (SqlDatabase database = SqlDatabase.builder(directory)
                .cluster("db", addresses, addresses.get(0))
                .node(node -> node.timing(Timing.defaults().withCallDeadline(Duration.ofSeconds(1))))
                .start()) {
            assertThatThrownBy(() -> database.query(Consistency.LINEARIZABLE, "SELECT 1"))
                    .hasMessageContaining("waiting for its cluster");
        }
    }

    @Test
    void a_backup_that_was_restored_to_the_parent_directory_prevents_a_bootstrap() throws IOException {
        Files.createFile(directory.resolve("IDENTITY"));

        assertThatThrownBy(() -> SqlDatabase.builder(directory).cluster("db", addresses, addresses.get(0)))
                .hasMessageContaining("expects in " + directory.resolve("log"));
    }

    private SqlDatabase startAlone(int id) {
        SqlDatabase database = SqlDatabase.builder(directory.resolve("db-" + id))
                .member(id, Membership.of(id + "=" + addresses.get(0)))
                .start();
        database.migrate("1", "CREATE TABLE t(a)");
        return database;
    }

    @Test
    @SuppressWarnings("try") // The old connection only keeps its client open.
    @Tag("slow")
    void new_connections_reach_a_recreated_cluster_while_an_old_connection_is_open() throws SQLException {
        String url = "jdbc:multipaxos://" + addresses.get(0);
        SqlDatabase first = startAlone(1);
        try (first;
                Connection old = DriverManager.getConnection(url)) {
            first.close();
            try (SqlDatabase second = startAlone(2)) {
                assertThatThrownBy(() -> DriverManager.getConnection(url)).isInstanceOf(SQLException.class);
                try (Connection fresh = DriverManager.getConnection(url)) {
                    assertThat(fresh.isValid(30)).isTrue();
                }
            }
        }
    }
}
