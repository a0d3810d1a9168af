package dev.multipaxos.spi;

import dev.multipaxos.bytes.Bytes;
import java.io.Closeable;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Stores the latest snapshot of each group alongside the journal (write-ahead log). A snapshot is an opaque sequence of
 * bytes that is written once, sequentially, and can then be read at any offset. Each part of a snapshot has a checksum,
 * and so does the snapshot as a whole.
 * <p><b>Threads.</b> Any thread may call the store. Each {@link Writer} and {@link Reader} is used by one thread at a
 * time.
 * <p><b>Errors.</b> A failure affects only the snapshot concerned. The journal and any older snapshot remain usable.
 */
public interface SnapshotStore {
    /** The number of bytes that {@link #verify} reads per call: 1 MiB. */
    int VERIFY_BYTES = 1024 * 1024;

    /**
     * Identifies a snapshot. Members may serialize the same state differently, so a partial transfer can only be
     * resumed from a snapshot with the same id.
     *
     * @param slot the last slot whose effects the snapshot includes
     * @param bytes the size in bytes
     * @param checksum the CRC-32C of all bytes
     */
    record Id(int group, long slot, long bytes, int checksum) {}

    /** Writes a snapshot. The snapshot does not exist until {@link #commit} is called. */
    interface Writer extends Closeable {
        /**
         * Appends bytes to the snapshot.
         *
         * @param source the array that contains the bytes
         * @param offset the index of the first byte
         * @param length the number of bytes
         * @throws StorageException if the write failed; only {@link #close} may be called afterwards
         */
        void write(byte[] source, int offset, int length) throws StorageException;

        /** {@return how many bytes were written} */
        long position();

        /**
         * Makes the snapshot durable: first the file's contents, then the file's name. Afterwards {@link
         * SnapshotStore#latest} returns this snapshot unless a later snapshot exists. Older snapshots of the group are
         * deleted as soon as they have no readers.
         *
         * @return the id of the snapshot
         * @throws StorageException if the commit failed, in which case the snapshot does not exist
         */
        Id commit() throws StorageException;

        /** Discards the snapshot unless it was committed. Never throws. */
        @Override
        void close();
    }

    /** Reads a snapshot. The snapshot is not deleted while the reader is open. */
    interface Reader extends Closeable {
        /** {@return the id of the snapshot} */
        Id id();

        /**
         * Reads bytes and verifies their checksums.
         *
         * @param offset the offset of the first byte
         * @param maxBytes the maximum number of bytes; fewer are returned only at the end of the snapshot
         * @return the bytes; empty at the end of the snapshot
         * @throws StorageException with {@link StorageException.Code#DAMAGED} if the bytes are corrupt; with {@link
         *     StorageException.Code#IO_FAILED} if they cannot be read, in which case a retry may succeed
         */
        Bytes read(long offset, int maxBytes) throws StorageException;

        /** Releases the snapshot. Never throws. */
        @Override
        void close();
    }

    /**
     * Starts writing a snapshot.
     *
     * @param slot the last slot whose effects the snapshot includes
     * @return the writer for the snapshot
     * @throws StorageException if the snapshot cannot be created
     */
    Writer create(int group, long slot) throws StorageException;

    /**
     * Starts writing a snapshot that the state machine has not yet restored successfully. After its commit, such a
     * snapshot is <i>unverified</i> ("on trial"). Until {@link #settle} promotes the snapshot, {@link #latest} does not
     * return it, and the previous snapshot is retained. Only the newest snapshot of a group can be unverified.
     * <p>The default implementation does not support unverified snapshots, and creates a snapshot that takes effect
     * immediately. With such a store, there is no fallback if {@code restore} cannot read the snapshot.
     *
     * @param slot the last slot whose effects the snapshot includes
     * @return the writer for the snapshot
     * @throws StorageException if the snapshot cannot be created
     */
    default Writer createOnTrial(int group, long slot) throws StorageException {
        return create(group, slot);
    }

