package dev.multipaxos.examples.kv.demo;

import dev.multipaxos.examples.kv.CommandFailed;
import dev.multipaxos.examples.kv.Kv;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates and deletes the data directories of the servers that the examples start. */
public final class DataDirectory {

    private DataDirectory() {}

    /** {@return the project directory if the program was started by {@code bin/kv}, or else the working directory} */
    public static Path home() {
        return Path.of(System.getProperty("kv.home", "")).toAbsolutePath();
    }

    /**
     * Creates a new directory.
     *
     * @param parent the parent directory, or null for {@code target} under {@link #home}
     * @param prefix the prefix of the directory's name
     * @return the directory
     */
    public static Path make(@Nullable Path parent, String prefix) {
        Path place = parent == null ? home().resolve("target") : parent.toAbsolutePath();
        try {
            return Files.createTempDirectory(Files.createDirectories(place), prefix);
        } catch (IOException e) {
            throw new CommandFailed(
                    Kv.USAGE,
                    "cannot create a directory in " + place + " (" + e + "); choose another location with --dir");
        }
    }

    /**
     * Deletes a directory recursively.
     *
     * @param directory the directory to delete
     * @throws IOException if a file cannot be deleted
     */
    public static void delete(Path directory) throws IOException {
        List<Path> all;
        try (Stream<Path> walked = Files.walk(directory)) {
            all = walked.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path path : all) {
            Files.delete(path);
        }
    }
}
