package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.Snapshot;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.store.Readers;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the snapshots and the state digest of command format 2 (the current protocol). In this format, a snapshot is a
 * copy of the database file.
 */
class FileSnapshotsTest {
    private final List<List<Request>> log = new ArrayList<>();
    private Path scratch;
    private LocalMember one;
    private LocalMember other;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        scratch = directory;
        one = LocalMember.upgraded(scratch.resolve("one"), log);
        other = new LocalMember(scratch.resolve("other"), log);
        one.migrate("1", "CREATE TABLE t(v, next AS (length(v) + 1))");
        one.update("INSERT INTO t(rowid, v) VALUES(7, 'seven'), (900, CAST(x'61ff00c3' AS TEXT))");
    }

    @AfterEach
    void close() {
        one.close();
        other.close();
    }

    private List<String> files(String member) throws IOException {
        try (Stream<Path> files = Files.list(scratch.resolve(member))) {
            return files.map(file -> file.getFileName().toString()).toList();
        }
    }

    @Test
    void a_snapshot_keeps_rowids_and_the_bytes_of_text() throws IOException {
        other.install(one);
        assertThat(other.query("SELECT rowid AS r, typeof(v) AS type, hex(v) AS v FROM t WHERE rowid > 7"))
                .hasToString("[{r=900, type='text', v='61FF00C3'}]");
        assertThat(Contents.of(other)).isEqualTo(Contents.of(one));
    }

    @Test
    void a_snapshot_omits_what_was_committed_after_it_began() throws IOException {
        one.update("INSERT INTO t VALUES(zeroblob(900000))"); // The copy takes several steps.
        var expected = Contents.of(one);
        long slot = one.slot();
        Snapshot snapshot = one.machine().snapshot();
        one.update("DELETE FROM t");
        one.migrate("2", "CREATE TABLE later(v)");
        one.machine().checkpoint();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        snapshot.writeTo(out);
        Entry last = new Entry(Bytes.utf8("last"), Bytes.utf8("slot " + slot));
        other.machine().install(slot, List.of(last), new ByteArrayInputStream(out.toByteArray()));
        assertThat(Contents.of(other)).isEqualTo(expected);
    }

    /**
     * Entries are the key-value state that the node keeps for itself in the database. The snapshot is a copy of the
     * sender's file, so it contains the sender's entries.
     */
    @Test
    void a_member_keeps_none_of_the_entries_of_the_sender() throws IOException {
        Entry own = new Entry(Bytes.utf8("own"), Bytes.utf8("value"));
        other.machine().install(40, List.of(own), new ByteArrayInputStream(one.dump()));
        other.close();
        other = new LocalMember(scratch.resolve("other"), log);
        assertThat(other.entries()).containsExactly(own);
        assertThat(other.slot()).isEqualTo(40);
    }

    @Test
    void an_installed_database_uses_a_wal_and_continues_like_the_sender() throws IOException {
        one.migrate(
                "2",
                "CREATE TABLE s(id INTEGER PRIMARY KEY AUTOINCREMENT); INSERT INTO s VALUES(5); DELETE FROM s;"
                        + " CREATE TRIGGER note AFTER INSERT ON t BEGIN INSERT INTO s VALUES(NULL); END");
        other.install(one);
        other.update("INSERT INTO t VALUES(1)");
        one.catchUp();
        assertThat(one.query("SELECT id FROM s")).hasToString("[{id=6}]");
        assertThat(Contents.of(other)).isEqualTo(Contents.of(one));
        assertThat(files("other")).containsExactlyInAnyOrder("CURRENT", "db-2", "db-2-wal", "db-2-shm");
        other.machine().checkpoint();
        assertThat(other.machine().durableSlot()).isEqualTo(other.slot());
    }

    @Test
    void a_snapshot_of_the_wrong_length_changes_no_data_and_leaves_no_file() throws IOException {
        other.catchUp();
        byte[] dump = one.dump();
        for (int length : new int[] {0, 3, dump.length / 2, dump.length - 4096, dump.length - 1, dump.length + 1}) {
            assertThatThrownBy(() -> other.machine()
                            .install(9, List.of(), new ByteArrayInputStream(Arrays.copyOf(dump, length))))
                    .isInstanceOf(IOException.class);
        }
        assertThat(Contents.of(other)).isEqualTo(Contents.of(one));
        assertThat(files("other")).containsExactlyInAnyOrder("CURRENT", "db-1", "db-1-wal", "db-1-shm");
    }

    @Test
    void the_sender_removes_its_copy_even_if_writing_fails() throws IOException {
        one.dump();
        OutputStream closed = OutputStream.nullOutputStream();
        closed.close();
        assertThatThrownBy(() -> one.machine().snapshot().writeTo(closed)).isInstanceOf(IOException.class);
        assertThat(files("one")).containsExactlyInAnyOrder("CURRENT", "db-1", "db-1-wal", "db-1-shm");
    }

    @Test
    void a_restart_removes_the_copy_that_a_crash_left() throws IOException {
        one.close();
        Files.writeString(scratch.resolve("one/copy-1"), "a part of the database");
        Files.writeString(scratch.resolve("one/copy-1-journal"), "its journal");
        one = new LocalMember(scratch.resolve("one"), log);
        other.install(one);
        assertThat(files("one")).containsExactlyInAnyOrder("CURRENT", "db-1", "db-1-wal", "db-1-shm");
    }

    @Test
    void a_read_that_begins_while_a_snapshot_is_sent_keeps_its_view() throws Exception {
        List<Readers.Reader> begun = new ArrayList<>();
        one.machine().snapshot().writeTo(new OutputStream() {
            @Override
            public void write(int ignored) {
                write(new byte[1], 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) {
                if (begun.isEmpty()) {
                    begun.add(new Readers.Opening().by(one.machine().readers()));
                }
            }
        });
        one.update("DELETE FROM t");
        try (var reader = begun.get(0)) {
            assertThat(Connections.number(reader.connection().prepareStatement("SELECT count(*) FROM t")))
                    .isEqualTo(2);
        }
    }

    private static OptionalLong digest(LocalMember member) {
        return member.machine().digest(new LocalMember.At(member.slot(), LocalMember.LOG_TIME));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE t SET v = CAST(x'61fe00c3' AS TEXT) WHERE rowid = 900",
                "UPDATE t SET v = CAST(v AS BLOB) WHERE rowid = 900",
                "UPDATE t SET rowid = 901 WHERE rowid = 900",
                "DELETE FROM t WHERE rowid = 900",
                "UPDATE sqlite_schema SET sql = replace(sql, '+ 1', '+ 2') WHERE name = 't'"
            })
    void the_digest_detects_a_different_value_rowid_or_generated_column(String damage)
            throws IOException, SQLException {
        other.install(one);
        assertThat(digest(other)).isPresent().isEqualTo(digest(one));
        other.close();
        try (Connection connection = Connections.writer(scratch.resolve("other/db-2"))) {
            Connections.run(connection, "PRAGMA writable_schema=ON");
            Connections.run(connection, damage);
        }
        other = new LocalMember(scratch.resolve("other"), log);
        assertThat(digest(other)).isNotEqualTo(digest(one));
    }
}
