package dev.multipaxos.util;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * A temporary directory into which a storage engine unpacks its native library. The directory has a new name and only
 * its owner can access it, so processes, users and versions never share a file. It is deleted as soon as the library is
 * loaded, because a process that is killed cannot delete it later.
 */
public final class UnpackDirectory implements AutoCloseable {
    private static final OneLineLog LOG = OneLineLog.of(UnpackDirectory.class);
    private static final String PREFIX = "multipaxos-native-";

    /** A younger directory may belong to a process that is still loading its library. */
    private static final Duration ABANDONED_AFTER = Duration.ofMinutes(10);

    private final Path path;

    private UnpackDirectory(Path path) {
        this.path = path;
    }

    /** Creates a directory, and deletes those that this user's earlier processes have left in the same parent. */
    public static UnpackDirectory in(Path parent) throws IOException {
        UnpackDirectory created = new UnpackDirectory(OwnerOnly.createTempDirectory(parent, PREFIX));
        try (DirectoryStream<Path> others = Files.newDirectoryStream(parent, PREFIX + "*")) {
            for (Path other : others) {
                if (created.replaces(other)) {
                    delete(other);
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            LOG.debug("{} cannot be searched for abandoned native libraries", parent, e);
        }
        return created;
    }

    private boolean replaces(Path other) throws IOException {
        long ageSeconds = Files.getLastModifiedTime(path).to(TimeUnit.SECONDS)
                - Files.getLastModifiedTime(other, LinkOption.NOFOLLOW_LINKS).to(TimeUnit.SECONDS);
        return ageSeconds > ABANDONED_AFTER.toSeconds()
                && Files.getOwner(other, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(path));
    }

    /** {@return the directory} */
    public Path path() {
        return path;
    }

    @Override
    public void close() {
        delete(path);
    }

    private static void delete(Path directory) {
        try {
            if (Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
                for (Path file : Directories.files(directory)) {
                    FileChanges.deleteOnce(file);
                }
            }
            Directories.delete(directory);
        } catch (IOException e) {
            // Windows and NFS keep a library while it is loaded.
            LOG.debug("{} cannot be deleted yet; a later start tries again", directory, e);
        }
    }
}
