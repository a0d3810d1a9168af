package dev.multipaxos.util;

import java.io.File;
import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.CopyOption;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;

/**
 * Renames and deletes files. Windows refuses both while another program, such as a virus scanner, reads the file, and
 * cannot wait for that program. A refused change is therefore repeated there for two seconds.
 */
public final class FileChanges {
    private static final long PAUSE_NANOS = 10_000_000;
    private static final int RETRIES = File.separatorChar == '\\' ? 200 : 0;

    interface Change {
        void run() throws IOException;
    }

    private FileChanges() {}

    /** Renames a file or a directory like {@link Files#move}, and returns the target. */
    public static Path move(Path source, Path target, CopyOption... options) throws IOException {
        run(RETRIES, () -> Files.move(source, target, options));
        return target;
    }

    /** Deletes a file or an empty directory, which must exist. */
    public static void delete(Path path) throws IOException {
        run(RETRIES, () -> Files.delete(path));
    }

    /** Deletes a file or an empty directory, if it exists. */
    public static void deleteIfExists(Path path) throws IOException {
        run(RETRIES, () -> Files.deleteIfExists(path));
    }

    /** Like {@link #deleteIfExists}, but never waits. It is for a file that this process itself may still hold. */
    public static void deleteOnce(Path path) throws IOException {
        Files.deleteIfExists(path);
    }

    static void run(int retries, Change change) throws IOException {
        for (int left = retries; ; left--) {
            try {
                change.run();
                return;
            } catch (NoSuchFileException | FileAlreadyExistsException | AtomicMoveNotSupportedException e) {
                throw e;
            } catch (FileSystemException e) {
                if (left == 0) {
                    throw e;
                }
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }
}
