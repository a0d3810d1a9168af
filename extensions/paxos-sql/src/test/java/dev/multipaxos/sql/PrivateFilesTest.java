package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.effects.EffectLog;
import dev.multipaxos.sql.proto.SqlProto.Effect;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Only the owner can access the files of a database. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs POSIX permissions")
class PrivateFilesTest {
    private final List<List<Request>> log = new ArrayList<>();
    private final Map<String, String> modes = new TreeMap<>();

    @TempDir
    private Path scratch;

    private void recordModes(Path directory) {
        try {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)))
                    .isEqualTo("rwx------");
            for (Path file : Directories.list(directory)) {
                modes.put(
                        scratch.relativize(file).toString(),
                        PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void the_database_its_copies_and_a_received_snapshot_are_private() throws IOException {
        Path directory = scratch.resolve("one");
        try (LocalMember one = LocalMember.upgraded(directory, log);
                LocalMember other = new LocalMember(scratch.resolve("other"), log)) {
            assertThat(one.machine().storeDirectory()).isEqualTo(directory);
            one.migrate("1", "CREATE TABLE t(v)");
            try (EffectLog changes = new EffectLog(directory)) {
                changes.append(
                        Effect.newBuilder().setStatement("x".repeat(3 << 20)).build());
                recordModes(directory);
            }
            one.machine().snapshot().writeTo(new OutputStream() {
                @Override
                public void write(int data) {}

                @Override
                public void write(byte[] data, int offset, int length) {
                    recordModes(directory);
                }
            });
            other.install(one);
            recordModes(scratch.resolve("other"));
        }
        assertThat(modes)
                .containsKeys(
                        "one/CURRENT",
                        "one/db-1",
                        "one/db-1-wal",
                        "one/db-1-shm",
                        "one/effects.tmp",
                        "one/copy-1",
                        "other/db-2")
                .allSatisfy((file, mode) -> assertThat(mode).as(file).isEqualTo("rw-------"));
    }

    @Test
    void the_files_of_an_earlier_version_become_private_at_the_next_start() throws IOException {
        Path directory = scratch.resolve("one");
        new LocalMember(directory, log).close();
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        for (Path file : Directories.list(directory)) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        }

        try (LocalMember reopened = new LocalMember(directory, log)) {
            recordModes(reopened.machine().storeDirectory());
        }

        assertThat(modes)
                .containsKey("one/db-1")
                .allSatisfy((file, mode) -> assertThat(mode).as(file).isEqualTo("rw-------"));
    }
}
