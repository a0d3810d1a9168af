package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.query;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.sql.JdbcCluster.Route;
import dev.multipaxos.sql.store.Readers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests transactions that block writers, and readers that keep SQLite's write-ahead log (WAL) from shrinking. */
@Tag("slow")
class BlockedStoreTest {
    private static final long MIB = 1 << 20;

    @TempDir
    private Path directory;

    private static List<String> blockers(JdbcCluster cluster) {
        return cluster.leader().node().status().health().problems().stream()
                .filter(problem -> problem.reason() == NodeHealth.Reason.STORE_BLOCKED)
                .map(NodeHealth.Problem::what)
                .toList();
    }

    @Test
    void health_reports_a_transaction_that_blocks_writers_and_only_the_log_has_its_statement() throws SQLException {
        try (Warnings log = new Warnings();
                JdbcCluster cluster = new JdbcCluster(directory, 1);
                Connection holder = cluster.connect(Route.REMOTE);
                Connection writer = cluster.connect(Route.LEADER, "lockTimeout=50ms")) {
            update(holder, "CREATE TABLE card(owner, pin)");
            update(holder, "BEGIN IMMEDIATE; INSERT INTO card VALUES('Ada', 4711); DELETE FROM card");
            assertState("40001", () -> update(writer, "DELETE FROM card"));
            Await.until("a warning", () -> !blockers(cluster).isEmpty());
            assertThat(blockers(cluster))
                    .singleElement()
                    .asString()
                    .contains("write lock")
                    .doesNotContain("card");
            assertThat(log.lines())
                    .filteredOn(line -> line.contains("INSERT INTO card VALUES(?, ?)"))
                    .hasSize(1);
            assertThat(cluster.leader().node().status().health().isReady()).isTrue();
            update(holder, "COMMIT");
            assertThat(blockers(cluster)).isEmpty();
        }
    }

    /** A reader ends only when another one has begun, or is being held back. */
    @ParameterizedTest
    @EnumSource(
            value = Route.class,
            names = {"LEADER", "REMOTE"})
    void the_wal_is_truncated_although_short_readers_always_overlap(Route route) throws Exception {
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try (JdbcCluster cluster = new JdbcCluster(directory, 1);
                Connection writer = cluster.connect(Route.LEADER);
                Connection even = cluster.connect(route);
                Connection odd = cluster.connect(route)) {
            update(writer, "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
            List<Connection> readers = List.of(even, odd);
            for (Connection reader : readers) {
                reader.setReadOnly(true);
                reader.setAutoCommit(false);
            }
            Path sql = directory.resolve("member-1/sql");
            Path wal = wal(sql);
            long largest = 0;
            for (int round = 0; largest < 64 * MIB || wal.toFile().length() >= largest; round++) {
                Connection next = readers.get(round % 2);
                Future<String> begun = thread.submit(() -> query(next, "SELECT count(*) FROM t"));
                Await.until(
                        "a read begins or waits",
                        () -> begun.isDone()
                                || !cluster.leader().readers().admission().isDone());
                readers.get(1 - round % 2).commit();
                begun.get();
                update(writer, "REPLACE INTO t VALUES(1, zeroblob(" + (500_000 + round) + "))");
                largest = wal.equals(wal(sql)) ? Math.max(largest, wal.toFile().length()) : 0;
                wal = wal(sql);
                assertThat(round).as("the rounds without a truncation").isLessThan(2_000);
            }
            assertThat(wal).as("the log was truncated, and not replaced").exists();
        } finally {
            thread.shutdown();
        }
    }

    @Test
    void a_long_reader_is_reported_and_a_new_file_ends_the_growth_of_the_wal() throws Exception {
        try (LocalMember member = LocalMember.upgraded(directory, new ArrayList<>())) {
            member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
            try (Readers.Reader reader = member.machine().readers().begin()) {
                for (int round = 0; round < 10; round++) {
                    member.update("REPLACE INTO t VALUES(1, zeroblob(?))", 8 * MIB + round);
                }
                member.machine().checkpoint();
                assertThat(member.machine().storeBlockers())
                        .singleElement()
                        .asString()
                        .contains("db-1-wal", "cannot shrink");
                member.machine().compact();
                assertThat(wal(directory).toFile().length()).isLessThan(MIB);
                assertThat(member.machine().storeBlockers())
                        .as("the reader still keeps the old files")
                        .hasSize(1);
                assertThat(query(reader.connection(), "SELECT count(*) FROM t")).isEqualTo("0");
            }
            assertThat(member.machine().storeBlockers()).isEmpty();
            assertThat(member.query("SELECT id FROM t")).hasSize(1);
        }
    }

    private static Path wal(Path sql) throws IOException {
        return sql.resolve(Files.readString(sql.resolve("CURRENT")).strip() + "-wal");
    }
}
