package dev.multipaxos.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.FileStorage;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that neither an upgrade nor a rollback can start a member from files that were moved while it ran. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "a directory with open files cannot be moved")
class AbandonedSegmentTest {

    private static final String REASON = "it was moved, or its volume was unmounted, while the member was running";

    /** Runs with the library of its class loader. */
    public static final class Start {
        private Start() {}

        public static FileStorage from(Path directory) throws StorageException {
            FileStorage storage = FileStorage.at(directory).withSegmentBytes(64 << 10);
            storage.open(1, Bytes.wrap(new byte[] {1}));
            storage.replay((group, kind, slotFrom, slotTo, body) -> {});
            return storage;
        }

        /** {@return a directory that was moved while its storage was open} */
        public static Path moved(Path root) throws IOException {
            Path data = root.resolve("data");
            Path moved = root.resolve("moved");
            try (FileStorage storage = from(data)) {
                Files.move(data, moved);
                Files.createDirectory(data);
                storage.checkFiles();
            }
            return moved;
        }
    }

    @Test
    @Tag("slow")
    void the_previous_release_refuses_the_moved_files(@TempDir Path root) throws Exception {
        Path moved = Start.moved(root);
        try (URLClassLoader earlier = Version.earlier(Version.previous(), Version.location(Start.class))
                .newLoader()) {
            Class<?> start = earlier.loadClass(Start.class.getName());
            assertThatThrownBy(() -> start.getMethod("from", Path.class).invoke(null, moved))
                    .cause()
                    .hasMessageContaining(REASON);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"805ee1679", "8685de0a2"})
    void the_files_that_an_earlier_version_has_marked_as_moved_are_refused(String version, @TempDir Path directory)
            throws IOException {
        new StoredData("moved", version).extractTo(directory);

        assertThatThrownBy(() -> Start.from(directory)).hasMessageContaining(REASON);
    }

    /** Each commit up to 2746c93a8 has refused the stored mark, with {@code UNKNOWN_VERSION} for its format 3. */
    @Test
    void the_mark_equals_the_stored_one(@TempDir Path stored, @TempDir Path root) throws IOException {
        new StoredData("moved", "805ee1679").extractTo(stored);

        assertThat(formats(Start.moved(root))).isEqualTo(formats(stored)).contains("03000300");
    }

    /** {@return the two format numbers in each copy of each segment's header} */
    private static List<String> formats(Path directory) throws IOException {
        List<String> formats = new ArrayList<>();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path segment :
                    files.filter(file -> file.toString().endsWith(".log")).toList()) {
                byte[] bytes = Files.readAllBytes(segment);
                for (int copy : new int[] {0, 4096}) {
                    formats.add(HexFormat.of().formatHex(bytes, copy + 8, copy + 12));
                }
            }
        }
        return formats.stream().sorted().toList();
    }
}
