package dev.multipaxos.sql;

import static dev.multipaxos.sql.StoredFiles.series;
import static dev.multipaxos.sql.StoredFiles.text;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.store.SecureDelete;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Searches the bytes of files, snapshots and backups for values that were deleted. */
class SecureDeleteTest {
    private static final String SECRET = "erase-me";
    private static final String TABLES =
            "CREATE TABLE kept(v); CREATE TABLE person(id INTEGER PRIMARY KEY, name TEXT UNIQUE, notes TEXT)";
    // Every tenth row has overflow pages. The statement does not contain the secret.
    private static final String INSERT =
            series(500) + "INSERT INTO person SELECT i, 'erase' || '-me' || (i * 7919 % 503),"
                    + " replace(hex(zeroblob(iif(i % 10, 1, 700))), '00', 'erase' || '-me') FROM n";

    private final List<List<Request>> log = new ArrayList<>();

    @TempDir
    private Path directory;

    private static boolean hasSecret(Path files) throws IOException {
        for (Path file : Directories.list(files)) {
            if (text(Files.readAllBytes(file)).contains(SECRET)) {
                return true;
            }
        }
        return false;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM person",
                "DROP TABLE person",
                "UPDATE person SET name = id, notes = hex(zeroblob(length(notes) / 3))",
                "UPDATE person SET name = NULL; ALTER TABLE person DROP COLUMN notes"
            })
    void deleted_values_are_in_no_file_and_no_snapshot(String deletion) throws IOException {
        try (LocalMember member = LocalMember.upgraded(directory, log)) {
            member.setCommandBytesMax(100_000);
            member.migrate("1", TABLES);
            member.update(INSERT);
            member.machine().checkpoint();
            assertThat(text(member.dump()).contains(SECRET)).isTrue();
            member.migrate("2", deletion);
            assertThat(text(member.dump()).contains(SECRET)).isFalse();
        }
        assertThat(hasSecret(directory)).isFalse();
    }

    @Test
    void deleted_values_in_a_file_without_auto_vacuum_disappear_too() throws Exception {
        try (LocalMember member = LocalMember.upgraded(directory, log)) {
            member.migrate("1", TABLES);
        }
        StoredFiles.writeWithoutAutoVacuum(directory, INSERT, "DELETE FROM person");
        assertThat(hasSecret(directory)).isTrue();
        try (LocalMember member = new LocalMember(directory, log)) {
            assertThat(text(member.dump()).contains(SECRET)).isFalse();
            member.machine().compact();
        }
        assertThat(hasSecret(directory)).isFalse();
    }

    @Test
    void returned_values_expire_with_their_receipt_however_few_transactions_follow() throws IOException {
        try (LocalMember member = LocalMember.upgraded(directory, log)) {
            member.migrate("1", TABLES, INSERT);
            try (Session session = member.sessions().open()) {
                Statement.Builder delete = Statement.newBuilder().setQuery(true);
                session.execute(
                                delete.setSql("DELETE FROM person RETURNING name")
                                        .build(),
                                0)
                        .close();
            }
            assertThat(text(member.dump()).contains(SECRET)).isTrue();
            long next = member.slot() + 1;
            Request empty =
                    Request.newBuilder().setBatch(Batch.newBuilder().setBase(2)).build();
            LocalMember.At later = new LocalMember.At(next, LocalMember.LOG_TIME.plus(Duration.ofHours(25)));
            assertThat(member.machine().apply(later, empty).hasCommitted()).isTrue();
            member.machine().executed(next, List.of());
            assertThat(text(member.dump()).contains(SECRET)).isFalse();
        }
    }

    @Test
    void returned_values_expire_with_their_receipt_even_if_no_transaction_follows() throws IOException {
        try (LocalMember member = LocalMember.upgraded(directory, log);
                Session session = member.sessions().open()) {
            member.migrate("1", TABLES, INSERT);
            Statement.Builder delete = Statement.newBuilder().setQuery(true);
            session.execute(delete.setSql("DELETE FROM person RETURNING name").build(), 0)
                    .close();
        }
        try (LocalMember member = new LocalMember(directory, log)) {
            member.machine().expireReceipts(System.nanoTime() + TimeUnit.HOURS.toNanos(20));
            assertThat(text(member.dump()).contains(SECRET)).isTrue();
            member.machine().expireReceipts(System.nanoTime() + TimeUnit.HOURS.toNanos(25));
            assertThat(text(member.dump()).contains(SECRET)).isFalse();
        }
        assertThat(hasSecret(directory)).isFalse();
    }

    @Test
    void freed_pages_are_overwritten_only_if_the_disk_has_room_for_that() throws Exception {
        Path file = directory.resolve("db");
        try (Connection connection = Connections.writer(Files.createFile(file))) {
            Connections.run(connection, "CREATE TABLE t AS SELECT zeroblob(100000) AS v");
            new SecureDelete(() -> 100_000).adjust(connection, file);
            assertThat(Connections.number(connection, "PRAGMA secure_delete")).isEqualTo(2); // FAST
            new SecureDelete(() -> 1_000_000).adjust(connection, file);
            assertThat(Connections.number(connection, "PRAGMA secure_delete")).isEqualTo(1);
        }
    }

    @Test
    @Tag("slow")
    void running_members_remove_deleted_values_and_free_pages_by_themselves() throws Exception {
        try (Trio trio = Trio.overTcp(directory, member -> {})) {
            trio.member(1).migrate("1", TABLES);
            trio.member(1).transact(sql -> sql.update(INSERT));
            trio.member(1).transact(sql -> sql.update("DELETE FROM person"));
            Path backup = directory.resolve("backup.paxos");
            try (Operator operator = Operator.start(NettyTransport.tcp())) {
                operator.backUp(List.of(trio.addresses()), backup, BackupOptions.defaults());
            }
            assertThat(text(Files.readAllBytes(backup)).contains(SECRET)).isFalse();
            for (int id = 1; id <= 3; id++) {
                trio.member(id).query(Consistency.LINEARIZABLE, "SELECT 1");
                Path files = trio.directory(id).resolve("sql");
                // If a reader, such as the backup's, prevents a truncation, the next attempt comes a minute later.
                Await.until("the WAL is empty and the file is small", Duration.ofMinutes(3), () -> {
                    Path file = StoredFiles.current(files);
                    return Path.of(file + "-wal").toFile().length() == 0
                            && file.toFile().length() < 100_000;
                });
            }
        }
    }
}
