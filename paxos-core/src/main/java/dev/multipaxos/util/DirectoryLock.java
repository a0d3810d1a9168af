package dev.multipaxos.util;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps other users out of a directory, both in this process and in others. Thread-safe.
 *
 * <p>The operating system's lock on a file in the directory excludes only other processes. That lock is also released
 * when this process closes any descriptor of the file. A second attempt in this process must therefore not even open
 * the file, so every attempt first reserves the directory within the process.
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
     * Locks a directory, and creates the lock file with the given attributes if it is missing.
     *
     * @return null if the directory is in use
     */
    public static @Nullable DirectoryLock exclusive(Path directory, String file, FileAttribute<?>... attributes)
            throws IOException {
        return acquire(directory, file, false, attributes);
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

    private static @Nullable DirectoryLock acquire(
            Path directory, String file, boolean shared, FileAttribute<?>... attributes) throws IOException {
        DirectoryLock lock = reserve(directory);
        if (lock == null) {
            return null;
        }
        boolean isLocked = false;
        try {
            Set<StandardOpenOption> options = shared
                    ? Set.of(StandardOpenOption.READ)
                    : Set.of(StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
            isLocked = lock.tryLock(FileChannel.open(directory.resolve(file), options, attributes), shared);
            return isLocked ? lock : null;
        } finally {
            if (!isLocked) {
                lock.close();
            }
        }
    }

    private synchronized boolean tryLock(FileChannel opened, boolean shared) throws IOException {
        channel = opened;
        try {
            return opened.tryLock(0, Long.MAX_VALUE, shared) != null;
        } catch (OverlappingFileLockException e) {
            // This process holds the lock without a reservation. Either the property was removed, or other code has
            // locked the file, such as an earlier version of the library. Closing the channel would release that lock.
            channel = null;
            synchronized (KEPT) {
                KEPT.add(opened);
            }
            return false;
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
            if (channel != null) {
                channel.close();
            }
        } finally {
            System.clearProperty(property);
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
