package dev.multipaxos.util;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps other users out of a directory, both in this process and in others. Thread-safe.
 *
 * <p>The operating system's lock on a file in the directory excludes only other processes. That lock is also released
 * when this process closes any descriptor of the file. A second attempt in this process must therefore not even open
 * the file, so every attempt first reserves the directory within the process.
 *
 * <p>The lock is held on the file and not on its name. If another program deletes, moves or replaces the file, the
 * directory is open to other processes until the holder calls {@link #renew}.
 */
public final class DirectoryLock implements Closeable {

    /**
     * While a directory is reserved, a system property is set. Its name is this prefix followed by the directory's real
     * path. A static field would not do, because two class loaders may have loaded this class. The prefix must not
     * change, because they may have loaded different versions.
     */
    private static final String RESERVED = "dev.multipaxos.storage.locked:";

    /** Channels that must not be closed or garbage collected while the process runs. See {@link #tryLock}. */
    private static final List<FileChannel> KEPT = new ArrayList<>();

    private final String property;
    private @Nullable FileChannel channel; // guarded by this
    private @Nullable Path path; // The name of the locked file; guarded by this.
    private @Nullable Object key; // guarded by this

    // The file before the last renewal stays locked, because it may have moved away together with files that are still
    // being written. Guarded by this.
    private @Nullable FileChannel formerChannel;

    private boolean isClosed; // guarded by this

    private DirectoryLock(String property) {
        this.property = property;
    }

    /**
     * Reserves a directory only within this process, for native code that locks the file itself.
     *
     * @return null if the directory is in use in this process
     */
    public static @Nullable DirectoryLock reserve(Path directory) throws IOException {
        String property = RESERVED + directory.toRealPath();
        return System.getProperties().putIfAbsent(property, "true") == null ? new DirectoryLock(property) : null;
    }

    /**
     * Locks a directory, and creates the lock file if it is missing.
     *
     * @return null if the directory is in use
     */
    public static @Nullable DirectoryLock exclusive(Path directory, String file) throws IOException {
        return acquire(directory, file, false);
    }

    /**
     * Locks a directory without changing it or needing write permission. Readers in other processes are not excluded.
     * If the lock file is missing, the directory is only reserved within this process.
     *
     * @return null if the directory is in use
     */
    public static @Nullable DirectoryLock forReading(Path directory, String file) throws IOException {
        return Files.exists(directory.resolve(file)) ? acquire(directory, file, true) : reserve(directory);
    }

    private static @Nullable DirectoryLock acquire(Path directory, String file, boolean shared) throws IOException {
        DirectoryLock lock = reserve(directory);
        if (lock == null) {
            return null;
        }
        boolean isLocked = false;
        try {
            isLocked = lock.tryLock(directory.resolve(file), shared);
            return isLocked ? lock : null;
        } finally {
            if (!isLocked) {
                lock.close();
            }
        }
    }

    private synchronized boolean tryLock(Path file, boolean shared) throws IOException {
        FileChannel opened = shared ? FileChannel.open(file, StandardOpenOption.READ) : OwnerOnly.open(file);
        FileChannel unneeded = opened;
        try {
            Object openedKey = fileKey(file);
            if (opened.tryLock(0, Long.MAX_VALUE, shared) == null) {
                return false;
            }
            unneeded = null;
            formerChannel = channel;
            channel = opened;
            key = openedKey;
            path = file;
            return true;
        } catch (OverlappingFileLockException e) {
            // This process holds the lock without a reservation. Either the property was removed, or other code has
            // locked the file, such as an earlier version of the library. Closing the channel would release that lock.
            unneeded = null;
            synchronized (KEPT) {
                KEPT.add(opened);
            }
            return false;
        } finally {
            close(unneeded);
        }
    }

    /** {@return whether the name of the lock file is known not to lead to the locked file} */
    public synchronized boolean isLost() {
        if (path == null || isClosed) {
            return false;
        }
        try {
            Object found = fileKey(path);
            return found == null || !found.equals(key);
        } catch (IOException e) {
            return false; // Another process cannot reach the file either.
        }
    }

    /**
     * Takes an exclusive lock again if it {@linkplain #isLost is lost}.
     *
     * @return false if another process has locked the directory meanwhile
     */
    public synchronized boolean renew() throws IOException {
        if (path == null || !isLost()) {
            return true;
        }
        close(formerChannel); // That file may be back, and a process cannot lock a file twice.
        return tryLock(path, false);
    }

    /**
     * {@return the identity of the file to which a path leads; null if there is none} On a file system that does not
     * identify its files, all files have the same key.
     */
    public static @Nullable Object fileKey(Path file) throws IOException {
        try {
            return Objects.requireNonNullElse(
                    Files.readAttributes(file, BasicFileAttributes.class).fileKey(), file.getFileSystem());
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    /** Releases the directory. Further calls have no effect. */
    @Override
    public synchronized void close() throws IOException {
        if (isClosed) {
            return;
        }
        isClosed = true;
        try {
            close(channel);
            close(formerChannel);
        } finally {
            System.clearProperty(property);
        }
    }

    private static void close(@Nullable FileChannel open) throws IOException {
        if (open != null) {
            open.close();
        }
    }

    /** Like {@link #close}, but throws an {@link UncheckedIOException}. */
    public void release() {
        try {
            close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
