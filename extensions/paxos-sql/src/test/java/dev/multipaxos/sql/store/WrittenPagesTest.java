package dev.multipaxos.sql.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.sqlite.Connections;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the count of written pages, which decides how often a member reads its whole file to measure it. */
class WrittenPagesTest implements Checkpoints.Listener {
    @Override
    public void logIsLong() {}

    @Override
    public void syncFailed() {}

    @Test
    void pages_that_a_reader_holds_back_are_counted_once(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("db");
        Readers readers = new Readers(file, any -> false);
        Checkpoints checkpoints =
                new Checkpoints(file, 0, Long.MAX_VALUE, readers, () -> false, this, CrashPoints.NONE);
        try (Connection writer = Connections.writer(Files.createFile(file))) {
            LibraryTables.create(writer);
            Connections.run(writer, "CREATE TABLE t(v)");
            Readers.Reader reader = readers.begin();
            Connections.run(writer, "INSERT INTO t VALUES(zeroblob(100 * 4096))");
            for (int round = 0; round < 5; round++) {
                checkpoints.checkpoint();
            }
            reader.close();
            checkpoints.checkpoint();
            assertThat(checkpoints.writtenPages()).isBetween(100L, 150L);
        } finally {
            checkpoints.close();
            readers.close();
        }
    }
}
