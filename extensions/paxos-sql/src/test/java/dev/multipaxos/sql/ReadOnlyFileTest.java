package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Membership;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.SystemTools;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** SQLite opens a file that it may not write without an error, and even lets {@code BEGIN IMMEDIATE} succeed. */
class ReadOnlyFileTest {

    @Test
    @Tag("slow")
    @EnabledOnOs(OS.LINUX)
    void a_member_that_has_nothing_to_replay_does_not_start_on_a_read_only_database(@TempDir Path directory)
            throws IOException {
        Launcher.java(Member.class)
                .under(SystemTools.obeyingPermissions())
                .options(Launcher.SHORT_RUN)
                .arguments(directory.toString())
                .run()
                .assertCode(0);
    }

    /** Runs in a process that obeys file permissions, even if the tests run as root. */
    static final class Member {
        private Member() {}

        private static SqlDatabase start(Path directory) {
            return SqlDatabase.builder(directory)
                    .member(1, Membership.of("1=local:1"))
                    .node(node -> node.transport(new LocalNetwork(1).transport(1))
                            .storage(FileStorage.at(directory.resolve("log")).withSegmentBytes(1 << 20)))
                    .start();
        }

        public static void main(String[] args) throws IOException {
            Path directory = Path.of(args[0]);
            try (SqlDatabase database = start(directory)) {
                database.migrate("1", "CREATE TABLE t(n)");
                database.node().snapshot().join(); // The database now has every slot.
            }
            Path file = directory
                    .resolve("sql")
                    .resolve(Files.readString(directory.resolve("sql/CURRENT")).strip());
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("r--------"));

            assertThatThrownBy(() -> start(directory).close()).hasMessageContainingAll(file.toString(), "permissions");

            for (Path each : Directories.list(directory.resolve("sql"))) {
                Files.setPosixFilePermissions(each, PosixFilePermissions.fromString("rw-------"));
            }
            try (SqlDatabase database = start(directory)) {
                assertThat(database.migrate("2", "INSERT INTO t VALUES(1)")).isTrue();
            }
        }
    }
}
