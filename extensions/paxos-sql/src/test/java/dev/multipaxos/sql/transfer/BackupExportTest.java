package dev.multipaxos.sql.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.sql.SqlClient;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupExportTest {
    /**
     * A continuous backup from a release that wrote command format 1, with one row in its snapshot and one in its log.
     */
    private static final Path OLD_BACKUP = Path.of("src/test/resources/backup-of-format-1");

    private static final BackupKeys KEYS = new BackupKeys() {
        @Override
        public String current() {
            return "test";
        }

        @Override
        public SecretKey key(String id) {
            return new SecretKeySpec(new byte[32], "AES");
        }
    };

    @TempDir
    private Path directory;

    /** A remote client makes the import and the first export. The backup is encrypted. */
    @Test
    @Tag("slow")
    void an_imported_file_is_reproduced_by_an_export_and_by_the_export_of_a_backup() throws Exception {
        Path source = PlainSqlite.create(directory.resolve("source"), ImportExportTest.AWKWARD);
        Map<String, List<String>> expected = PlainSqlite.content(source);
        Path exports = Files.createDirectory(directory.resolve("exports"));
        String address = Ports.freeAddresses(1).get(0);
        try (SqlDatabase member = SqlDatabase.builder(directory.resolve("member"))
                        .member(1, Membership.of("1=" + address))
                        .node(node -> node.version(3))
                        .start();
                SqlClient client = SqlClient.connect(address);
                Operator operator = Operator.start(NettyTransport.tcp())) {
            assertThat(client.importDatabase(source)).isTrue();
            assertThat(member.importDatabase(source)).isFalse();
            client.exportDatabase(exports.resolve("remote"));
            operator.backUp(
                    List.of(address),
                    directory.resolve("backup"),
                    BackupOptions.defaults().withKeys(KEYS));
        }
        try (Restoration backup = Restoration.ofEncryptedBackup(directory.resolve("backup"), KEYS)) {
            SqlDatabase.exportBackup(backup, exports.resolve("from-backup"));
        }

        assertThat(exports.toFile().list()).containsExactlyInAnyOrder("remote", "from-backup");
        PlainSqlite.assertSame(PlainSqlite.content(exports.resolve("remote")), expected);
        PlainSqlite.assertSame(PlainSqlite.content(exports.resolve("from-backup")), expected);
    }

    @Test
    void the_log_of_a_backup_in_the_old_format_is_replayed_on_its_snapshot() throws Exception {
        try (Restoration backup = Restoration.ofBackup(OLD_BACKUP)) {
            SqlDatabase.exportBackup(backup, directory.resolve("export"));
        }
        try (Connection export = PlainSqlite.open(directory.resolve("export"))) {
            assertThat(PlainSqlite.column(export, "SELECT name FROM item ORDER BY n"))
                    .containsExactly("in the snapshot", "in the log");
            assertThat(PlainSqlite.column(export, "SELECT name FROM sqlite_master WHERE sql IS NOT NULL"))
                    .containsExactly("item", "by_n");
        }
    }

    @Test
    @Tag("slow")
    void a_backup_with_custom_limits_and_group_is_exported_if_given_these_settings() throws Exception {
        Limits limits = Limits.defaults().withValueBytes(2 << 20);
        String address = Ports.freeAddresses(1).get(0);
        try (SqlDatabase member = SqlDatabase.builder(directory.resolve("member"))
                        .member(1, Membership.of("1=" + address))
                        .node(node -> node.group(5).limits(limits.withAlpha(16)))
                        .start();
                Operator operator = Operator.start(NettyTransport.tcp(), 5, limits)) {
            member.migrate("001", "CREATE TABLE t(n)", "INSERT INTO t VALUES(7)");
            operator.backUp(List.of(address), directory.resolve("backup"), BackupOptions.defaults());
        }
        Path file = directory.resolve("export");
        try (Restoration backup = Restoration.ofBackup(directory.resolve("backup"))) {
            assertThatThrownBy(() -> SqlDatabase.exportBackup(backup, file)).hasMessageContaining("limits and group");
            SqlDatabase.exportBackup(backup, file, node -> node.group(5).limits(limits));
        }
        try (Connection export = PlainSqlite.open(file)) {
            assertThat(PlainSqlite.column(export, "SELECT n FROM t")).containsExactly("7");
        }
    }

    @Test
    void an_incomplete_backup_is_refused_and_leaves_no_files() throws IOException {
        try (Restoration backup = Restoration.ofBackup(OLD_BACKUP, Instant.parse("2999-01-01T00:00:00Z"))) {
            assertThatThrownBy(() -> SqlDatabase.exportBackup(backup, directory.resolve("export")))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("complete only up to");
        }
        assertThat(directory).isEmptyDirectory();
    }
}
