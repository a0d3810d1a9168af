package dev.multipaxos.util;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.Set;

/**
 * Creates all files and directories of the library and its commands, so that only their owner can access them. The
 * permissions are part of the creation, because a process that opens a file keeps its access after a later change.
 * Existing files keep their permissions, and file systems without POSIX permissions keep their defaults.
 */
public final class OwnerOnly {
    private static final Set<PosixFilePermission> OWNER = PosixFilePermissions.fromString("rwx------");
    private static final String DIRECTORY = "rwx------";
    private static final String FILE = "rw-------";

    private OwnerOnly() {}

    /** Creates a directory and its missing parents. Existing directories keep their permissions. */
    public static Path createDirectories(Path directory) throws IOException {
        return Files.isDirectory(directory)
                ? directory
                : Files.createDirectories(directory, attributes(directory, DIRECTORY));
    }

    /** Creates a directory that must not exist yet. */
    public static Path createDirectory(Path directory) throws IOException {
        return Files.createDirectory(directory, attributes(directory, DIRECTORY));
    }

    /** Creates a directory with a new name in {@code java.io.tmpdir}. */
    public static Path createTempDirectory(String prefix) throws IOException {
        return Files.createTempDirectory(prefix); // The JDK creates temporary files for their owner only.
    }

    /** Creates a directory with a new name. */
    public static Path createTempDirectory(Path parent, String prefix) throws IOException {
        return Files.createTempDirectory(parent, prefix, attributes(parent, DIRECTORY));
    }

    /** Creates an empty file with a new name. */
    public static Path createTempFile(Path parent, String prefix, String suffix) throws IOException {
        return Files.createTempFile(parent, prefix, suffix, attributes(parent, FILE));
    }

    /** Creates an empty file that must not exist yet. */
    public static Path createFile(Path file) throws IOException {
        return Files.createFile(file, attributes(file, FILE));
    }

    /** Creates a file that must not exist yet, and opens it for reading and writing. */
    public static FileChannel openNew(Path file) throws IOException {
        return FileChannel.open(file, Set.of(CREATE_NEW, READ, WRITE), attributes(file, FILE));
    }

    /** Opens a file for reading and writing, and creates it if it is missing. */
    public static FileChannel open(Path file) throws IOException {
        return FileChannel.open(file, Set.of(CREATE, READ, WRITE), attributes(file, FILE));
    }

    /** Like {@link #open}, but an interrupt does not close the file. */
    public static RandomAccessFile openRandomAccess(Path file) throws IOException {
        return new RandomAccessFile(createIfMissing(file).toFile(), "rw");
    }

    /** Opens a file to replace its content, and creates it if it is missing. */
    public static OutputStream overwrite(Path file) throws IOException {
        return Files.newOutputStream(createIfMissing(file), WRITE, TRUNCATE_EXISTING);
    }

    /** Opens a file to write at its end, and creates it if it is missing. */
    public static FileOutputStream append(Path file) throws IOException {
        return new FileOutputStream(createIfMissing(file).toFile(), true);
    }

    /** Replaces the content of a file with UTF-8 text, and creates the file if it is missing. */
    public static Path writeString(Path file, String text) throws IOException {
        return Files.writeString(createIfMissing(file), text, WRITE, TRUNCATE_EXISTING);
    }

    /** Copies the content of a file, but not its permissions, to a new file. A failure leaves no partial copy. */
    public static void copy(Path source, Path target) throws IOException {
        try (InputStream in = Files.newInputStream(source)) {
            createFile(target);
            try (OutputStream out = overwrite(target)) {
                in.transferTo(out);
            } catch (IOException e) {
                FileChanges.deleteIfExists(target);
                throw e;
            }
        }
    }

    private static Path createIfMissing(Path file) throws IOException {
        return Files.exists(file) ? file : createFile(file);
    }

    /** Removes the permissions of the group and of others from an existing file or directory. */
    public static void restrict(Path path) throws IOException {
        if (isPosix(path)) {
            Set<PosixFilePermission> permissions = EnumSet.noneOf(PosixFilePermission.class);
            permissions.addAll(Files.getPosixFilePermissions(path));
            if (permissions.retainAll(OWNER)) {
                Files.setPosixFilePermissions(path, permissions);
            }
        }
    }

    private static FileAttribute<?>[] attributes(Path path, String permissions) {
        return isPosix(path)
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
                }
                : new FileAttribute<?>[0];
    }

    private static boolean isPosix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }
}
