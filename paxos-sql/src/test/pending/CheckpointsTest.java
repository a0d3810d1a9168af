package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the journal and SQLite's WAL can be truncated even if readers overlap in time. */
class CheckpointsTest {
    private static final int SLOTS_MAX = 400;

    private final List<List<Request>> log = new ArrayList<>();

    @Test
    void slots_become_durable_while_a_reader_is_open(@TempDir Path directory) throws Exception {
        try (LocalMember member = new LocalMember(directory, log)) {
            member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER)");
            try (Readers.Reader reader = member.machine().reader()) {
                member.transact(sql -> sql.update("INSERT INTO t VALUES(1, 1)"));
                assertThat(member.machine().durableSlot()).isLessThan(2);
                member.machine().checkpoint();
                assertThat(member.machine().durableSlot()).isEqualTo(2);
                assertThat(reader.connection().isClosed()).isFalse();
            }
        }
    }

    @Test
    void a_slot_that_commits_after_the_fsync_is_not_yet_durable(@TempDir Path directory) throws IOException {
        List<LocalMember> running = new ArrayList<>();
        CrashPoints another = moment -> {
            if (moment.equals("the log is forced") && !running.isEmpty()) {
                running.remove(0).transact(sql -> sql.update("INSERT INTO t VALUES(2, 2)"));
            }
        };
        try (LocalMember member = new LocalMember(directory, log, another)) {
            member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER)");
            running.add(member);
            member.machine().checkpoint();
            assertThat(member.slot()).isEqualTo(2);
            assertThat(member.machine().durableSlot()).isEqualTo(1);
        }
    }

    @Test
    void the_wal_is_truncated_even_if_a_reader_is_always_open(@TempDir Path directory) throws Exception {
        List<Readers.Reader> open = new ArrayList<>();
        CrashPoints ending = moment -> {
            if (moment.equals("the writer waits for readers")) {
                end(open);
            }
        };
        try (LocalMember member = new LocalMember(directory, log, ending)) {
            member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER)");
            long before = 0;
            long now = size(directory);
            while (now > before) {
                Readers.Reader next = member.machine().reader();
                end(open);
                open.add(next);
                member.machine().checkpoint();
                member.transact(sql -> sql.update("REPLACE INTO t VALUES(1, zeroblob(?))", 1_000_000 + log.size()));
                before = now;
                now = size(directory);
                assertThat(member.slot()).isLessThan(SLOTS_MAX);
            }
            end(open);
            assertThat(before)
                    .as("WAL size while the readers prevented truncation")
                    .isGreaterThan(64 << 20);
        }
    }

    private static void end(List<Readers.Reader> open) {
        open.forEach(Readers.Reader::close);
        open.clear();
    }

    private static long size(Path directory) throws IOException {
        return Files.size(directory.resolve("db-1-wal"));
    }
}
