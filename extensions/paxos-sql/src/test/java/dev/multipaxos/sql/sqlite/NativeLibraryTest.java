package dev.multipaxos.sql.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "cannot delete a loaded library")
class NativeLibraryTest {

    /** Loads SQLite, and ends as a killed process does, without running shutdown hooks. */
    public static void main(String[] args) throws IOException {
        SqliteVersion.check();
        Runtime.getRuntime().halt(System.getProperty("org.sqlite.tmpdir") == null ? 0 : 1);
    }

    @Test
    void a_killed_process_leaves_no_native_library(@TempDir Path temporary) throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + temporary,
                        "-cp",
                        System.getProperty("java.class.path"),
                        NativeLibraryTest.class.getName())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);

        assertThat(process.waitFor()).as(output).isZero();
        assertThat(temporary).isEmptyDirectory();
    }
}
