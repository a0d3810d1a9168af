package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.store.CrashPoints;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** After a failed fsync, a later fsync may succeed although pages were lost. The member must not rely on it. */
class DiskErrorsTest {
    private static final String TABLE = "CREATE TABLE t(id INTEGER PRIMARY KEY, v)";

    private final List<List<Request>> log = new ArrayList<>();
    private final Queue<SQLiteErrorCode> checkpointErrors = new ArrayDeque<>();
    private final CrashPoints failingCheckpoints = moment -> {
        if (moment.equals("the log is forced") && !checkpointErrors.isEmpty()) {
            DiskErrorsTest.<RuntimeException>raise(new SQLiteException("injected", checkpointErrors.remove()));
        }
    };

    @TempDir
    private Path directory;

    @SuppressWarnings("unchecked") // A crash point declares no checked exception.
    private static <E extends Exception> void raise(Exception failure) throws E {
        throw (E) failure;
    }

    /** Makes the WAL's name refer to a device that rejects fsync. Open connections keep the real file. */
    private static void breakSync(Path files) throws IOException {
        Files.createDirectories(files.resolve("CURRENT.next/obstacle")); // The member cannot switch to new files.
        Files.createLink(files.resolve("real"), files.resolve("db-1-wal"));
        replaceLog(files, Files.createSymbolicLink(files.resolve("device"), Path.of("/dev/null")));
    }

    private static void repairSync(Path files) throws IOException {
        replaceLog(files, files.resolve("real"));
        Directories.delete(files.resolve("CURRENT.next"));
    }

    private static void replaceLog(Path files, Path with) throws IOException {
        Files.move(with, files.resolve("db-1-wal"), StandardCopyOption.ATOMIC_MOVE);
    }

    private LocalMember withOneRow() throws IOException {
        LocalMember member = new LocalMember(directory, log, failingCheckpoints);
        member.upgrade();
        member.migrate("1", TABLE);
        member.machine().checkpoint();
        member.update("INSERT INTO t VALUES(1, 1)");
        return member;
    }

    private void assertStopped(LocalMember member) {
        assertThatThrownBy(() -> member.append(LocalMember.UPGRADE))
                .isInstanceOf(StoreFailedException.class)
                .hasMessageContaining(directory.resolve("db-1").toString())
                .hasMessageContaining("Do not delete");
        assertThatThrownBy(member::dump).isInstanceOf(IllegalStateException.class);
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "needs links, and a /dev/null on which fsync fails")
    void no_slot_becomes_durable_after_a_failed_fsync_until_a_restart() throws IOException {
        try (LocalMember member = withOneRow()) {
            long durable = member.machine().durableSlot();
            breakSync(directory);
            member.machine().checkpoint();
            repairSync(directory);
            member.machine().checkpoint();
            assertThat(member.machine().durableSlot()).isEqualTo(durable);
            assertStopped(member);
        }
        assertThat(directory.resolve("db-1-wal"))
                .as("the WAL that a restart copies again")
                .isNotEmptyFile();
        try (LocalMember again = new LocalMember(directory, log)) {
            assertThat(again.machine().durableSlot()).isEqualTo(3);
            assertThat(again.query("SELECT * FROM t")).hasToString("[{id=1, v=1}]");
        }
    }

    @Test
    @Tag("slow")
    @EnabledOnOs(value = OS.LINUX, disabledReason = "needs links, and a /dev/null on which fsync fails")
    void a_failed_fsync_stops_an_idle_member_while_the_others_continue() throws Exception {
        try (Trio trio = new Trio(directory)) {
            trio.member(1).migrate("1", TABLE);
            trio.awaitBootstrap();
            int leader = trio.awaitLeader();
            int failing = leader % 3 + 1;
            Path files = trio.directory(failing).resolve("sql");
            trio.member(failing).query(Consistency.LINEARIZABLE, "SELECT * FROM t");
            breakSync(files);
            trio.member(leader).transact(sql -> sql.update("INSERT INTO t VALUES(1, 1)"));
            Await.until(
                    "the member has stopped",
                    () -> trio.member(failing)
                            .node()
                            .read(Consistency.LOCAL, () -> true)
                            .handle((result, failure) -> failure != null)
                            .get());
            assertThatThrownBy(() -> trio.member(failing).read(Consistency.LOCAL, connection -> true))
                    .isInstanceOf(PaxosException.class)
                    .hasStackTraceContaining("cannot be synced");
            trio.member(leader).transact(sql -> sql.update("INSERT INTO t VALUES(2, 2)"));
            repairSync(files);
            trio.stop(failing);
            trio.restart(failing);
            assertThat(trio.member(failing).query(Consistency.LINEARIZABLE, "SELECT * FROM t"))
                    .hasSize(2);
        }
    }

    @Test
    void a_checkpoint_that_cannot_read_the_wal_stops_the_member() throws IOException {
        try (LocalMember member = withOneRow()) {
            try (RandomAccessFile wal =
                    new RandomAccessFile(directory.resolve("db-1-wal").toFile(), "rw")) {
                wal.setLength(32); // Only the header remains.
            }
            member.machine().checkpoint();
            assertStopped(member);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"SQLITE_IOERR_FSYNC", "SQLITE_IOERR_WRITE"})
    void an_io_error_of_a_checkpoint_stops_the_member(SQLiteErrorCode error) throws IOException {
        try (LocalMember member = withOneRow()) {
            checkpointErrors.add(error);
            member.machine().checkpoint();
            assertStopped(member);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"SQLITE_FULL", "SQLITE_BUSY", "SQLITE_CANTOPEN", "SQLITE_NOMEM"})
    void a_member_continues_after_a_checkpoint_error_that_loses_no_pages(SQLiteErrorCode error) throws IOException {
        try (LocalMember member = withOneRow()) {
            checkpointErrors.add(error);
            member.machine().checkpoint();
            member.update("INSERT INTO t VALUES(2, 2)");
            member.machine().checkpoint();
            assertThat(member.machine().durableSlot()).isEqualTo(member.slot());
        }
    }

    @Test
    void a_member_does_not_start_if_its_first_checkpoint_fails() throws IOException {
        withOneRow().close();
        checkpointErrors.add(SQLiteErrorCode.SQLITE_IOERR_FSYNC);
        assertThatThrownBy(() -> new LocalMember(directory, log, failingCheckpoints))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("cannot be synced");
    }
}
