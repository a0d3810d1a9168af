package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.query;
import static dev.multipaxos.sql.JdbcCluster.rows;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Transactions whose inserted rows get other rowids when the next leader replays them. */
class ReplayedRowidsTest {
    private static final String NAMES = "SELECT rowid, name FROM t ORDER BY rowid";

    private static Trio trio;

    private Connection connection;
    private Connection other;
    private Statement insert;

    @BeforeAll
    static void start(@TempDir Path directory) {
        trio = Trio.withStableLeader(directory);
        trio.member(1).migrate("1", "CREATE TABLE t(name TEXT PRIMARY KEY)", "CREATE TABLE child(parent)");
    }

    @AfterAll
    static void stop() {
        trio.close();
    }

    @BeforeEach
    void connect() throws SQLException {
        connection = trio.member(1).dataSource().getConnection();
        other = trio.member(1).dataSource().getConnection();
        update(other, "DELETE FROM t; DELETE FROM child");
        connection.setAutoCommit(false);
        insert = connection.createStatement();
    }

    @AfterEach
    void disconnect() throws SQLException {
        connection.close();
        other.close();
    }

    /** Makes the leader lose the open transaction, and lets another transaction take the next rowid. */
    private void overtake(String name) throws SQLException {
        trio.changeLeader();
        update(other, "INSERT INTO t VALUES('" + name + "')");
    }

    @Test
    void a_rowid_that_the_application_has_not_read_may_change() throws SQLException {
        insert.executeUpdate("INSERT INTO t VALUES('mine')");
        overtake("other");
        connection.commit();

        assertThat(query(other, NAMES)).isEqualTo("1,other 2,mine");
        assertThat(rows(insert.getGeneratedKeys())).isEqualTo("2");
        assertThat(query(connection, "SELECT last_insert_rowid()")).isEqualTo("2");
    }

    @Test
    void the_generated_keys_of_a_batch_are_updated_after_every_replay() throws SQLException {
        assertState("42S02", () -> update(connection, "DELETE FROM missing"));
        insert.addBatch("INSERT INTO t VALUES('a')");
        insert.addBatch("INSERT INTO child VALUES(last_insert_rowid())");
        insert.addBatch("INSERT INTO t VALUES('b')");
        insert.executeBatch();
        overtake("first");
        assertThat(query(connection, "SELECT count(*) FROM child")).isEqualTo("1");
        overtake("second");
        connection.commit();

        assertThat(query(other, NAMES)).isEqualTo("1,first 2,second 3,a 4,b");
        assertThat(query(other, "SELECT parent FROM child")).isEqualTo("3");
        assertThat(rows(insert.getGeneratedKeys())).isEqualTo("3 1 4");
    }

    @Test
    void a_replay_updates_last_insert_rowid_even_if_a_later_statement_has_failed() throws SQLException {
        assertState("23505", () -> update(connection, "INSERT INTO t VALUES('mine'); INSERT INTO t VALUES('mine')"));
        overtake("other");
        connection.commit();

        assertThat(query(connection, "SELECT last_insert_rowid()")).isEqualTo("2");
    }

    @Test
    void the_rowid_may_change_if_the_application_has_read_only_a_different_key() throws SQLException {
        String name = "n".repeat(300); // Only the digest of a large result is kept.
        insert.executeUpdate("INSERT INTO t VALUES('" + name + "')", Statement.RETURN_GENERATED_KEYS);
        assertThat(rows(insert.getGeneratedKeys())).isEqualTo(name);
        overtake("other");
        connection.commit();

        assertThat(query(other, NAMES)).isEqualTo("1,other 2," + name);
    }

    @Test
    void a_rowid_that_was_read_as_a_generated_key_must_not_change() throws SQLException {
        insert.executeUpdate("INSERT INTO t VALUES('mine')");
        assertThat(rows(insert.getGeneratedKeys())).isEqualTo("1");

        assertConflictWhenOvertaken();
    }

    @Test
    void a_rowid_that_was_read_by_a_query_must_not_change() throws SQLException {
        insert.executeUpdate("INSERT INTO t VALUES('mine')");
        assertThat(query(connection, "SELECT last_insert_rowid()")).isEqualTo("1");

        assertConflictWhenOvertaken();
    }

    private void assertConflictWhenOvertaken() throws SQLException {
        overtake("other");
        assertState("40001", connection::commit);
        assertThat(query(other, NAMES)).isEqualTo("1,other");
    }
}
