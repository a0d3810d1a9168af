package dev.multipaxos.testkit.sim;

import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Copies the directory of a store while its background threads, such as compactions, may be writing. A copy is accepted
 * only if no file changed while it was made. The copy is therefore a state that a crash could have left.
 */
final class DirectoryCopy {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private record Version(
            boolean isDirectory,
            long bytes,
            FileTime modified,
            @Nullable Object fileKey) {}

    private DirectoryCopy() {}

    /** Copies the contents of a directory into an empty one. */
    static void copy(Path from, Path to) throws IOException {
        long startNanos = System.nanoTime();
        while (!tryCopy(from, to)) {
            if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
                throw new IOException("background threads of the store have kept changing " + from + " for "
                        + TIMEOUT.toSeconds() + " s. Let them rest while the store gets no commands");
            }
            Directories.delete(to);
            Files.createDirectory(to);
        }
    }

    private static boolean tryCopy(Path from, Path to) throws IOException {
        try {
            Map<Path, Version> before = versions(from);
            for (Map.Entry<Path, Version> entry : before.entrySet()) {
                Path target = to.resolve(from.relativize(entry.getKey()));
                if (entry.getValue().isDirectory()) {
                    Files.createDirectory(target);
                } else if (entry.getValue().bytes() == 0) {
                    Files.createFile(target); // Windows cannot open the empty LOCK file of a running RocksDB.
                } else {
                    Files.copy(entry.getKey(), target);
                }
            }
            return before.equals(versions(from));
        } catch (NoSuchFileException deletedMeanwhile) {
            return false;
        }
    }

    /** {@return all entries of a tree, each directory before its contents} */
    private static Map<Path, Version> versions(Path directory) throws IOException {
        Map<Path, Version> versions = new LinkedHashMap<>();
        for (Path entry : Directories.list(directory)) {
            BasicFileAttributes found = Files.readAttributes(entry, BasicFileAttributes.class);
            versions.put(
                    entry, new Version(found.isDirectory(), found.size(), found.lastModifiedTime(), found.fileKey()));
            if (found.isDirectory()) {
                versions.putAll(versions(entry));
            }
        }
        return versions;
    }
}