    /**
     * Finds the unverified snapshot of a group. May block on disk I/O.
     *
     * @return the id; null if no unverified snapshot is newer than the verified snapshots, or if the unverified
     *     snapshot is corrupt or currently unreadable
     * @throws StorageException if the store is closed
     */
    default @Nullable Id onTrial(int group) throws StorageException {
        return null;
    }

    /**
     * Promotes an unverified snapshot to a verified snapshot. Requires no free disk space. Has no effect on a snapshot
     * that is already verified.
     *
     * @param id the snapshot
     * @throws StorageException if the snapshot does not exist or the promotion could not be made durable; the call may
     *     be retried
     */
    default void settle(Id id) throws StorageException {}

    /**
     * Discards an unverified snapshot, so that it is never passed to {@code restore} again. Requires no free disk
     * space.
     *
     * @param id the snapshot
     * @param failed true if {@code restore} failed on the snapshot, false if {@code restore} left part of the snapshot
     *     unread
     * @return false if the id does not refer to an unverified snapshot, in which case nothing changes
     * @throws StorageException if the change could not be made durable; the snapshot may then be either unverified or
     *     discarded, and a later start may find it in either state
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

    /**
     * Finds the newest snapshot whose file name, header and size are intact. The contents are checked as they are read,
     * and a snapshot that was found to be corrupt no longer counts as intact. A snapshot whose last read failed is
     * skipped until {@link #readAgain} has read it. May block on disk I/O.
     *
     * @return the id; null if there is no snapshot
     * @throws StorageException with {@link StorageException.Code#DAMAGED} if snapshots exist but none is intact; with
     *     {@link StorageException.Code#IO_FAILED} if the newest of them cannot be read; with {@link
     *     StorageException.Code#FOREIGN} or {@link StorageException.Code#UNKNOWN_VERSION} if the newest of them belongs
     *     to another storage or has an unknown format
     */
    @Nullable
    Id latest(int group) throws StorageException;

    /**
     * Tries again to read each snapshot that {@link #latest} skips only because an earlier read failed. A failed read
     * does not imply that the data on disk is corrupt. May block on disk I/O.
     *
     * @return the newest of these snapshots that can now be read; null if there is none to retry
     * @throws StorageException with {@link StorageException.Code#IO_FAILED} if there is such a snapshot and it still
     *     cannot be read
     */
    @Nullable
    Id readAgain(int group) throws StorageException;

    /**
     * Opens a snapshot for reading. May block on disk I/O.
     *
     * @param id the snapshot
     * @return the reader; null if the snapshot no longer exists, was found to be corrupt, or must be retried with
     *     {@link #readAgain} first
     * @throws StorageException if the snapshot cannot be read
     */
    @Nullable
    Reader open(Id id) throws StorageException;

    /**
     * Reads an entire snapshot and checks its size and checksum against its id. Every snapshot is checked this way
     * before it is restored, so that a state machine never receives a partial snapshot.
     *
     * @param reader the snapshot
     * @throws StorageException with {@link StorageException.Code#DAMAGED} if the snapshot is corrupt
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
     * Deletes all snapshots of a group that has left a {@code PaxosHost}. An open snapshot is deleted when its last
     * reader closes. A crash may leave some snapshots undeleted. The default implementation deletes nothing.
     *
     * @param group the group, for which no more snapshots are written
     * @throws StorageException if the store is closed
     */
    default void remove(int group) throws StorageException {}

    /**
     * Deletes the snapshots of a group that end before a slot, even if no snapshot then remains. The node calls this
     * method when the state machine's own database already holds the state of these snapshots, and no other member
     * needs them. An open snapshot stays readable until its last reader closes. A crash may leave some snapshots
     * undeleted. The default deletes nothing.
     *
     * @param slot the lowest slot whose snapshots are kept
     * @throws StorageException if the store is closed
     */
    default void discardBefore(int group, long slot) throws StorageException {}
}
