package dev.multipaxos.sql;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Which of the files in a directory is the database. A snapshot of another member becomes a new file, and a small one,
 * {@code CURRENT}, says which counts: SQLite would apply what is left of an old file's log to a new file of the same
 * name.
 */
final class DatabaseFiles {
    private static final Logger LOG = LoggerFactory.getLogger(DatabaseFiles.class);
    private static final String CURRENT = "CURRENT";
    private static final String PREFIX = "db-";

    private final Path directory;
    private final Moments moments;
    private int number; // of the newest file

    DatabaseFiles(Path directory, Moments moments) {
        this.directory = directory;
        this.moments = moments;
    }

    Path directory() {
        return directory;
    }

    /**
     * Finds the database, and removes what a crash or an open reader has left of others.
     *
     * @return the file; null if there is none
     */
    @Nullable
    Path open() throws IOException {
        Files.createDirectories(directory);
        String current;
        try {
            current = Files.readString(directory.resolve(CURRENT)).strip();
        } catch (NoSuchFileException e) {
            removeAllBut("");
            return null;
        }
        if (!current.matches(PREFIX + "[0-9]{1,9}")) {
            throw new IOException(directory.resolve(CURRENT) + " should name a file such as " + PREFIX + "1, but says '"
                    + SqlText.shown(current) + "'. " + remedy());
        }
        number = Integer.parseInt(current.substring(PREFIX.length()));
        removeAllBut(current);
        Path file = directory.resolve(current);
        if (!Files.exists(file)) {
            LOG.warn("{} is gone, though {} names it", file, CURRENT);
            return null;
        }
        return file;
    }

    /** {@return what to do about a database that cannot be used} */
    String remedy() {
        return "Remove the directory " + directory
                + " and start again: the database comes back from the log and the other" + " members";
    }

    /** {@return where another database can be made} */
    Path next() {
        number++;
        return directory.resolve(PREFIX + number);
    }

    /** Removes a file that did not become whole: a snapshot that fails again and again must not fill the disk. */
    void discard(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.debug("{} goes at the next start", file, e);
        }
    }

    /** Makes a file the database, for good when this returns. It is whole, and nobody writes to it. */
    void become(Path file) throws IOException {
        force(file);
        moments.reached("the new file is forced");
        Path next = directory.resolve(CURRENT + ".next");
        Files.writeString(next, file.getFileName() + "\n");
        force(next);
        moments.reached("the new name is forced");
        Files.move(next, directory.resolve(CURRENT), StandardCopyOption.ATOMIC_MOVE);
        moments.reached("the new file counts");
        forceDirectory(directory);
    }

    /** Removes the files that do not count any more, once nobody opens them again. */
    void removeOld() throws IOException {
        removeAllBut(PREFIX + number);
    }

    private static void force(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
    }

    /**
     * Forces SQLite's log of a file, with all that was committed to it. SQLite's locks are on other files: they would
     * be lost if somebody else in the process closed those.
     */
    static void forceLog(Path file) throws IOException {
        force(Path.of(file + "-wal"));
        forceDirectory(file.toAbsolutePath().getParent());
    }

    private static void forceDirectory(@Nullable Path directory) throws IOException {
        if (directory == null || System.getProperty("os.name", "").startsWith("Windows")) {
            return; // it cannot open directories, and forces their entries by itself
        }
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** What cannot be removed, since somebody reads it, goes at the next start. */
    private void removeAllBut(String name) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, PREFIX + "*")) {
            for (Path file : files) {
                String other = String.valueOf(file.getFileName());
                if (name.isEmpty() || !(other.equals(name) || other.startsWith(name + "-"))) {
                    try {
                        Files.deleteIfExists(file);
                    } catch (IOException e) {
                        LOG.debug("{} is still in use", file, e);
                    }
                }
            }
        }
    }
}
