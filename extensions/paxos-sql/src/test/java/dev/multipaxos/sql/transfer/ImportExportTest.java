package dev.multipaxos.sql.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.sql.SqlException;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class ImportExportTest {
    static final String AWKWARD = """
            PRAGMA user_version = -7;
            PRAGMA application_id = 1234;
            CREATE TABLE child(id INTEGER PRIMARY KEY AUTOINCREMENT, parent REFERENCES parent ON DELETE CASCADE);
            CREATE TABLE parent(name TEXT COLLATE NOCASE PRIMARY KEY, n INT) WITHOUT ROWID;
            CREATE TABLE "no ""key"" here"(value, twice AS (length(value) * 2), kept AS (typeof(value)) STORED);
            CREATE TABLE shadow(rowid TEXT, oid);
            CREATE TABLE backwards(id INTEGER PRIMARY KEY DESC, n ANY) STRICT;
            CREATE TABLE audit(note);
            CREATE VIEW names AS SELECT name FROM parent;
            CREATE UNIQUE INDEX partial ON parent(n + 1) WHERE n > 0;
            INSERT INTO parent VALUES('a', 1), ('B', 2);
            INSERT INTO child VALUES(1, 'a'), (5, 'orphan'), (90, 'B');
            DELETE FROM child WHERE id = 90;
            INSERT INTO "no ""key"" here"(rowid, value) VALUES(-3, NULL), (0, ''), (4, x''), (9, CAST(x'e9ff41' AS TEXT)),
                (10, 'a' || char(0) || '😀'), (11, 0.1), (12, 9e999), (13, -9223372036854775808), (14, '1'), (15, 1.0),
                (16, char(65533)), (9223372036854775807, randomblob(1500000));
            INSERT INTO shadow(_rowid_, rowid, oid) VALUES(77, 'x', 'y');
            INSERT INTO backwards(rowid, id, n) VALUES(3, 8, '2');
            ALTER TABLE shadow ADD COLUMN later DEFAULT 'default';
            CREATE TRIGGER audited AFTER INSERT ON child BEGIN INSERT INTO audit VALUES(new.id); END;
            CREATE TRIGGER named INSTEAD OF INSERT ON names BEGIN INSERT INTO parent VALUES(new.name, 0); END;
            ANALYZE;
            """;

    private static final String MANY_ROWS =
            "CREATE TABLE many(id INTEGER PRIMARY KEY, n); WITH RECURSIVE ids(id) AS (SELECT 1 UNION ALL SELECT id + 1"
                    + " FROM ids WHERE id < 5000) INSERT INTO many SELECT id, printf('%0400d', id) FROM ids;";

    @TempDir
    private Path directory;

    private final ExecutorService threads = Executors.newCachedThreadPool();

    @AfterEach
    void stopThreads() {
        threads.shutdownNow();
    }

    private Path source(String script) throws Exception {
        String name = OS.WINDOWS.isCurrentOs() ? "my #% file.db" : "my ?#% file.db"; // Windows forbids "?" in names.
        return PlainSqlite.create(Files.createTempDirectory(directory, "source").resolve(name), script);
    }

    /** Every member, and an export, must then have exactly the content of the file. */
    @Test
    @Tag("slow")
    void concurrent_imports_on_all_members_import_the_file_once() throws Exception {
        Path source = source("PRAGMA journal_mode = WAL;" + AWKWARD + MANY_ROWS);
        Map<String, List<String>> expected = PlainSqlite.content(source);
        byte[] before = Files.readAllBytes(source);
        Path export = directory.resolve("export.db");

        try (LocalCluster cluster = new LocalCluster(directory, 3)) {
            int imported = 0;
            for (Future<Boolean> call : threads.invokeAll(cluster.members.stream()
                    .map(member -> (Callable<Boolean>) () -> member.importDatabase(source))
                    .toList())) {
                imported += call.get() ? 1 : 0;
            }
            assertThat(imported).isOne();
            assertThat(source).hasBinaryContent(before);
            assertThat(source.resolveSibling(".").toFile().list()).hasSize(1);
            for (SqlDatabase member : cluster.members) {
                PlainSqlite.assertSame(PlainSqlite.content(member), expected);
            }
            cluster.members.get(2).exportDatabase(export);

            Files.delete(source);
            assertThat(cluster.first().importDatabase(source)).isFalse();
            cluster.first().transact(sql -> sql.update("INSERT INTO child(parent) VALUES('a')"));
            assertThat(cluster.column("SELECT note FROM audit")).containsExactly("91");
        }
        PlainSqlite.assertSame(PlainSqlite.content(export), expected);
        if (export.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            assertThat(Files.getPosixFilePermissions(export)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        }
    }

    @Test
    void an_import_converts_utf_16_and_includes_the_write_ahead_log_of_an_open_file() throws Exception {
        Path source = source("PRAGMA encoding = 'UTF-16be'; PRAGMA journal_mode = WAL; CREATE TABLE größe(name);"
                + " CREATE TABLE gone(id INTEGER PRIMARY KEY AUTOINCREMENT); DROP TABLE gone;");
        try (LocalCluster cluster = new LocalCluster(directory, 1);
                Connection writer = PlainSqlite.open(source);
                Statement statement = writer.createStatement()) {
            statement.executeUpdate("INSERT INTO größe VALUES('é😀'), (char(65533))");

            assertThat(cluster.first().importDatabase(source)).isTrue();
            assertThat(cluster.column("SELECT name FROM größe")).containsExactly("é😀", "\uFFFD");
        }
    }

    @Test
    void a_file_that_cannot_be_imported_is_refused_with_the_cause_and_leaves_the_cluster_empty() throws Exception {
        Path intact = source(MANY_ROWS);
        byte[] bytes = Files.readAllBytes(intact);
        Path truncated = Files.write(directory.resolve("truncated"), Arrays.copyOf(bytes, bytes.length / 2));
        Arrays.fill(bytes, 40_960, 41_000, (byte) 0x55);
        Map<Path, String> causes = Map.of(
                directory.resolve("missing"),
                "does not exist",
                Files.createFile(directory.resolve("empty")),
                "is empty",
                Files.writeString(directory.resolve("text"), MANY_ROWS),
                "is not a SQLite database",
                truncated,
                "is corrupt",
                Files.write(directory.resolve("overwritten"), bytes),
                "is corrupt",
                source("CREATE VIRTUAL TABLE search USING fts5(body)"),
                "Drop search from a copy",
                source(MANY_ROWS + "CREATE TABLE paxos_state(slot)"),
                "reserved",
                source(MANY_ROWS + "CREATE TABLE c(n CHECK(n > 0)); PRAGMA ignore_check_constraints = ON;"
                        + " INSERT INTO c VALUES(0)"),
                "CHECK constraint failed");

        try (LocalCluster cluster = new LocalCluster(directory, 1)) {
            causes.forEach(
                    (file, cause) -> assertThatThrownBy(() -> cluster.first().importDatabase(file))
                            .hasMessageContaining(file.getFileName().toString())
                            .hasMessageContaining(cause));
            assertThat(cluster.first().importDatabase(intact)).isTrue();
            assertThat(cluster.column("SELECT count(*) FROM many")).containsExactly("5000");
        }
    }

    @Test
    void a_writer_that_appears_while_a_file_is_read_without_locks_is_detected() throws Exception {
        Path file = source("PRAGMA journal_mode = WAL; CREATE TABLE t(n)");
        try (SourceFile source = SourceFile.open(file);
                Connection writer = PlainSqlite.open(file);
                Statement statement = writer.createStatement()) {
            statement.executeUpdate("INSERT INTO t VALUES(1)");
            assertThatThrownBy(source::checkUnchanged).hasMessageContaining("by another program");
        }
    }

    @Test
    void neither_an_import_nor_an_export_overwrites_data() throws Exception {
        Path source = source("CREATE TABLE other(n)");
        byte[] before = Files.readAllBytes(source);
        Files.createFile(directory.resolve("stale-wal"));
        try (LocalCluster cluster = new LocalCluster(directory, 1)) {
            cluster.first().migrate("001", "CREATE TABLE t(n)");

            assertThatThrownBy(() -> cluster.first().importDatabase(source))
                    .isInstanceOf(SqlException.Refused.class)
                    .hasMessageContaining("not empty; it has the table t");
            assertThatThrownBy(() -> cluster.first().exportDatabase(source))
                    .isInstanceOf(FileAlreadyExistsException.class);
            assertThatThrownBy(() -> cluster.first().exportDatabase(directory.resolve("stale")))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("stale-wal");
        }
        assertThat(source).hasBinaryContent(before);
    }

    @Test
    void an_export_under_load_contains_only_complete_transactions() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 1)) {
            SqlDatabase member = cluster.first();
            member.importDatabase(source("CREATE TABLE a(n); INSERT INTO a VALUES(0);" + MANY_ROWS
                    + "CREATE TABLE z(n); INSERT INTO z VALUES(0)"));
            AtomicBoolean writing = new AtomicBoolean(true);
            Future<?> writer = threads.submit(() -> {
                while (writing.get()) {
                    member.transact(sql -> sql.update("UPDATE a SET n = n + 1") + sql.update("UPDATE z SET n = n + 1"));
                }
            });
            for (int i = 0; i < 3; i++) {
                member.exportDatabase(directory.resolve("export-" + i));
                try (Connection export = PlainSqlite.open(directory.resolve("export-" + i))) {
                    assertThat(PlainSqlite.column(export, "SELECT a.n - z.n FROM a, z"))
                            .containsExactly("0");
                }
            }
            writing.set(false);
            writer.get();
        }
    }
}
