package dev.multipaxos.sql.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Launcher;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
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
    @Tag("slow")
    void a_killed_process_leaves_no_native_library(@TempDir Path temporary) {
        Launcher.java(NativeLibraryTest.class)
                .options("-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + temporary)
                .run()
                .assertCode(0);

        assertThat(temporary).isEmptyDirectory();
    }
}
