package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.query;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.sql.JdbcCluster.Route;
import dev.multipaxos.sql.store.Readers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
    void health_names_the_transaction_that_blocks_writers_without_its_values() throws SQLException {
        try (JdbcCluster cluster = new JdbcCluster(directory, 1);
                Connection holder = cluster.connect(Route.REMOTE);
                Connection writer = cluster.connect(Route.LEADER, "lockTimeout=50ms")) {
            update(holder, "CREATE TABLE card(owner, pin)");
            update(holder, "BEGIN IMMEDIATE; INSERT INTO card VALUES('Ada', 4711); DELETE FROM card");
            assertState("40001", () -> update(writer, "DELETE FROM card"));
            Await.until("a warning", () -> !blockers(cluster).isEmpty());
            assertThat(blockers(cluster))
                    .singleElement()
                    .asString()
                    .contains("write lock", "INSERT INTO card VALUES(?, ?)");
            assertThat(cluster.leader().node().status().health().isReady()).isTrue();
            update(holder, "COMMIT");
            assertThat(blockers(cluster)).isEmpty();
        }
    }

    /** Each reader spans 8 MiB of writes, so no checkpoint ever comes close to the end of the WAL. */
    @Test
    void the_wal_stays_short_although_short_readers_always_overlap() throws Exception {
        List<Readers.Reader> open = new CopyOnWriteArrayList<>();
        try (LocalMember member = new LocalMember(directory, new ArrayList<>(), moment -> {
            if (moment.equals("the writer waits for readers")) {
                open.forEach(Readers.Reader::close);
            }
        })) {
            member.upgrade();
            member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
            long largest = 0;
            for (int round = 0; round < 25 || walBytes() > 32 * MIB; round++) {
                overlap(member, open);
                member.update("REPLACE INTO t VALUES(1, zeroblob(?))", 8 * MIB + round);
                member.machine().checkpoint();
                member.query("SELECT 1"); // waits for the apply thread
                largest = Math.max(largest, walBytes());
                assertThat(round).as("the rounds until a truncation").isLessThan(60);
            }
            assertThat(largest).isGreaterThan(64 * MIB);
            assertThat(member.machine().storeBlockers()).isEmpty();
        }
    }

    private static void overlap(LocalMember member, List<Readers.Reader> open) throws SQLException {
        Readers.Reader next = member.machine().readers().begin();
        open.forEach(Readers.Reader::close);
        open.clear();
        open.add(next);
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
                assertThat(walBytes()).isLessThan(MIB);
                assertThat(member.machine().storeBlockers())
                        .as("the reader still keeps the old files")
                        .hasSize(1);
                assertThat(query(reader.connection(), "SELECT count(*) FROM t")).isEqualTo("0");
            }
            assertThat(member.machine().storeBlockers()).isEmpty();
            assertThat(member.query("SELECT id FROM t")).hasSize(1);
        }
    }

    private long walBytes() throws IOException {
        String file = Files.readString(directory.resolve("CURRENT")).strip();
        return directory.resolve(file + "-wal").toFile().length();
    }
}
