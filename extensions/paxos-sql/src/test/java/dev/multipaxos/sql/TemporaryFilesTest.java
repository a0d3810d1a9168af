package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A member does not need the system's temporary directory. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "finds open files in /proc")
class TemporaryFilesTest {
    private static final Path OPEN_FILES = Path.of("/proc/self/fd");

    private final List<List<Request>> log = new ArrayList<>();

    /**
     * Finds SQLite's temporary files through the open file descriptors. A directory listing would miss these files,
     * because SQLite unlinks each file right after opening it.
     */
    private static List<Path> temporaryFiles() {
        List<Path> files = new ArrayList<>();
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(OPEN_FILES)) {
            for (Path descriptor : descriptors) {
                Path target = target(descriptor);
                if (target.toString().contains("etilqs_")) {
                    files.add(target);
                }
            }
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        return files;
    }

    private static Path target(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor);
        } catch (IOException e) { // Another thread has closed the descriptor.
            return descriptor;
        }
    }

    @Test
    void scattered_updates_write_their_statement_journal_beside_the_database(@TempDir Path scratch) throws IOException {
        Path directory = scratch.toRealPath().resolve("it's a member");
        List<Path> ofOtherTests = temporaryFiles();
        List<Path> seen = new ArrayList<>();
        try (LocalMember member = new LocalMember(directory, log, moment -> {
            if (moment.equals("a step is written")) {
                seen.addAll(temporaryFiles());
            }
        })) {
            new LocalMember(scratch.resolve("closed earlier"), log).close();
            member.migrateInFormat1("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v, padding)");
            member.transactInFormat1("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 30)"
                    + " INSERT INTO t SELECT i, 0, zeroblob(3000) FROM n");
            seen.clear();
            assertThat(member.transactInFormat1("UPDATE t SET v = 1").hasCommitted())
                    .isTrue();
        }
        seen.removeAll(ofOtherTests);
        assertThat(seen).isNotEmpty().allMatch(file -> file.startsWith(directory));
    }

    @Test
    void the_leader_writes_its_savepoint_journal_beside_the_database(@TempDir Path scratch) throws IOException {
        Path directory = scratch.toRealPath().resolve("it's a member");
        List<Path> ofOtherTests = temporaryFiles();
        List<Path> seen = new ArrayList<>();
        try (LocalMember member = LocalMember.upgraded(directory, log)) {
            new LocalMember(scratch.resolve("closed earlier"), log).close();
            member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v NOT NULL, padding)");
            member.update("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 30)"
                    + " INSERT INTO t SELECT i, 0, zeroblob(3000) FROM n");
            member.transact(sql -> {
                sql.update("UPDATE t SET v = v + 1");
                return seen.addAll(temporaryFiles());
            });
        }
        seen.removeAll(ofOtherTests);
        assertThat(seen).isNotEmpty().allMatch(file -> file.startsWith(directory));
    }
}
