package dev.multipaxos.spi;

import dev.multipaxos.bytes.Bytes;
import java.io.Closeable;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Stores the latest snapshot of each group. A snapshot is an opaque sequence of bytes that is written once,
 * sequentially, and read at any offset. Checksums protect each part and the whole.
 *
 * <p>The required methods come first. Any thread may call the store, and the calls may block on I/O. Each {@link
 * Writer} and {@link Reader} is used by one thread at a time. A failure affects only the snapshot concerned: the
 * journal and older snapshots remain usable.
 */
public interface SnapshotStore {
    /** The number of bytes that {@link #verify} reads per call: 1 MiB. */
    int VERIFY_BYTES = 1024 * 1024;

    /** Starts writing a snapshot that includes the effects of all slots up to {@code slot}. */
    Writer create(int group, long slot) throws StorageException;

    /**
     * Finds the newest intact snapshot, without reading its contents. It skips a snapshot that was found to be corrupt,
     * and one whose last read failed until {@link #readAgain} has read it.
     *
     * @return null if there is no snapshot
     * @throws StorageException with the code {@code DAMAGED} if snapshots exist but none is intact; {@code IO_FAILED}
     *     if the newest cannot be read; {@code FOREIGN} or {@code UNKNOWN_VERSION} if it belongs to another storage or
     *     has an unknown format
     */
    @Nullable
    Id latest(int group) throws StorageException;

    /**
     * Retries each snapshot that {@link #latest} skips only because a read failed, which does not imply corruption.
     *
     * @return the newest of them that can now be read; null if there is none to retry
     * @throws StorageException with the code {@code IO_FAILED} if such a snapshot still cannot be read
     */
    @Nullable
    Id readAgain(int group) throws StorageException;

    /** {@return a reader; null if the snapshot no longer exists, is known to be corrupt, or awaits a retry} */
    @Nullable
    Reader open(Id id) throws StorageException;

    // ---- optional: unverified snapshots. Implement all six methods, or none.

    /**
     * Starts writing a snapshot that is <i>unverified</i> ("on trial") after its commit. Until {@link #settle}, {@link
     * #latest} does not return it, and the previous snapshot is retained. Only a group's newest snapshot can be
     * unverified. While a verified snapshot exists, the store may delete the unverified one as soon as a writer for the
     * same or a later slot is created. The default calls {@link #create}, so there is no fallback if {@code restore}
     * fails on the snapshot.
     */
    default Writer createOnTrial(int group, long slot) throws StorageException {
        return create(group, slot);
    }

    /** {@return the unverified snapshot; null unless it is intact, readable and newer than all verified snapshots} */
    default @Nullable Id onTrial(int group) throws StorageException {
        return null;
    }

    /**
     * Durably promotes an unverified snapshot, without needing free space. It has no effect on a verified snapshot. The
     * default throws if the snapshot is unverified.
     *
     * @throws StorageException if the snapshot does not exist or was not promoted; the call may be retried
     */
    default void settle(Id id) throws StorageException {
        if (id.equals(onTrial(id.group()))) {
            throw new StorageException(
                    StorageException.Code.IO_FAILED,
                    "a store that implements SnapshotStore.onTrial must also implement settle",
                    null);
        }
    }

    /**
     * Durably discards an unverified snapshot, without needing free space.
     *
     * @param failed true if {@code restore} failed on it or the replay after it differed, false
     *     if {@code restore} left a part unread
     * @return false if the snapshot is not unverified; nothing has then changed
     * @throws StorageException if the change is not durable; a later start may find either state
     */
    default boolean dismiss(Id id, boolean failed) throws StorageException {
        return false;
    }

    /** {@return whether {@link #dismiss} has discarded a snapshot that is newer than all verified snapshots} */
    default boolean hasDismissed(int group) {
        return false;
    }

    /** {@return whether {@code restore} failed on a snapshot newer than all verified snapshots} */
    default boolean hasFailed(int group) {
        return false;
    }

    // ---- optional: freeing space

    /**
     * Deletes all snapshots of a group that has left a host permanently. An open snapshot stays until its last reader
     * closes, and a crash may leave some. The default deletes nothing.
     */
    default void remove(int group) throws StorageException {}

    /**
     * Deletes, like {@link #remove}, the snapshots whose slot is below {@code slot}, even if none remains. The state
     * machine's own store has replaced them. The default deletes nothing.
     */
    default void discardBefore(int group, long slot) throws StorageException {}

    /**
     * Reads an entire snapshot and checks it against its id, as the node does before it restores one.
     *
     * @throws StorageException with the code {@code DAMAGED} if the snapshot is corrupt
     */
    static void verify(Reader reader) throws StorageException {
        Id id = reader.id();
        CRC32C checksum = new CRC32C();
        long position = 0;
        for (Bytes part = reader.read(0, VERIFY_BYTES); part.length() > 0; part = reader.read(position, VERIFY_BYTES)) {
            checksum.update(part.array(), part.offset(), part.length());
            position += part.length();
        }
        if (position != id.bytes() || (int) checksum.getValue() != id.checksum()) {
            throw new StorageException(
                    StorageException.Code.DAMAGED,
                    "the snapshot of group " + id.group() + " at slot " + id.slot() + " has " + position
                            + " bytes with checksum " + Integer.toHexString((int) checksum.getValue()) + ", not "
                            + id.bytes() + " with " + Integer.toHexString(id.checksum())
                            + ". Get it again from another member.",
                    null);
        }
    }

    /**
     * Identifies a snapshot. Members may serialize the same state differently, so a transfer resumes only with the same
     * id.
     *
     * @param slot the last slot whose effects the snapshot includes
     * @param bytes the size
     * @param checksum the CRC-32C of all bytes
     */
    record Id(int group, long slot, long bytes, int checksum) {}

    /** Writes a snapshot, which does not exist before {@link #commit}. */
    interface Writer extends Closeable {
        /** Appends bytes. After a failure, only {@link #close} may be called. */
        void write(byte[] source, int offset, int length) throws StorageException;

        /** {@return how many bytes were written} */
        long position();

        /**
         * Makes the contents durable, and then the snapshot's existence. {@link SnapshotStore#latest} then returns it,
         * unless a later one exists. Older snapshots of the group are deleted once they have no readers.
         *
         * @throws StorageException if that failed; the snapshot then does not exist
         */
        Id commit() throws StorageException;

        /** Discards the snapshot unless it was committed. Never throws. */
        @Override
        void close();
    }

    /** Reads a snapshot, which is not deleted while the reader is open. */
    interface Reader extends Closeable {
        /** {@return the id of the snapshot} */
        Id id();

        /**
         * Reads bytes and verifies their checksums.
         *
         * @return {@code maxBytes} bytes, or fewer or none at the end of the snapshot
         * @throws StorageException with the code {@code DAMAGED} if the bytes are corrupt; {@code IO_FAILED} if they
         *     cannot be read, in which case a retry may succeed
         */
        Bytes read(long offset, int maxBytes) throws StorageException;

        /** Releases the snapshot. Never throws. */
        @Override
        void close();
    }
}
