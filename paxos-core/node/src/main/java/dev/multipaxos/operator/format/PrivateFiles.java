package dev.multipaxos.operator.format;

import dev.multipaxos.util.Directories;
import dev.multipaxos.util.FileChanges;
import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Objects;
import java.util.Set;

/**
 * Durably creates the files and directories of backups, for their owner only. The parent directory may be a drop box,
 * which the owner cannot read.
 */
public final class PrivateFiles {

    private PrivateFiles() {}

    /** Durably creates a directory and its missing parents. */
    public static Path createDirectory(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && !Files.isDirectory(directory)) {
            createDirectory(parent);
            OwnerOnly.createDirectories(directory);
            syncParent(directory);
        }
        return directory;
    }

    /**
     * Creates a file for writing. An existing file is deleted first, because overwriting the file would keep its old
     * permissions.
     */
    public static FileChannel create(Path file) throws IOException {
        FileChanges.deleteIfExists(file);
        return OwnerOnly.openNew(file);
    }

    /** Renames a file atomically and durably. */
    public static void rename(Path from, Path to) throws IOException {
        FileChanges.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        syncParent(to);
    }

    /** Makes the directory entry of a file durable, unless the directory is unreadable and so cannot be opened. */
    public static void syncParent(Path file) throws IOException {
        if (Files.isReadable(parent(file))) {
            Directories.sync(parent(file));
        }
    }

    public static boolean isReadableByOthers(Path file) throws IOException {
        if (!isPosix(file)) {
            return false;
        }
        Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(file);
        return permissions.contains(PosixFilePermission.GROUP_READ)
                || permissions.contains(PosixFilePermission.OTHERS_READ);
    }

    private static Path parent(Path file) {
        return Objects.requireNonNull(file.toAbsolutePath().getParent(), "a root has no parent");
    }

    private static boolean isPosix(Path file) {
        return file.getFileSystem().supportedFileAttributeViews().contains("posix");
    }
}
