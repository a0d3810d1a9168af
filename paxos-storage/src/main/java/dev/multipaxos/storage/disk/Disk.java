package dev.multipaxos.storage.disk;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A directory, with exactly the operations that the storage needs. Files are identified by their name in the directory.
 *
 * <p>File content is not durable until {@link DiskFile#sync} is called. Changes to names ({@link #create}, {@link
 * #rename}, {@link #delete}) are not durable until {@link #syncDirectory} is called. The storage expects no stronger
 * guarantees from any implementation.
 */
public interface Disk {

    /**
     * Durably creates the directory and any missing parents.
     *
     * @throws IOException if an I/O error occurs
     */
    void createDirectory() throws IOException;

    /**
     * Lists the directory.
     *
     * @return the names of the files in it, sorted
     * @throws IOException if it cannot be read
     */
    List<String> list() throws IOException;

    /**
     * Creates an empty file and opens it for reading and writing.
     *
     * @param name the file name, which must not exist yet
     * @throws IOException if an I/O error occurs
     */
    DiskFile create(String name) throws IOException;

    /**
     * Opens a file.
     *
     * @param name the file name
     * @param writable false to open it for reading only
     * @throws IOException if an I/O error occurs
     */
    DiskFile open(String name, boolean writable) throws IOException;

    /**
     * Opens a file for direct reads, which bypass the page cache. After a failed fsync, the cache and the disk may
     * differ. If data has been written but not synced, a direct read first flushes that data to the disk.
     *
     * @param name the file name
     * @return the read-only file, or null if direct reads are not supported
     * @throws IOException if the file cannot be opened at all
     */
    @Nullable
    DiskFile openPastCache(String name) throws IOException;

    /**
     * Optimizes a file for a caller that only writes sequentially and syncs every write.
     *
     * @param name the file name
     * @param open the open file. It must have its full size, and all earlier writes to it must be synced
     * @return the given file or a replacement. If a replacement is returned, the given file has been closed
     * @throws IOException if an I/O error occurs; the given file may then have been closed
     */
    default DiskFile forJournal(String name, DiskFile open) throws IOException {
        return open;
    }

    /**
     * Opens a second handle for appending whole pages to a file without the page cache. Caching these pages would be
     * wasteful, because the journal's direct writes would have to evict them again.
     *
     * @param name the file, which must consist of one or more whole pages that are already synced
     * @return the handle, or null if the file must be written through the page cache
     */
    default @Nullable DiskFile forPreallocation(String name) {
        return null;
    }

    /**
     * Atomically renames a file, replacing any file that has the new name.
     *
     * @param from the old name
     * @param to the new name
     * @throws IOException if an I/O error occurs
     */
    void rename(String from, String to) throws IOException;

    /**
     * Deletes a file.
     *
     * @param name the file name
     * @throws IOException if an I/O error occurs
     */
    void delete(String name) throws IOException;

    /**
     * Makes the names in the directory durable.
     *
     * @throws IOException if an I/O error occurs
     */
    void syncDirectory() throws IOException;

    /**
     * Locks the directory against other processes, and against other storage instances in this process.
     *
     * @param name the lock file, which is created if missing and never removed
     * @return a handle that releases the lock, or null if the lock is already held
     * @throws IOException if the state of the lock cannot be determined
     */
    @Nullable
    Closeable lock(String name) throws IOException;

    /**
     * Checks whether the directory is locked. The check has no effect that outlasts the call.
     *
     * @param name the lock file
     * @return whether the directory is locked
     * @throws IOException if the state of the lock cannot be determined
     */
    boolean isLocked(String name) throws IOException;

    /**
     * Checks whether the lock file of a locked directory was deleted, moved or replaced.
     *
     * @param name the lock file
     * @return true if the name no longer leads to a file that is locked
     */
    default boolean hasLostLock(String name) {
        return false;
    }

    /**
     * Extends the lock to the file to which the name leads now, and creates that file if it is missing.
     *
     * @param name the lock file
     * @return false if another process has locked that file
     * @throws IOException if an I/O error occurs
     */
    default boolean renewLock(String name) throws IOException {
        return !hasLostLock(name);
    }

    /**
     * Identifies the file to which a name leads. The key survives a rename, and no other file gets an equal one while
     * that file is open. The default gives all files one key, which suits a disk on which no program replaces files.
     *
     * @param name the file name
     * @return the key, or null if the file is missing
     * @throws IOException if an I/O error occurs
     */
    default @Nullable Object fileKey(String name) throws IOException {
        return list().contains(name) ? this : null;
    }

    /**
     * Returns the free space. This is a system call, so do not call it for each record.
     *
     * @return the number of bytes that this process can still write in the directory, as reported by the file system (a
     *     quota may not be reflected), or {@link Long#MAX_VALUE} if unlimited
     * @throws IOException if the free space cannot be determined
     */
    long usableBytes() throws IOException;

    /**
     * Returns the total size of the file system that holds the directory, including the space that other files use.
     *
     * @return the size in bytes, or {@link Long#MAX_VALUE} if unlimited or unknown
     * @throws IOException if the size cannot be determined
     */
    default long volumeBytes() throws IOException {
        return Long.MAX_VALUE;
    }

    /**
     * Describes the location of a file, for use in messages.
     *
     * @param name the file name
     * @return its path
     */
    String describe(String name);
}
