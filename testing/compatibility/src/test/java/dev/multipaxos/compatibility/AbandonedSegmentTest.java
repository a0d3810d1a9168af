package dev.multipaxos.compatibility;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.FileStorage;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that a rollback cannot start a member from files that were moved while it ran. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "a directory with open files cannot be moved")
class AbandonedSegmentTest {

    /** Runs with the library of its class loader. */
    public static final class Start {
        private Start() {}

        public static FileStorage from(Path directory) throws StorageException {
            FileStorage storage = FileStorage.at(directory).withSegmentBytes(64 << 10);
            storage.open(1, Bytes.wrap(new byte[] {1}));
            storage.replay((group, kind, slotFrom, slotTo, body) -> {});
            return storage;
        }
    }

    @Test
    @Tag("slow")
    void the_previous_release_refuses_the_moved_files(@TempDir Path root) throws Exception {
        assertRefused(Version.previous(), root);
    }

    @ParameterizedTest
    @Tag("extended")
    @MethodSource("dev.multipaxos.compatibility.Version#older()")
    void an_older_version_refuses_the_moved_files(String version, @TempDir Path root) throws Exception {
        assertRefused(version, root);
    }

    private static void assertRefused(String version, Path root) throws Exception {
        String[] reason = Version.knowsAbandonedSegments(version)
                ? new String[] {"it was moved, or its volume was unmounted, while the member was running"}
                : new String[] {"UNKNOWN_VERSION", "format 3"};
        Path data = root.resolve("data");
        Path moved = root.resolve("moved");
        try (FileStorage storage = Start.from(data)) {
            Files.move(data, moved);
            Files.createDirectory(data);
            storage.checkFiles();
        }
        try (URLClassLoader earlier =
                Version.earlier(version, Version.location(Start.class)).newLoader()) {
            Class<?> start = earlier.loadClass(Start.class.getName());
            assertThatThrownBy(() -> start.getMethod("from", Path.class).invoke(null, moved))
                    .cause()
                    .hasMessageContainingAll(reason);
        }
    }
}
