package dev.multipaxos.spi;

import dev.multipaxos.bytes.Bytes;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The durable storage of a node or host. It holds one ordered journal (write-ahead log), which all groups of the node
 * or host share. It also holds the snapshots of those groups.
 *
 * <p>Writing has two steps, like sending in {@link Transport}: {@link #append} adds records, and {@link #sync} makes
 * them durable. The node acknowledges a record only after it has appended the record and a subsequent call of {@code
 * sync} has returned.
 *
 * <p><b>Threads.</b> One thread first calls {@link #foundingRecord}, {@link #open}, {@link #replay} and possibly {@link
 * #foundAnew}, in this order. After that, calls of {@link #append}, {@link #sync}, {@link #idle} and
 * {@link #trim} never overlap. Each of these calls happens-before the next, and the calling thread is not interrupted.
 * Normally a single thread makes all these calls. Two threads may alternate if {@link #takesTwoThreads} returns true or
 * the node was built with {@code forceOnLoop}. Another thread calls {@link #read} concurrently. {@link #close} is
 * called after all these threads have stopped.
 *
 * <p><b>Errors.</b> After an exception from {@link #append}, {@link #sync}, {@link #idle} or {@link #trim} the storage
 * has <i>failed</i>: every later call of these methods throws the same exception, and no further record may be reported
 * as durable. The node or host stops.
 */
public interface DurableStorage extends AutoCloseable {

    /**
     * The identity of an opened storage.
     *
     * @param storageId a random number other than 0, chosen when the storage was formatted. If a node loses its disk,
     *     peers notice that the node has a new storage id
     * @param bootCount how often the storage has been opened, including this time
     * @param formatted whether this call of {@code open} has formatted an empty storage
     */
    record Identity(long storageId, long bootCount, boolean formatted) {}

    /** Receives records in the order in which they were appended. */
    @FunctionalInterface
    interface RecordVisitor {
        /**
         * Receives one record.
         *
         * @param group the record's group
         * @param kind the value passed to {@link DurableStorage#append}
         * @param slotFrom the value passed to {@link DurableStorage#append}
         * @param slotTo the value passed to {@link DurableStorage#append}
         * @param body the {@code head} and {@code body} that were passed to {@link DurableStorage#append},
         *     concatenated; the visitor may retain these bytes
         * @throws IOException if the visitor cannot decode the record; the storage propagates the exception
         */
        void record(int group, int kind, long slotFrom, long slotTo, Bytes body) throws IOException;

        /**
         * Reports that durable records are lost at this position of the journal. Their content is unknown; only the
         * range of slots that they may have touched is known. The default implementation throws.
         *
         * @param group the group whose records may be lost
         * @param slotFrom the first slot that the lost records may have touched; 0 if they touched no slot
         * @param slotTo the last slot that the lost records may have touched; 0 if they touched no slot
         * @param promisedRound the round of the group's promised ballot, including any promise in the lost records
         * @param promisedNode the node of that ballot
         * @throws IOException if the visitor cannot continue without the records; the storage propagates the exception
         */
        default void damaged(int group, long slotFrom, long slotTo, long promisedRound, int promisedNode)
                throws IOException {
            throw new StorageException(
                    StorageException.Code.DAMAGED,
                    "records of group " + group + " are lost, slots " + slotFrom + " to " + slotTo,
                    null);
        }
    }

    /**
     * Receives reports of corruption that the storage finds in the background. The listener is called on a thread of
     * the storage, and may be called repeatedly for the same corruption. The listener must return quickly and must not
     * call the storage.
     */
    interface DamageListener {
        /**
         * Reports that a part of the journal is corrupt. To repair the corruption, each group takes a snapshot, and
         * then the journal is trimmed up to {@code upTo}.
         *
         * @param where the file and offset, for an operator
         * @param upTo the journal position after the corrupt part; the corruption remains as long as any data before
         *     this position is kept
         */
        void journalDamaged(String where, long upTo);

        /**
         * Reports that a snapshot is corrupt or unreadable. {@link SnapshotStore#latest} no longer returns it, and the
         * next committed snapshot replaces it.
         *
         * @param id the snapshot
         */
        void snapshotDamaged(SnapshotStore.Id id);
    }

    /**
     * Returns the bootstrap configuration (the "founding record") that must be passed to {@link #open}. The method is
     * called before {@code open}, possibly while another process uses the storage. It modifies no data, but may create
     * the storage's directory.
     *
     * @return the bootstrap configuration; empty if the storage is empty. The default is null, which means that the
     *     storage cannot report the configuration. A mistake in the bootstrap configuration can then be corrected only
     *     by starting again with empty storages
     * @throws StorageException if the record cannot be read
     */
    default @Nullable Bytes foundingRecord() throws StorageException {
        return null;
    }

    /**
     * Returns the node that the storage belongs to. It is called under the same conditions as {@link #foundingRecord}.
     *
     * @return the node's id; 0 if the storage is empty. The default implementation always returns 0, so a joining node
     *     must then be given its id at each start
     * @throws StorageException if the id cannot be read
     */
    default int node() throws StorageException {
        return 0;
    }

    /**
     * Locks an empty storage without formatting it, while its node waits for a cluster. As long as the lock is held,
     * {@link #open} must fail in every process, so that a restore cannot fill a storage that the node reports as empty.
     * The node calls {@link #foundingRecord} repeatedly during the wait, from several threads but never concurrently,
     * and releases the lock before it calls {@code open}. The default implementation locks nothing.
     *
     * @return the action that releases the lock
     * @throws StorageException if the storage is in use, or holds data although it has no bootstrap configuration
     */
    default Closeable lockWhileWaiting() throws StorageException {
        return () -> {};
    }

    /**
     * Locks the storage for this process and verifies its owner. An empty storage is formatted for this node.
     *
     * <p>If this method throws, including an unchecked exception or an error, it must release everything that it has
     * acquired, because {@link #close} is not called. If the storage was already open, through this object or another
     * object, the failed call must not affect the existing user.
     *
     * @param node the node that opens the storage
     * @param bootstrapRecord the opaque bootstrap configuration, which is compared byte by byte
     * @return the identity of the storage
     * @throws StorageException if the storage belongs to another node or cluster, is in use, is corrupt, or has an
     *     unknown version; the message gives advice, and nothing has been modified
     */
    Identity open(int node, Bytes bootstrapRecord) throws StorageException;

    /**
     * Reads all records that may be durable, oldest first, and removes a torn tail (partly written records that a crash
     * has left at the end of the journal). All visited records are durable when the method returns.
     *
     * @param visitor receives the records
     * @throws StorageException if the replay fails; the message specifies the file and the offset. A torn tail is not a
     *     failure. Neither are lost records, unless {@link RecordVisitor#damaged} throws
     */
    void replay(RecordVisitor visitor) throws StorageException;

    /**
     * Replaces the bootstrap configuration, with effect from the next {@link #open}. The storage id and the records
     * remain. The method is called only if {@link #foundingRecord} is supported, and only after {@link #replay}. It is
     * never called after the node has voted with this storage.
     *
     * @param bootstrapRecord the corrected bootstrap configuration
     * @throws StorageException if the configuration could not be made durable; a crash leaves either the old or the new
     *     configuration
     */
    default void foundAnew(Bytes bootstrapRecord) throws StorageException {
        throw new UnsupportedOperationException(
                "a storage that implements foundingRecord must also implement foundAnew");
    }

    /**
     * Stores the requirements that a node must meet to open this storage, such as a minimum version of the library.
     * They replace the previous requirements. At startup, the node reads the requirements before it reads any record.
     * An older version of the storage implementation may not know about requirements. Such a version must refuse to
     * open a storage that has any. The method is called rarely, under the same rules as {@link #append}. The default
     * implementation does not store the requirements, so a node discovers an unsupported record only when replay
     * reaches that record.
     *
     * @param few the encoded requirements, a few opaque bytes
     * @throws StorageException if the requirements could not be made durable; the storage has then failed, and a crash
     *     leaves either the old or the new bytes
     */
    default void require(Bytes few) throws StorageException {}

    /**
     * {@return the bytes last passed to {@link #require}; empty if there were none, or if the storage does not keep
     * them} Called after {@link #open}.
     *
     * @throws StorageException if the bytes cannot be read
     */
    default Bytes required() throws StorageException {
        return Bytes.EMPTY;
    }

    /**
     * Returns whether two threads may call the methods that write. If so, the protocol's thread may write the journal
     * itself when it has no other work. Doing so lowers latency under light load. The default is false, so that one
     * thread makes all calls of {@link #append}, {@link #sync}, {@link #idle} and {@link #trim}.
     *
     * @return whether two threads may call these methods, never concurrently
     */
    default boolean takesTwoThreads() {
        return false;
    }

    /**
     * Appends a record after all earlier records. The record is not durable yet, and may stay in memory until {@link
     * #sync}.
     *
     * @param group the group, positive
     * @param kind the opaque kind of the record, from 1 to 255
     * @param slotFrom the first slot that the record touches; 0 if it touches none
     * @param slotTo the last slot that the record touches; 0 if it touches none
     * @param promisedRound the round of the group's promised ballot, including any promise that this record makes
     * @param promisedNode the node of that ballot
     * @param head the opaque first part of the record
     * @param body the opaque second part; it is shared with network frames and is not copied before it is written
     * @throws StorageException if the record could not be written
     */
    void append(
            int group,
            int kind,
            long slotFrom,
            long slotTo,
            long promisedRound,
            int promisedNode,
            Bytes head,
            Bytes body)
            throws StorageException;

    /**
     * Makes all appended records durable, with one write and one fsync, and then returns.
     *
     * @throws StorageException if that failed; the storage has then failed permanently
     */
    void sync() throws StorageException;

    /**
     * Performs maintenance while no records are being appended. The first call comes about 50 ms after the last write,
     * so that the storage can write a marker after the last batch of records. The marker later lets the storage
     * determine whether that batch was corrupted, or was only partly written because of a crash. Further calls come
     * about once a second, so that the storage can check for free space. The method must be cheap when there is no
     * work.
     *
     * @throws StorageException if that failed; the storage has then failed permanently
     */
    void idle() throws StorageException;

    /**
     * {@return the logical end of the durable journal, in bytes} This position never decreases, even after trimming.
     */
    long durablePosition();

    /**
     * Reads the durable records that touch a range of slots, oldest first. For each slot it visits at least the latest
     * record. If records are corrupt, {@link RecordVisitor#damaged} is called in their place, with the slots that may
     * be missing and a ballot of 0.
     *
     * @param slotFrom the first requested slot
     * @param slotTo the last requested slot
     * @param maxBytes the method stops soon after this many bytes of requested records, but reads at least one complete
     *     slot
     * @param visitor receives the records
     * @return the last slot whose records were all visited; less than {@code slotFrom} if none was found
     * @throws StorageException if the journal cannot be read
     */
    long read(int group, long slotFrom, long slotTo, long maxBytes, RecordVisitor visitor) throws StorageException;

    /**
     * Deletes a group's obsolete records. A record that touches slots is obsolete if none of them is above {@code
     * upTo}. A record that touches no slot, such as a promise, is obsolete if it lies before {@code restatedFrom}.
     * Whole segments (journal files) are deleted in the background, and the last {@code keepBytes} of the journal are
     * always kept. All appended records, and the new value of {@link #trimmedUpTo}, are durable before anything is
     * deleted. The method is called under the same rules as {@link #append}. It waits until one small file has been
     * written, but does not wait for the deletion.
     *
     * @param upTo the last slot that a durable snapshot, or the state machine's own store, covers. If the value is
     *     lower than in an earlier call, the earlier value applies
     * @param restatedFrom a durable journal position. Some records, such as promises, touch no slot. After this
     *     position, the journal has a new copy of each such record that the group still needs
     * @param keepBytes the minimum size of the journal that is kept for lagging members. With several groups, the
     *     storage remembers the latest value that each group has passed since {@link #open}, and the largest of these
     *     values applies
     * @throws StorageException if that failed; the storage has then failed permanently. A file that cannot be deleted
     *     is not a failure, and the next start tries again to delete it
     * @throws IllegalArgumentException if a number is negative, or {@code restatedFrom} is not durable
     */
    void trim(int group, long upTo, long restatedFrom, long keepBytes) throws StorageException;

    /**
     * Specifies the obsolete records of one group, for {@link DurableStorage#trimGroups}.
     *
     * @param group the group, positive
     * @param upTo as in {@link DurableStorage#trim}; {@link #GONE} if the group has left this host permanently
     * @param restatedFrom as in {@link DurableStorage#trim}
     * @param copiedFrom a durable position after which the journal has new copies of all records that the group needs,
     *     including the records of its slots; 0 if there is no such position. The storage need not remember the
     *     position across a restart
     */
    record GroupTrim(int group, long upTo, long restatedFrom, long copiedFrom) {

        /**
         * The value of {@code upTo} for a group that has left this host. {@link DurableStorage#trimmedUpTo} returns
         * this value as long as any record of the group remains.
         */
        public static final long GONE = Long.MAX_VALUE;
    }

    /** {@return whether {@link #trimGroups} is implemented, as a {@code PaxosHost} requires; false by default} */
    default boolean trimsGroups() {
        return false;
    }

    /**
     * Has the effect of calling {@link #trim} for each of many groups, but costs only as much as one call of that
     * method.
     *
     * @param trims the obsolete records of each group
     * @param keepBytes the minimum size of the journal that is kept; it replaces the earlier values of all groups
     * @throws StorageException if that failed; the storage has then failed permanently
     * @throws IllegalArgumentException if a number is negative, or a position is not durable
     */
    default void trimGroups(List<GroupTrim> trims, long keepBytes) throws StorageException {
        throw new UnsupportedOperationException(this + " does not implement DurableStorage.trimGroups");
    }

    /**
     * {@return the highest {@code upTo} that was passed to {@link #trim} for the group; 0 if there was none} The
     * journal may be incomplete up to that slot. Called after {@link #open}.
     */
    long trimmedUpTo(int group);

    /**
     * {@return the free space at the last check} The storage checks the free space in {@link #replay}, in {@link
     * #idle}, and before it allocates space. This method is cheap, and any thread may call it after {@link #replay}.
     */
    default DiskSpace space() {
        return DiskSpace.PLENTY;
    }

    /**
     * {@return about how many bytes can still be appended without using space that is set aside for emergencies; {@link
     * Long#MAX_VALUE} if that is unknown} While the disk is {@link DiskSpace#isFull full}, a host postpones the
     * compaction of its journal unless the next step of the compaction fits in this many bytes. Called on the thread
     * that appends, after {@link #replay}.
     */
    default long appendableBytes() {
        return Long.MAX_VALUE;
    }

    /**
     * {@return whether {@link #replay} read the end of the journal with direct I/O, bypassing the page cache} Without
     * direct I/O, replay may read data whose write to the disk has failed, and which exists only in the page cache. The
     * node shows this value in its status, so that an operator can see that risk. This method is cheap, and any thread
     * may call it after {@link #replay}.
     */
    default boolean readsPastCache() {
        return true;
    }

    /**
     * Reports which encryption keys the files need, and whether those keys would be available after a restart. Any
     * thread may call this method, and may do so frequently. It uses only data in memory and does not block.
     *
     * @return the status; the default is {@link EncryptionStatus#NONE}
     */
    default EncryptionStatus encryption() {
        return EncryptionStatus.NONE;
    }

    /**
     * {@return whether the operator has declared that the state machines' own stores are encrypted by other means}
     * Otherwise a member with an encryption key warns about its stores. Any thread may call this method.
     */
    default boolean storesAreEncrypted() {
        return false;
    }

    /**
     * {@return the number of free bytes below which the member warns about the volume of a state machine's own store}
     * The default, 0, derives the threshold from the size of that volume. Any thread may call this method.
     */
    default long storeWarnBytes() {
        return 0;
    }

    /**
     * Reloads the keys, so that {@link #encryption} reflects them when this method returns. The method may block, and
     * is called after {@link #replay} on a dedicated thread. The default implementation has no effect.
     *
     * @throws StorageException if the key for new files is not supplied; the storage keeps working
     */
    default void reloadKeys() throws StorageException {}

    /**
     * Starts a new journal file if the current file holds data that is not encrypted with the current key. Afterwards,
     * {@link #trim} can delete that data. The method is called under the same rules as {@link #append}.
     *
     * @return the durable position up to which the journal must be trimmed to delete as much of that data as possible;
     *     0 (the default) if there is no such data
     * @throws StorageException if that failed; the storage has then failed permanently
     */
    default long rollJournal() throws StorageException {
        return 0;
    }

    /**
     * Re-encrypts each snapshot that does not use the current key. The re-encrypted copy replaces the original and has
     * the same id. The method may block, and is called under the same rules as {@link #reloadKeys}. The default
     * implementation has no effect.
     *
     * @throws StorageException if a snapshot could not be copied; the original remains, and the storage keeps working
     */
    default void reencryptSnapshots() throws StorageException {}

    /** {@return the store for snapshots} Called after {@link #open}. */
    SnapshotStore snapshots();

    /**
     * Registers the listener for corruption of stored data. It is called before {@link #replay}, on the same thread.
     * The default implementation ignores the listener.
     *
     * @param listener receives the reports
     */
    default void watch(DamageListener listener) {}

    /**
     * Checks that the storage's files still exist, as a storage also does by itself from time to time. The storage
     * repairs what it can, and reports other losses to the {@link DamageListener} before the method returns. The method
     * is called under the same rules as {@link #append}, before a member is declared safe to stop. The default
     * implementation has no effect.
     *
     * @throws StorageException if a repair failed; the storage has then failed permanently
     */
    default void checkFiles() throws StorageException {}

    /**
     * Durably records where the journal ends, so that the next {@link #replay} notices if the last records are lost.
     * The method is called when the member stops in an orderly way, after the last write and possibly by the thread
     * that calls {@link #close}. The default implementation has no effect.
     *
     * @throws StorageException if that failed; the storage has then failed permanently
     */
    default void recordEnd() throws StorageException {}

    /**
     * Declares that the caller will only read, to rescue the state of a lost cluster. {@link #open} and {@link #replay}
     * then deliver what is left, even if promises are lost, and must not make such a storage usable for a member. The
     * method is called before {@code open}, and applies until {@link #close}. The default implementation has no effect.
     */
    default void salvage() {}

    /**
     * Releases the storage without an fsync. No write or read is accepted afterwards, and a second call has no effect.
     */
    @Override
    void close();
}
