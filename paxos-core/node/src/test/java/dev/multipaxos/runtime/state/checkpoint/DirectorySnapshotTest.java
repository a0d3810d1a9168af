package dev.multipaxos.runtime.state.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.wire.stored.CheckpointManifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DirectorySnapshotTest {
    /** The error for a missing file includes its path, so the directory's name stands in for the system's reason. */
    @ParameterizedTest
    @CsvSource({"gone, DAMAGED", "Too many open files, IO_FAILED", "Cannot allocate memory, IO_FAILED"})
    void a_failed_read_is_damage_unless_a_limit_of_the_process_is_the_cause(
            String reason, Code expected, @TempDir Path directory) throws IOException {
        CheckpointLayout layout = new CheckpointLayout(Files.createDirectory(directory.resolve(reason)));
        Files.writeString(layout.head(), "head");
        DirectorySnapshot snapshot = new DirectorySnapshot(1, 7, layout, new CheckpointManifest(List.of()), List.of());
        Files.delete(layout.head());

        try (SnapshotStore.Reader reader = snapshot.open(() -> {})) {
            assertThatExceptionOfType(StorageException.class)
                    .isThrownBy(() -> reader.read(0, 4))
                    .matches(failure -> failure.code() == expected);
        }
        assertThat(snapshot.isDamaged()).isEqualTo(expected == Code.DAMAGED);
    }
}
