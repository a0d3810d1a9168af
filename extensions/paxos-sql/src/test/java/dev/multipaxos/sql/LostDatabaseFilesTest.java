package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.util.Directories;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.stored.StoreBinding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deletes and copies the files of a running member. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "open files cannot be deleted or copied")
class LostDatabaseFilesTest {
    private final List<List<Request>> log = new ArrayList<>();

    @TempDir
    private Path directory;

    private Path files() {
        return directory.resolve("sql");
    }

    private LocalMember withOneRow() throws IOException {
        LocalMember member = LocalMember.upgraded(files(), log);
        member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY)");
        member.update("INSERT INTO t VALUES(1)");
        return member;
    }

    private void assertStored(Path place, int rows) throws IOException {
        try (LocalMember again = new LocalMember(place, log)) {
            assertThat(again.slot()).isEqualTo(log.size());
            assertThat(again.query("SELECT * FROM t")).hasSize(rows);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "CURRENT", "db-1", "db-1-wal"})
    void a_running_member_writes_deleted_files_again(String name) throws IOException {
        try (LocalMember member = withOneRow()) {
            Directories.delete(files().resolve(name));
            member.machine().compact();

            assertThat(files().resolve("CURRENT")).hasContent("db-2");
            assertThat(member.query("SELECT * FROM t")).hasSize(1);
            member.update("INSERT INTO t VALUES(2)");
        }
        assertStored(files(), 2);
    }

    @Test
    @Tag("slow")
    void a_cluster_heals_after_the_files_of_all_members_were_deleted() throws IOException {
        try (Trio trio = new Trio(directory)) {
            trio.member(1).migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY)");
            trio.awaitBootstrap();
            for (int id = 1; id <= 3; id++) {
                assertThat(trio.member(id).query(Consistency.LINEARIZABLE, "SELECT * FROM t"))
                        .isEmpty();
                Directories.delete(trio.directory(id).resolve("sql"));
            }
            for (int id = 1; id <= 3; id++) {
                Path current = trio.directory(id).resolve("sql/CURRENT");
                Cluster.await(Duration.ofMinutes(1), () -> Files.exists(current));
            }
            trio.member(1).transact(sql -> sql.update("INSERT INTO t VALUES(1)"));
            for (int id = 1; id <= 3; id++) {
                assertThat(trio.member(id).query(Consistency.LINEARIZABLE, "SELECT * FROM t"))
                        .hasSize(1);
            }
        }
    }

    @Test
    void a_member_writes_deleted_files_again_before_it_stops() throws IOException {
        try (LocalMember member = withOneRow()) {
            member.machine().checkpoint();
            Directories.delete(files());
        }
        assertStored(files(), 1);
    }

    @Test
    void a_member_that_cannot_write_deleted_files_again_reports_it_until_it_can() throws IOException {
        try (LocalMember member = withOneRow()) {
            Directories.delete(files());
            Files.createFile(files());
            member.machine().compact();
            assertThat(member.machine().checkStoreFiles()).contains(files().toString(), "Do not stop");

            Files.delete(files());
            member.machine().compact();
            assertThat(member.machine().checkStoreFiles()).isEmpty();
        }
        assertStored(files(), 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_second_copy_after_the_stop_supersedes_the_files_of_the_first(boolean replacesFile) throws IOException {
        Path copy = Files.createDirectory(directory.resolve("copy"));
        try (LocalMember member = withOneRow()) {
            copyInto(copy);
            if (replacesFile) {
                member.install(member);
            }
            member.update("INSERT INTO t VALUES(2)");
        }
        copyInto(copy);
        assertStored(copy, 2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "db-1", "db-7", "db-9"})
    void a_start_opens_the_newest_database_whatever_the_pointer_names(String named) throws IOException {
        Path away = directory.resolve("away");
        try (LocalMember member = withOneRow()) {
            member.migrate("2", "CREATE TABLE pragma_quick_check(id INTEGER PRIMARY KEY, v CHECK (v > 0))");
            Files.move(files(), away);
            member.machine().compact();
            member.update("INSERT INTO t VALUES(2)");
        }
        for (String suffix : List.of("", "-wal")) {
            Files.copy(away.resolve("db-1" + suffix), files().resolve("db-1" + suffix));
            Files.copy(away.resolve("db-1" + suffix), files().resolve("db-7" + suffix));
        }
        Files.delete(files().resolve("CURRENT"));
        if (!named.isEmpty()) {
            Files.writeString(files().resolve("CURRENT"), named);
        }

        assertStored(files(), 2);
        assertThat(files().toFile().list()).containsExactlyInAnyOrder("CURRENT", "db-2", "db-2-wal");
    }

    @Test
    void a_start_removes_unfinished_files_and_keeps_an_unreadable_database() throws IOException {
        withOneRow().close();
        byte[] head = Arrays.copyOf(Files.readAllBytes(files().resolve("db-1")), 4096);
        Path unreadable = Files.write(files().resolve("db-2"), head);
        Path unfinished = Files.write(files().resolve("db-3.tmp"), head);
        Path ofEarlierVersion = Files.createFile(files().resolve("db-4"));

        assertStored(files(), 1);
        assertThat(List.of(unreadable, unfinished, ofEarlierVersion))
                .filteredOn(Files::exists)
                .containsExactly(unreadable);
    }

    @Test
    void an_earlier_copy_under_a_running_member_makes_nothing_durable_and_is_replaced() throws IOException {
        Path copy = Files.createDirectory(directory.resolve("copy"));
        try (LocalMember member = withOneRow()) {
            copyInto(copy);
            member.update("INSERT INTO t VALUES(2)");
            Directories.delete(files());
            Files.move(copy, files());

            member.machine().checkpoint();
            assertThat(member.machine().durableSlot()).isLessThan(log.size());
            assertThatThrownBy(member::dump).hasMessageContaining("was deleted or replaced");
        }
        assertStored(files(), 2);
    }

    @Test
    void a_leader_executes_no_transaction_on_an_earlier_copy() throws IOException {
        Path copy = Files.createDirectory(directory.resolve("copy"));
        try (LocalMember member = withOneRow()) {
            copyInto(copy);
            member.update("INSERT INTO t VALUES(2)");
        }
        try (LocalMember member = new LocalMember(files(), log)) {
            Directories.delete(files());
            Files.move(copy, files());

            assertThatThrownBy(() -> member.update("DELETE FROM t WHERE id = 2"))
                    .hasMessageContaining("was deleted or replaced");
            member.machine().compact();
            member.update("DELETE FROM t WHERE id = 2");
        }
        assertStored(files(), 1);
    }

    @Test
    void a_start_neither_opens_nor_deletes_the_database_of_another_data_directory() throws Exception {
        withOneRow().close();
        Path foreign = Files.copy(files().resolve("db-1"), files().resolve("db-2"));
        bind(files().resolve("db-1"), 1, log.size());
        bind(foreign, 2, 1_000);

        assertStored(files(), 1);
        assertThat(foreign).exists();
    }

    private static void bind(Path file, long storageId, long slot) throws SQLException {
        try (Connection connection = Connections.writer(file);
                PreparedStatement insert = connection.prepareStatement("INSERT INTO paxos_entry VALUES(?, ?)")) {
            insert.setBytes(1, Bytes.utf8(StoreBinding.KEY).toArray());
            insert.setBytes(
                    2,
                    new StoreBinding(storageId, 1, 1, slot)
                            .encode(new FeatureLevels(1, 0, 0, 0))
                            .toArray());
            insert.executeUpdate();
            Connections.run(connection, "UPDATE paxos_state SET slot = " + slot);
        }
    }

    private void copyInto(Path copy) throws IOException {
        for (Path file : Directories.list(files())) {
            Files.copy(file, copy.resolve(files().relativize(file)), StandardCopyOption.REPLACE_EXISTING);
        }
    }
}
