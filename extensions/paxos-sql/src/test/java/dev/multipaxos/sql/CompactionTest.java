package dev.multipaxos.sql;

import static dev.multipaxos.sql.StoredFiles.current;
import static dev.multipaxos.sql.StoredFiles.names;
import static dev.multipaxos.sql.StoredFiles.series;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.sql.leader.Timeouts;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.store.Readers;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a member's file shrinks after deletions, and that nothing else changes when it does. */
@Tag("slow")
class CompactionTest {
    private static final int ROWS = 4_000;
    private static final String COPIED = "the database is copied";
    private static final String VERIFIED = "the copy is verified";
    private static final String CAUGHT_UP = "the copy has caught up";

    private interface Action {
        void run() throws Exception;
    }

    private final List<List<Request>> log = new ArrayList<>();
    private final Map<String, Action> actions = new ConcurrentHashMap<>(); // Each runs once, at its crash point.
    private Path scratch;
    private Path directory;
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path temporary) throws IOException {
        scratch = temporary;
        directory = scratch.resolve("member");
        member = start();
        member.upgrade();
        member.migrate("1", "CREATE TABLE t(k INTEGER, v TEXT); CREATE INDEX tk ON t(k); CREATE TABLE plain(v)");
        member.update(series(ROWS) + "INSERT INTO t SELECT i * 7919 % 10007, printf('%0250d', i) FROM n");
    }

    private LocalMember start() throws IOException {
        Duration never = Duration.ofHours(1);
        return new LocalMember(directory, log, this::reached, new Timeouts(never, never, never));
    }

    private void reached(String moment) {
        Action action = actions.remove(moment);
        try {
            if (action != null) {
                action.run();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    @AfterEach
    void close() {
        member.close();
    }

    private void deleteEverySecondRow() {
        assertThat(member.update("DELETE FROM t WHERE rowid % 2 = 0")).isEqualTo(ROWS / 2);
    }

    private long vacuumedBytes() throws IOException, SQLException {
        Path copy = Files.createTempFile(scratch, "vacuumed", "");
        try (Connection connection = Connections.reader(current(directory))) {
            Connections.run(connection, "VACUUM INTO '" + copy + "'");
        }
        return Files.size(copy);
    }

    /** Compares a member with one that has applied the log and was never compacted. */
    private void assertUnchanged(LocalMember compacted) throws IOException {
        try (LocalMember reference = new LocalMember(scratch.resolve("reference"), log)) {
            reference.catchUp();
            assertThat(Contents.of(compacted)).isEqualTo(Contents.of(reference));
            for (String query :
                    List.of("SELECT rowid, name FROM sqlite_schema", "PRAGMA user_version", "PRAGMA application_id")) {
                assertThat(compacted.query(query))
                        .hasToString(reference.query(query).toString());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"DROP TABLE t", "DELETE FROM t WHERE rowid < 3900"})
    void free_pages_are_returned_without_a_second_file(String deletion) throws Exception {
        member.update("INSERT INTO plain VALUES(randomblob(300000))"); // These pages have to move.
        member.update(deletion);
        member.machine().compact();
        assertThat(current(directory)).hasFileName("db-1");
        assertThat(Files.size(current(directory))).isLessThan(vacuumedBytes() * 11 / 10);
        assertUnchanged(member);
    }

    @Test
    void a_file_with_half_empty_pages_is_rebuilt_once() throws Exception {
        member.machine().compact();
        assertThat(current(directory)).hasFileName("db-1");
        deleteEverySecondRow();
        member.machine().compact();
        assertThat(Files.size(current(directory))).isLessThan(vacuumedBytes() * 11 / 10);
        member.update("UPDATE t SET k = k + 1");
        member.machine().compact();
        assertThat(names(directory)).containsExactlyInAnyOrder("CURRENT", "db-2", "db-2-wal", "db-2-shm");
        assertThat(member.machine().durableSlot()).isEqualTo(member.slot());
        assertUnchanged(member);
    }

    @Test
    void a_file_that_cannot_get_smaller_is_not_rebuilt_again() throws Exception {
        // No two neighbours fit into one page, so every second page is almost empty.
        member.update(series(600) + "INSERT INTO plain SELECT zeroblob(iif(i % 2, 200, 4000)) FROM n");
        member.machine().compact();
        assertThat(current(directory)).hasFileName("db-2");
        member.update("DELETE FROM t WHERE rowid < 800");
        member.machine().compact();
        assertThat(current(directory)).hasFileName("db-2");
    }

    @Test
    void a_rebuild_and_a_snapshot_keep_what_vacuum_might_change_or_refuse() throws Exception {
        member.migrate("2", """
                PRAGMA foreign_keys = OFF; PRAGMA user_version = 7; PRAGMA application_id = -9;
                CREATE VIEW first AS SELECT v FROM plain;
                CREATE TRIGGER note AFTER INSERT ON t BEGIN INSERT INTO plain(v) VALUES(new.k); END;
                CREATE TABLE counted(id INTEGER PRIMARY KEY AUTOINCREMENT); DROP TABLE counted;
                CREATE TABLE dbstat(rowid, id DEFAULT (new_id()), twice AS (rowid * 2) STORED, less AS (rowid - 1));
                INSERT INTO dbstat(_rowid_, rowid) VALUES(-5, 1), (9000000000, 2);
                CREATE TABLE keyed(a TEXT COLLATE NOCASE PRIMARY KEY, b REFERENCES keyed(a)) WITHOUT ROWID;
                INSERT INTO keyed VALUES('a', 'orphan');
                CREATE INDEX partial ON keyed(lower(b) DESC) WHERE b IS NOT NULL;
                INSERT INTO plain(rowid, v) VALUES(70, CAST(x'61ff' AS TEXT)), (900, 1.5);
                ALTER TABLE plain ADD COLUMN added DEFAULT 3 CHECK(new_id() > 0);
                ANALYZE; DROP INDEX tk; CREATE INDEX tk ON t(k); ANALYZE t;
                """);
        deleteEverySecondRow();
        try (LocalMember receiver = new LocalMember(scratch.resolve("receiver"), log)) {
            receiver.install(member);
            assertThat(Files.size(current(scratch.resolve("receiver")))).isLessThan(ROWS * 200L);
            assertUnchanged(receiver);
        }
        member.machine().compact();
        assertThat(current(directory)).hasFileName("db-2");
        assertUnchanged(member);
        member.update("INSERT INTO t VALUES(1, 'the trigger runs once')");
        assertUnchanged(member);
    }

    @ParameterizedTest
    @ValueSource(strings = {COPIED, VERIFIED, CAUGHT_UP})
    void transactions_during_a_rebuild_reach_the_new_file(String moment) throws Exception {
        deleteEverySecondRow();
        actions.put(moment, () -> {
            member.migrate(
                    "2",
                    "CREATE TABLE later(v); CREATE TRIGGER note AFTER INSERT ON t"
                            + " BEGIN INSERT INTO later VALUES(random()); END");
            member.setCommandBytesMax(1_000);
            member.update(series(20) + "INSERT INTO t SELECT i, hex(randomblob(100)) FROM n");
            actions.put(CAUGHT_UP, () -> member.update("INSERT INTO t VALUES(1, 'replayed in the pause')"));
        });
        member.machine().compact();
        assertThat(actions).isEmpty();
        assertThat(current(directory)).hasFileName("db-2");
        member.close();
        member = start();
        assertThat(member.slot()).isEqualTo(log.size());
        assertThat(member.entries().get(0).value()).isEqualTo(Bytes.utf8("slot " + log.size()));
        assertUnchanged(member);
    }

    @Test
    void the_switch_waits_for_an_open_transaction_and_leaves_readers_their_view() throws Exception {
        deleteEverySecondRow();
        CompletableFuture<Boolean> caughtUp = new CompletableFuture<>();
        CompletableFuture<Boolean> locked = new CompletableFuture<>();
        actions.put(CAUGHT_UP, () -> {
            caughtUp.complete(true);
            locked.join();
        });
        AtomicInteger runs = new AtomicInteger();
        try (Readers.Reader reader = member.machine().readers().begin()) {
            CompletableFuture<?> compaction = CompletableFuture.runAsync(member.machine()::compact);
            CompletableFuture.anyOf(caughtUp, compaction).join();
            member.transact(sql -> {
                runs.incrementAndGet();
                sql.update("INSERT INTO t VALUES(random(), 'cannot be replayed')");
                sql.query("SELECT random()"); // This result rules out a replay.
                locked.complete(true);
                member.query("SELECT 1");
                assertThat(current(directory)).hasFileName("db-1");
                return sql.update("DELETE FROM t WHERE rowid = 1");
            });
            compaction.join();
            assertThat(current(directory)).hasFileName("db-2");
            assertThat(Connections.number(reader.connection(), "SELECT min(rowid) + count(*) FROM t"))
                    .isEqualTo(1 + ROWS / 2);
        }
        assertThat(runs).hasValue(1);
        assertUnchanged(member);
    }

    @Test
    void a_file_without_auto_vacuum_is_converted() throws Exception {
        member.close();
        StoredFiles.writeWithoutAutoVacuum(directory);
        member = start();
        assertThat(member.query("PRAGMA auto_vacuum")).hasToString("[{auto_vacuum=0}]");
        var expected = Contents.of(member);
        member.machine().compact();
        assertThat(member.query("PRAGMA auto_vacuum")).hasToString("[{auto_vacuum=2}]");
        assertThat(member.query("PRAGMA journal_mode")).hasToString("[{journal_mode='wal'}]");
        assertThat(Contents.of(member)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {COPIED, CAUGHT_UP, "the new name is forced"})
    void a_member_continues_on_its_file_after_a_rebuild_has_failed(String moment) throws Exception {
        deleteEverySecondRow();
        actions.put(moment, () -> {
            throw new IOException("injected");
        });
        member.machine().compact();
        assertThat(actions).isEmpty();
        assertThat(names(directory)).noneMatch(name -> name.startsWith("db-2") || name.startsWith("copy-"));
        member.update("INSERT INTO t VALUES(1, 'after')");
        assertUnchanged(member);
    }

    @Test
    void a_member_stops_after_any_failure_once_the_new_file_may_be_current() throws Exception {
        deleteEverySecondRow();
        actions.put("the new file counts", () -> {
            throw new OutOfMemoryError("injected");
        });
        member.machine().compact();

        // The next start would not find a slot that the member had stored in its old file.
        assertThatThrownBy(() -> member.append(LocalMember.UPGRADE)).hasMessageContaining("The member stops");
        member.close();
        member = start();
        member.catchUp();
        member.update("INSERT INTO t VALUES(1, 'after')");
        assertUnchanged(member);
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 1_000_000})
    void a_batch_that_commits_delayed_slots_and_thereby_switches_files_reaches_the_new_file(int commandBytes)
            throws Exception {
        deleteEverySecondRow();
        try (LocalMember leader = LocalMember.upgraded(scratch.resolve("leader"), log)) {
            member.machine().setCommitDelay(TimeUnit.DAYS.toNanos(1));
            member.setFollows(true);
            CompletableFuture<Boolean> delayed = new CompletableFuture<>();
            actions.put(CAUGHT_UP, () -> {
                leader.update("INSERT INTO plain VALUES('delayed')");
                member.catchUp();
                delayed.complete(true);
            });
            Thread compaction = new Thread(member.machine()::compact);
            compaction.start();
            Await.until(
                    "the switch is pending",
                    () -> delayed.isDone() && compaction.getState() == Thread.State.TIMED_WAITING);
            assertThat(current(directory)).hasFileName("db-1");

            leader.setCommandBytesMax(commandBytes);
            leader.update("INSERT INTO plain VALUES(randomblob(3000))");
            member.catchUp();
            compaction.join();
        }
        assertThat(current(directory)).hasFileName("db-2");
        assertUnchanged(member);
    }

    @Test
    void a_copy_with_other_rowids_is_discarded() throws Exception {
        member.update("INSERT INTO plain(rowid, v) VALUES(70, 'a'), (900, 'b')");
        deleteEverySecondRow();
        actions.put(COPIED, () -> {
            try (Connection copy = Connections.loader(directory.resolve("db-2.tmp"))) {
                Connections.run(copy, "UPDATE plain SET rowid = 1 WHERE rowid = 70");
            }
        });
        member.machine().compact();
        assertThat(actions).isEmpty();
        assertThat(current(directory)).hasFileName("db-1");
    }

    @ParameterizedTest
    @ValueSource(strings = {COPIED, CAUGHT_UP})
    void a_snapshot_that_arrives_during_a_rebuild_wins(String moment) throws Exception {
        deleteEverySecondRow();
        try (LocalMember sender = LocalMember.upgraded(scratch.resolve("sender"), log)) {
            sender.update("INSERT INTO t VALUES(1, 'only in the snapshot')");
            actions.put(moment, () -> member.install(sender));
            member.machine().compact();
        }
        assertThat(names(directory)).containsExactlyInAnyOrder("CURRENT", "db-3", "db-3-wal", "db-3-shm");
        assertUnchanged(member);
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "copies files while SQLite has locked them")
    void a_member_recovers_from_a_crash_at_any_step() throws Exception {
        deleteEverySecondRow();
        member.update("DELETE FROM t WHERE rowid < 300");
        List<Path> crashes = new CopyOnWriteArrayList<>();
        for (String moment : List.of(
                "free pages are returned",
                COPIED,
                VERIFIED,
                CAUGHT_UP,
                "the new file is forced",
                "the new name is forced",
                "the new file counts")) {
            actions.put(moment, () -> {
                Path crash = Files.createDirectory(scratch.resolve(moment));
                for (Path file : Directories.list(directory)) {
                    Files.copy(file, crash.resolve(file.getFileName()));
                }
                crashes.add(crash);
            });
        }
        member.machine().compact();
        assertThat(crashes).hasSize(7);
        for (Path crash : crashes) {
            try (LocalMember again = new LocalMember(crash, log)) {
                assertThat(again.slot()).as("%s", crash).isEqualTo(log.size());
                assertThat(names(crash))
                        .filteredOn(name -> !name.startsWith("CURRENT"))
                        .hasSize(3);
                assertThat(Contents.of(again)).as("%s", crash).isEqualTo(Contents.of(member));
            }
        }
    }
}
