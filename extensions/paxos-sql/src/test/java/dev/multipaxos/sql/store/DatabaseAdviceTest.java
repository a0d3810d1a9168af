package dev.multipaxos.sql.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** Tests that a limit of the process is not reported as a fault of the disk. */
class DatabaseAdviceTest {

    private static String advice(SQLiteErrorCode code) {
        return new DatabaseFiles(Path.of("unused"), CrashPoints.NONE).advice(new SQLiteException("failed", code));
    }

    @Test
    void a_lack_of_memory_does_not_blame_the_disk() {
        assertThat(advice(SQLiteErrorCode.SQLITE_NOMEM))
                .contains("memory limit")
                .doesNotContain("disk");
    }

    @Test
    void a_file_that_cannot_be_opened_names_the_limit_on_open_files() {
        assertThat(advice(SQLiteErrorCode.SQLITE_CANTOPEN)).contains("ulimit -n");
    }

    @Test
    void a_read_that_cannot_open_the_database_names_the_limit_on_open_files(@TempDir Path directory) {
        Readers readers = new Readers(directory.resolve("absent.db"), any -> false);
        try (Readers.Opening opening = new Readers.Opening()) {
            assertThatThrownBy(() -> opening.by(readers)).hasMessageContaining("ulimit -n");
        } finally {
            readers.close();
        }
    }
}
