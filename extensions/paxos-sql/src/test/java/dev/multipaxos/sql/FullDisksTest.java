package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.query;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DiskSpace.Level;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The members' storages report less free space than they have. {@code DiskGuardTest} has the rules for statements. */
@Tag("slow")
class FullDisksTest {
    private static final DiskSpace FULL = new DiskSpace(Level.FULL, 100 << 20);
    private static final String INSERT = "INSERT INTO t VALUES(0)";

    private Trio trio;

    @BeforeEach
    void start(@TempDir Path directory) {
        trio = new Trio(
                directory,
                member -> member.node(node -> node.timing(Trio.STABLE
                        .withElectionTimeout(Duration.ofSeconds(1))
                        .withCallDeadline(Duration.ofMinutes(1)))));
        trio.awaitBootstrap();
        trio.member(1).migrate("1", "CREATE TABLE t(n); INSERT INTO t VALUES(1), (2), (3); CREATE TABLE old(n)");
        IntStream.of(1, 2, 3).forEach(id -> trio.member(id).query(Consistency.LINEARIZABLE, "SELECT * FROM t"));
    }

    @AfterEach
    void stop() {
        trio.close();
    }

    /** Sets the free space of members, and waits until they have noticed it. */
    private void pretend(DiskSpace space, int... ids) {
        IntStream.of(ids).forEach(id -> trio.log(id).pretend(space));
        for (int id : ids) {
            Await.until(
                    "the measurement",
                    () -> trio.member(id).node().status().storage().disk().equals(space));
        }
    }

    /** Repeats a statement until it is refused with this text, or, if the text is empty, until it is accepted. */
    private void awaitOutcome(int id, String sql, String refusal) {
        Await.until("the outcome '" + refusal + "'", () -> {
            try {
                trio.member(id).transact(run -> run.update(sql));
                return refusal.isEmpty();
            } catch (PaxosException.DiskFull e) {
                return !refusal.isEmpty() && String.valueOf(e.getMessage()).contains(refusal);
            }
        });
    }

    private void awaitNoOldTable(int id) {
        String sql = "SELECT 1 FROM sqlite_schema WHERE name = 'old'";
        Await.until(
                "the DROP", () -> trio.member(id).query(Consistency.LOCAL, sql).isEmpty());
    }

    @Test
    void a_cluster_that_restarts_on_full_disks_reads_deletes_and_later_writes_again() throws SQLException {
        pretend(FULL, 1, 2, 3);
        IntStream.of(1, 2, 3).forEach(trio::stop);
        IntStream.of(1, 2, 3).forEach(trio::restart);
        awaitOutcome(1, INSERT, "Only DELETE and DROP");
        awaitOutcome(1, "DROP TABLE old", "");
        IntStream.of(1, 2, 3).forEach(this::awaitNoOldTable);
        try (Connection connection = trio.member(2).dataSource().getConnection()) {
            SQLException full = assertState("53100", () -> update(connection, INSERT + ";" + INSERT));
            assertThat(full.getErrorCode()).isEqualTo(13);
            assertThat(full.getMessage()).contains("[SQLITE_FULL]", "the disk of node ");
            connection.setAutoCommit(false);
            assertState("53100", () -> update(connection, INSERT));
            connection.rollback();
            assertThat(query(connection, "SELECT count(*) FROM t WHERE n > 0")).isEqualTo("3");
            assertThat(update(connection, "DELETE FROM t WHERE n = 1")).isOne();
            connection.commit();
        }
        pretend(DiskSpace.PLENTY, 1, 2, 3);
        awaitOutcome(3, INSERT, "");
    }

    @Test
    void one_full_disk_stops_no_writes_and_catches_up_when_its_reserve_is_needed() {
        int full = trio.awaitLeader();
        int second = full % 3 + 1;
        int third = second % 3 + 1;
        pretend(FULL, full);
        Await.until("another leader", () -> trio.awaitLeader() != full);
        awaitOutcome(second, INSERT, "");
        pretend(FULL, second);
        awaitOutcome(third, INSERT, "Only DELETE and DROP");
        awaitOutcome(third, "DROP TABLE old", "");
        awaitNoOldTable(full);
    }

    @Test
    void the_application_in_a_full_member_reads_and_writes_through_the_leader() throws SQLException {
        int full = trio.awaitLeader() % 3 + 1;
        pretend(FULL, full);
        Await.until("another leader", () -> trio.awaitLeader() != full);
        awaitOutcome(full, INSERT, "");
        try (Connection connection = trio.member(full).dataSource().getConnection()) {
            assertThat(update(connection, "DELETE FROM t WHERE n = 1")).isOne();
            connection.setReadOnly(true);
            connection.setAutoCommit(false);
            assertThat(query(connection, "SELECT n FROM t")).isEqualTo("2 3 0");
            pretend(DiskSpace.PLENTY, full);
            assertThat(query(connection, "SELECT count(*) FROM t")).isEqualTo("3");
            connection.commit();
        }
    }

    @Test
    void reads_work_on_disks_without_any_space() {
        pretend(new DiskSpace(Level.FULL, 0), 1, 2, 3);
        awaitOutcome(1, "DELETE FROM t WHERE n = 0", "no space even for a deletion");
        assertThat(trio.member(2).query(Consistency.LINEARIZABLE, "SELECT n FROM t"))
                .hasSize(3);
        assertThatThrownBy(() -> trio.member(3).transact(sql -> sql.update(INSERT)))
                .isInstanceOf(PaxosException.DiskFull.class);
    }

    @Test
    void a_transaction_that_would_fill_the_disk_of_a_follower_is_refused() {
        pretend(new DiskSpace(Level.LOW, 5 << 20), 1, 2, 3);
        awaitOutcome(1, "REPLACE INTO t(rowid, n) VALUES(1, zeroblob(500000))", "Write less in one transaction");
        awaitOutcome(1, INSERT, "");
    }
}
