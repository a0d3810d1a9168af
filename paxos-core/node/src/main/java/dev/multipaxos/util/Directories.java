package dev.multipaxos.util;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Operations on directory trees. */
public final class Directories {
    private Directories() {}

    /** {@return the sorted entries of a directory; empty if it does not exist} */
    public static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        } catch (NoSuchFileException e) {
            return List.of();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** {@return the files in a directory and its subdirectories} */
    public static List<Path> files(Path directory) throws IOException {
        List<Path> files = new ArrayList<>();
        for (Path entry : list(directory)) {
            files.addAll(isDirectory(entry) ? files(entry) : List.of(entry));
        }
        return files;
    }

    /** {@return the directories below a directory, each before its own subdirectories} */
    public static List<Path> directories(Path directory) throws IOException {
        List<Path> directories = new ArrayList<>();
        for (Path entry : list(directory)) {
            if (isDirectory(entry)) {
                directories.add(entry);
                directories.addAll(directories(entry));
            }
        }
        return directories;
    }

    /** Deletes a file or a tree, if it exists. Symbolic links are not followed. */
    public static void delete(Path path) throws IOException {
        if (isDirectory(path)) {
            for (Path entry : list(path)) {
                delete(entry);
            }
        }
        FileChanges.deleteIfExists(path);
    }

    /** Creates a directory and its missing parents for their owner only, and makes their names durable. */
    public static void create(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && !Files.isDirectory(directory)) {
            create(parent);
            OwnerOnly.createDirectories(directory);
            sync(parent);
        }
    }

    /**
     * Fsyncs a file, or the entries of a directory. A directory is skipped on Windows, which is recognized by its lack
     * of POSIX attributes. Windows cannot open a directory, and records changes to file names in its own journal.
     *
     * @throws FileSystemException if the path cannot be opened. A failure of the fsync itself has another type
     */
    public static void sync(Path path) throws IOException {
        boolean isPosix = path.getFileSystem().supportedFileAttributeViews().contains("posix");
        if (isPosix || !Files.isDirectory(path)) {
            try (FileChannel channel =
                    FileChannel.open(path, isPosix ? StandardOpenOption.READ : StandardOpenOption.WRITE)) {
                channel.force(true);
            }
        }
    }

    /** Fsyncs all files and directories of a tree. */
    public static void syncTree(Path path) throws IOException {
        if (isDirectory(path)) {
            for (Path entry : list(path)) {
                syncTree(entry);
            }
        }
        sync(path);
    }

    /** Creates a hard link, or a copy if the two paths cannot share a file. */
    public static void linkOrCopy(Path source, Path target) throws IOException {
        try {
            Files.createLink(target, source.toRealPath());
        } catch (FileSystemException | UnsupportedOperationException e) {
            OwnerOnly.copy(source, target); // If the source is missing or the disk is full, the copy reports it.
        }
    }

    private static boolean isDirectory(Path path) {
        return Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS);
    }
}
