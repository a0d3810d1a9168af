package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.store.CrashPoints;
import dev.multipaxos.sql.store.Readers;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the node's journal and SQLite's WAL can be truncated even if readers overlap in time. */
class CheckpointsTest {
    private static final int SLOTS_MAX = 400;
    private static final String INSERT_100_MIB =
            "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 100)"
                    + " INSERT INTO t SELECT i, zeroblob(1 << 20) FROM n";

    private final List<List<Request>> log = new ArrayList<>();

    @Test
    void slots_become_durable_while_a_reader_is_open(@TempDir Path directory) throws Exception {
        try (LocalMember member = LocalMember.upgraded(directory, log)) {
            member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER)");
            try (Readers.Reader reader = member.machine().readers().begin()) {
                member.transact(sql -> sql.update("INSERT INTO t VALUES(1, 1)"));
                assertThat(member.machine().durableSlot()).isLessThan(3);
                member.machine().checkpoint();
                assertThat(member.machine().durableSlot()).isEqualTo(3);
                assertThat(reader.connection().isClosed()).isFalse();
            }
        }
    }

    /** SQLite commits slot 3 just after the checkpoint has fsynced the WAL, so that slot is not yet durable. */
    @Test
    void a_checkpoint_reports_only_the_fsynced_slots_as_durable(@TempDir Path directory) throws IOException {
        List<LocalMember> running = new ArrayList<>();
        CrashPoints another = moment -> {
            if (moment.equals("the log is forced") && !running.isEmpty()) {
                running.remove(0).transact(sql -> sql.update("INSERT INTO t VALUES(2, 2)"));
            }
        };
        try (LocalMember member = new LocalMember(directory, log, another)) {
            member.upgrade();
            member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER)");
            running.add(member);
            member.machine().checkpoint();
            assertThat(member.slot()).isEqualTo(3);
            assertThat(member.machine().durableSlot()).isEqualTo(2);
        }
    }

    @Test
    @Tag("slow")
    void the_wal_is_truncated_even_if_a_reader_is_always_open(@TempDir Path directory) throws Exception {
        List<Readers.Reader> open = new CopyOnWriteArrayList<>();
        CrashPoints ending = moment -> {
            if (moment.equals("the writer waits for readers")) {
                end(open);
            }
        };
        try (LocalMember member = new LocalMember(directory, log, ending)) {
            member.upgrade();
            member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER)");
            long before = 0;
            long now = size(directory);
            while (now > before) {
                Readers.Reader next = member.machine().readers().begin();
                end(open);
                open.add(next);
                member.machine().checkpoint();
                member.transact(sql -> sql.update("REPLACE INTO t VALUES(1, zeroblob(?))", 1_000_000 + log.size()));
                before = now;
                now = size(directory);
                assertThat(member.slot()).isLessThan(SLOTS_MAX);
            }
            end(open);
            assertThat(now).isLessThan(4 << 20);
            assertThat(before)
                    .as("WAL size while the readers prevented truncation")
                    .isGreaterThan(64 << 20);
        }
    }

    @Test
    @Tag("slow")
    void the_wal_shrinks_after_a_large_transaction_without_further_writes(@TempDir Path directory) throws Exception {
        try (LocalMember member = LocalMember.upgraded(directory, log)) {
            member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
            member.update(INSERT_100_MIB);
            assertThat(size(directory)).isGreaterThan(100 << 20);
            checkpointUntilWalIsEmpty(member, directory);
            assertThat(member.query("SELECT id FROM t")).hasSize(100);
        }
    }

    @Test
    @Tag("slow")
    void the_wal_shrinks_after_a_large_transaction_was_rolled_back(@TempDir Path directory) throws Exception {
        try (Trio trio = Trio.withStableLeader(directory)) {
            trio.member(1).migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
            int leader = trio.awaitLeader();
            Path files = trio.directory(leader).resolve("sql");
            assertThatThrownBy(() -> trio.member(leader).transact(sql -> {
                        sql.update(INSERT_100_MIB);
                        assertThat(size(files)).isGreaterThan(64 << 20);
                        throw new IOException("rolled back");
                    }))
                    .hasMessage("rolled back");
            Await.until("the WAL is small", () -> size(files) < 1 << 20);
            assertThat(trio.member(leader).query(Consistency.LINEARIZABLE, "SELECT id FROM t"))
                    .isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void a_checkpoint_does_not_disturb_the_transaction_that_holds_the_write_lock(@TempDir Path directory)
            throws Exception {
        try (LocalMember member = LocalMember.upgraded(directory, log)) {
            member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
            long slot = member.slot();
            List<Long> sizes = new ArrayList<>();
            assertThatThrownBy(() -> member.transact(sql -> {
                        sql.update(INSERT_100_MIB);
                        member.machine().checkpoint();
                        member.query("SELECT 1"); // waits for the apply thread
                        sizes.add(size(directory));
                        throw new IOException("rolled back");
                    }))
                    .hasMessage("rolled back");
            assertThat(member.machine().durableSlot()).isEqualTo(slot);
            assertThat(sizes).singleElement().matches(bytes -> bytes > 64 << 20);
        }
    }

    @Test
    @Tag("extended")
    void an_open_reader_delays_wal_truncation_but_not_transactions(@TempDir Path directory) throws Exception {
        try (LocalMember member = LocalMember.upgraded(directory, log)) {
            member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
            member.update(INSERT_100_MIB);
            try (Readers.Reader reader = member.machine().readers().begin()) {
                member.machine().checkpoint();
                assertThat(member.update("DELETE FROM t WHERE id = 1")).isEqualTo(1);
                assertThat(size(directory)).isGreaterThan(100 << 20);
                assertThat(reader.connection().isClosed()).isFalse();
            }
            checkpointUntilWalIsEmpty(member, directory);
        }
    }

    @Test
    @Tag("slow")
    void wal_truncation_waits_until_a_large_commit_is_checkpointed(@TempDir Path directory) throws Exception {
        List<LocalMember> running = new CopyOnWriteArrayList<>();
        List<Long> sizes = new CopyOnWriteArrayList<>();
        AtomicBoolean hasCaughtUp = new AtomicBoolean();
        CrashPoints largeCommit = moment -> {
            if (moment.equals("a checkpoint is done") && !running.isEmpty()) {
                running.remove(0).migrate("2", "CREATE INDEX i ON t(substr(v, 1, 100000))");
                sizes.add(directory.resolve("db-1-wal").toFile().length());
            } else if (moment.equals("a checkpoint is done") && !sizes.isEmpty()) {
                hasCaughtUp.set(true);
            }
        };
        try (LocalMember member = new LocalMember(directory, log, largeCommit)) {
            member.upgrade();
            member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
            member.update(INSERT_100_MIB);
            running.add(member);
            member.machine().checkpoint();
            assertThat(sizes).singleElement().matches(bytes -> bytes > 100 << 20);
            Await.until("the postponed truncation has caused a background checkpoint", hasCaughtUp::get);
            checkpointUntilWalIsEmpty(member, directory);
        }
    }

    @Test
    void a_very_long_wal_is_shortened_in_several_steps(@TempDir Path directory) throws Exception {
        List<Long> sizes = new CopyOnWriteArrayList<>();
        CrashPoints measuring = moment -> {
            if (moment.equals("the writer waits for readers")) {
                sizes.add(directory.resolve("db-1-wal").toFile().length() >> 20);
            }
        };
        try (LocalMember member = new LocalMember(directory, log, measuring)) {
            member.upgrade();
            member.migrate("1", "PRAGMA user_version = -3; CREATE TABLE t AS SELECT 1 AS v");
            try (RandomAccessFile wal =
                    new RandomAccessFile(directory.resolve("db-1-wal").toFile(), "rw")) {
                wal.setLength(500 << 20); // A large transaction that was rolled back leaves such a tail.
            }
            checkpointUntilWalIsEmpty(member, directory);
            assertThat(sizes).containsSubsequence(500L, 372L, 244L);
            assertThat(member.query("SELECT * FROM t, pragma_user_version")).hasToString("[{v=1, user_version=-3}]");
        }
    }

    @Test
    void the_name_of_every_new_directory_is_synced_once(@TempDir Path directory) throws IOException {
        List<String> moments = new CopyOnWriteArrayList<>();
        new LocalMember(directory.resolve("new/member/sql"), log, moments::add).close();
        new LocalMember(directory.resolve("new/member/sql"), log, moments::add).close();
        assertThat(moments).filteredOn("a new directory is forced"::equals).hasSize(3);
    }

    @Test
    void connections_that_write_ask_for_a_full_fsync(@TempDir Path directory) throws Exception {
        try (Connection connection = Connections.writer(Files.createFile(directory.resolve("db")))) {
            assertThat(Connections.number(connection, "PRAGMA fullfsync")).isOne();
            assertThat(Connections.number(connection, "PRAGMA checkpoint_fullfsync"))
                    .isOne();
        }
    }

    @Test
    void a_reader_reports_the_settings_that_hold_for_the_database(@TempDir Path directory) throws Exception {
        try (LocalMember member = LocalMember.upgraded(directory, log);
                Readers.Reader reader = member.machine().readers().begin()) {
            for (String pragma : List.of("fullfsync", "checkpoint_fullfsync", "secure_delete")) {
                assertThat(Connections.number(reader.connection(), "PRAGMA " + pragma))
                        .as(pragma)
                        .isOne();
            }
        }
    }

    /**
     * Repeats checkpoints until the WAL is truncated. A truncation is skipped if the sequencer (which executes
     * transactions) is busy at that moment, and the next checkpoint requests it again.
     */
    private static void checkpointUntilWalIsEmpty(LocalMember member, Path directory) throws Exception {
        Await.until("the WAL is empty", () -> {
            member.machine().checkpoint();
            member.query("SELECT 1"); // waits for the apply thread
            return size(directory) == 0;
        });
    }

    private static void end(List<Readers.Reader> open) {
        open.forEach(Readers.Reader::close);
        open.clear();
    }

    private static long size(Path directory) throws IOException {
        return Files.size(directory.resolve("db-1-wal"));
    }
}
