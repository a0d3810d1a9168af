package dev.multipaxos.spi;

import dev.multipaxos.bytes.Bytes;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The journal (write-ahead log) and the snapshots of a node or host. All groups share one ordered journal. The node
 * acknowledges a record only after {@link #append} and a subsequent {@link #sync}.
 *
 * <p>The required methods come first. {@code docs/guide/contracts.md} lists what needs each optional method. To wrap a
 * storage, extend {@link ForwardingStorage}.
 *
 * <p><b>Threads.</b> The <i>writing methods</i> are {@link #append}, {@link #sync}, {@link #idle}, {@link #trim} and
 * those marked so. Their calls never overlap, each happens-before the next, and the caller is not interrupted. The
 * caller changes: the thread that starts the node calls {@link #open} and {@link #replay}, and may write. Then one
 * other thread writes, or two with {@link #takesTwoThreads} or the option {@code forceOnLoop}. A further thread calls
 * {@link #read} concurrently. {@link #close} comes after all these calls.
 *
 * <p><b>Errors.</b> Once a writing method throws {@link StorageException}, the storage has failed: every later write
 * throws the same exception, no further record becomes durable, and the node stops.
 */
public interface DurableStorage extends AutoCloseable {

    /**
     * Locks the storage and verifies its owner, or formats it if it is empty. A call that throws anything must release
     * what it has acquired, because {@link #close} is not called, and must not disturb an existing user.
     *
     * @param bootstrapRecord the opaque bootstrap configuration, which is compared byte by byte
     * @throws StorageException if the storage belongs to another node or cluster, is in use, is corrupt, or has an
     *     unknown version; nothing was modified
     */
    Identity open(int node, Bytes bootstrapRecord) throws StorageException;

    /**
     * Visits all records that may be durable, oldest first. They are durable when the method returns. It removes partly
     * written records that a crash has left at the end, and reports lost records to {@link RecordVisitor#damaged}.
     * Neither is a failure.
     */
    void replay(RecordVisitor visitor) throws StorageException;

    /**
     * Appends a record, which consists of {@code head} followed by {@code body}. It may stay in memory until {@link
     * #sync}. The body is shared with network frames, and must not be modified.
     *
     * @param group a positive number
     * @param kind an opaque number from 1 to 255
     * @param slotFrom the first slot that the record touches; 0 if it touches none
     * @param slotTo the last such slot, or 0
     * @param promisedRound with {@code promisedNode}, the group's promised ballot after this record; needed only for
     *     {@link RecordVisitor#damaged}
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

    /** Makes all appended records durable, so that they survive a power loss. */
    void sync() throws StorageException;

    /**
     * Allows maintenance, such as checking the free space, and may do nothing. It is called about 50 ms after the last
     * write and then about once a second, so it must be cheap. If the writes never pause, it is called after a {@link
     * #sync} about every two seconds. The event loop never calls it.
     */
    void idle() throws StorageException;

    /**
     * {@return the end of the durable journal, in bytes} It never decreases, even after a trim or a restart. The node
     * schedules snapshots by its growth, so it must count bytes and not records.
     */
    long durablePosition();

    /**
     * Visits the durable records that touch a range of slots, oldest first, and at least the latest record of each
     * slot. For corrupt records it calls {@link RecordVisitor#damaged}, with a ballot of 0.
     *
     * @param slotTo the last requested slot, inclusive
     * @param maxBytes the method stops soon after this many bytes, but completes at least one slot
     * @return the last slot whose records were all visited; less than {@code slotFrom} if there is none
     */
    long read(int group, long slotFrom, long slotTo, long maxBytes, RecordVisitor visitor) throws StorageException;

    /**
     * Allows the storage to delete a group's obsolete records. A record that touches slots is obsolete if its {@code
     * slotTo} is at most {@code upTo}. Any other record is obsolete if it lies before {@code restatedFrom}. A loss that
     * {@link #replay} has reported counts as both kinds of record, so it is reported again until both are obsolete.
     *
     * <p>All appended records and the new {@link #trimmedUpTo} must be durable before anything is deleted. Deletion may
     * happen later and in large units. It should not delay the caller, and its failure does not fail the storage.
     *
     * @param upTo the last slot that a snapshot or the state machine's store covers; the highest value so far applies
     * @param restatedFrom a {@linkplain #durablePosition position} after which the journal has copies of all needed
     *     records that touch no slot, such as promises
     * @param keepBytes how much of the journal's end is kept for lagging members, even if it is obsolete. Among the
     *     latest values of each group since {@link #open}, the largest applies
     * @throws IllegalArgumentException if a number is negative, or {@code restatedFrom} is not durable
     */
    void trim(int group, long upTo, long restatedFrom, long keepBytes) throws StorageException;

    /** {@return the highest {@code upTo} of the group's trims, even before a restart, or 0} Called after open. */
    long trimmedUpTo(int group);

    /** {@return the store for snapshots} Called after {@link #open}. */
    SnapshotStore snapshots();

    /** Releases the storage without a sync. It then accepts no write or read, and a second call has no effect. */
    @Override
    void close();

    // ---- optional: every member should have these

    /**
     * Returns the bootstrap configuration that {@link #open} expects, and modifies no data. It is called before {@code
     * open}, possibly while another process uses the storage. A node that waits for its cluster calls it repeatedly
     * from several threads, never concurrently.
     *
     * @return empty if the storage is empty; the default, null, means unknown
     */
    default @Nullable Bytes foundingRecord() throws StorageException {
        return null;
    }

    /**
     * Returns the node that owns the storage. It is called like {@link #foundingRecord}.
     *
     * @return 0 if the storage is empty; the default, -1, means unknown
     */
    default int node() throws StorageException {
        return -1;
    }

    /**
     * Atomically and durably replaces the bootstrap configuration for the next {@link #open}, and keeps the storage id
     * and the records. It is called after {@link #replay}, and only if the node has never voted. A storage that
     * implements {@link #foundingRecord} must implement this method too.
     */
    default void foundAnew(Bytes bootstrapRecord) throws StorageException {
        throw new UnsupportedOperationException(
                "a storage that implements foundingRecord must also implement foundAnew");
    }

    /**
     * {@return the free space at the last check, such as in {@link #replay} and {@link #idle}} Any thread may call this
     * after {@code replay}, and it must be cheap. The default reports that the space is unknown. A storage that cannot
     * fill up returns {@link DiskSpace#PLENTY}.
     */
    default DiskSpace space() {
        return DiskSpace.UNKNOWN;
    }

    /**
     * Atomically and durably replaces a few opaque bytes that say who may use this storage, such as a minimum version
     * of the library. Versions of an implementation that lack this method must refuse a storage that has such bytes.
     * This is a writing method. The default stores nothing, which the node notices.
     */
    default void require(Bytes few) throws StorageException {}

    /** {@return the bytes that {@link #require} has stored, or none} Called after {@link #open}. */
    default Bytes required() throws StorageException {
        return Bytes.EMPTY;
    }

    // ---- optional: hosts

    /** {@return whether {@link #trimGroups} and {@link SnapshotStore#remove} are implemented} A host needs both. */
    default boolean trimsGroups() {
        return false;
    }

    /**
     * Does the work of {@link #trim} for many groups, at the cost of one call. This is a writing method.
     *
     * @param keepBytes replaces the earlier values of all groups
     * @throws IllegalArgumentException if a number is negative, or a position is not durable
     */
    default void trimGroups(List<GroupTrim> trims, long keepBytes) throws StorageException {
        throw new UnsupportedOperationException(this + " does not implement DurableStorage.trimGroups");
    }

    /**
     * {@return about how many bytes can be appended without using an emergency reserve} The writing thread calls this
     * while the disk is {@linkplain DiskSpace#isFull full}. The default, {@link Long#MAX_VALUE}, means unknown.
     */
    default long appendableBytes() {
        return Long.MAX_VALUE;
    }

    // ---- optional: encryption

    /**
     * {@return which keys the data needs, and whether they would be available after a restart} Any thread may call this
     * often, and it must not block. The default reports that the status is unknown, so a key rotation fails. A storage
     * without keys returns {@link EncryptionStatus#NONE}.
     */
    default EncryptionStatus encryption() {
        return EncryptionStatus.UNKNOWN;
    }

    /**
     * Reloads the keys, so that {@link #encryption} reflects them. It is called after {@link #replay} on a thread of
     * its own, and may block. The default throws, so a storage without keys overrides it to do nothing.
     *
     * @throws StorageException if the key for new data is not supplied; the storage keeps working
     */
    default void reloadKeys() throws StorageException {
        throw new StorageException(
                StorageException.Code.IO_FAILED, this + " lacks DurableStorage.reloadKeys. Keep the old keys", null);
    }

    /**
     * Separates new records from those that lack the current key, so that {@link #trim} can delete the latter. This is
     * a writing method.
     *
     * @return the durable position up to which the journal must be trimmed for that; 0, the default, if there is none
     */
    default long rollJournal() throws StorageException {
        return 0;
    }

    /**
     * Replaces each snapshot that lacks the current key with a re-encrypted copy that has the same id. It is called
     * like {@link #reloadKeys}. The default does nothing; only {@link #encryption} says whether a rotation is finished.
     *
     * @throws StorageException if a copy failed; the original remains, and the storage keeps working
     */
    default void reencryptSnapshots() throws StorageException {}

    /** {@return whether the state machines' own stores are declared to be encrypted} Any thread may call this. */
    default boolean storesAreEncrypted() {
        return false;
    }

    /**
     * {@return whether a member may start with a store} The keys of a storage never encrypt a store, so one that has
     * keys returns false unless its user has made a choice about stores. It is called before {@link #open}.
     */
    default boolean acceptsStores() {
        return storesAreEncrypted() || encryption().currentKey().isEmpty();
    }

    // ---- optional: damage and tuning

    /**
     * {@return the type of the file system that holds the data, as {@code FileStore.type()} names it} It is called
     * before {@link #open}, and creates nothing. The default, an empty string, means unknown.
     */
    default String fileSystemType() {
        return "";
    }

    /** Registers the listener for corruption, before {@link #replay} and on the same thread. The default ignores it. */
    default void watch(DamageListener listener) {}

    /**
     * Checks that the data still exists, before a member is declared safe to stop. It repairs what it can, and reports
     * other losses to the {@link DamageListener} before it returns. This is a writing method. The default does nothing.
     */
    default void checkFiles() throws StorageException {}

    /**
     * Durably records where the journal ends, so that the next {@link #replay} notices if the last records are lost.
     * This is the last writing method of an orderly stop, and may run on the closing thread. The default does nothing.
     */
    default void recordEnd() throws StorageException {}

    /**
     * Declares, before {@link #open}, that the caller will only read until {@link #close}, to rescue a lost cluster.
     * Then {@code open} and {@link #replay} deliver what is left even if promises are lost, but must not make such a
     * storage usable for a member. The default does nothing.
     */
    default void salvage() {}

    /**
     * Makes {@link #open} fail in every process while the node waits for its cluster, so that a restore cannot fill a
     * storage that the node reports as empty. It formats nothing. The default locks nothing.
     *
     * @return the action that releases the lock, which the node runs before {@code open}
     * @throws StorageException if the storage is in use, or has data but no bootstrap configuration
     */
    default Closeable lockWhileWaiting() throws StorageException {
        return () -> {};
    }

    /**
     * {@return whether {@link #replay} is known to have bypassed the page cache, which may hold failed writes} Any
     * thread may call this after {@code replay}, and it must be cheap.
     */
    default boolean readsPastCache() {
        return false;
    }

    /** {@return whether an idle event loop may call the writing methods too, which lowers latency} */
    default boolean takesTwoThreads() {
        return false;
    }

    /**
     * {@return the free bytes below which health warns about the volume of a state machine's own store} The default, 0,
     * derives the threshold from the size of that volume. Any thread may call this.
     */
    default long storeWarnBytes() {
        return 0;
    }

    /**
     * The identity of an opened storage.
     *
     * @param storageId a random number other than 0, chosen at formatting, by which peers notice a replaced disk
     * @param bootCount how often the storage has been opened, including this time
     * @param formatted whether this call of {@code open} has formatted the storage
     */
    record Identity(long storageId, long bootCount, boolean formatted) {}

    /** Receives records in the order in which they were appended. The storage propagates the visitor's exceptions. */
    @FunctionalInterface
    interface RecordVisitor {
        /**
         * Receives a record as it was passed to {@link DurableStorage#append}.
         *
         * @param body the head followed by the body; the visitor may retain it
         */
        void record(int group, int kind, long slotFrom, long slotTo, Bytes body) throws IOException;

        /**
         * Reports that durable records are lost at this position. The default throws.
         *
         * @param slotFrom with {@code slotTo}, the slots that the lost records may have touched; 0 if none
         * @param promisedRound with {@code promisedNode}, the group's promised ballot after the lost records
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
     * Receives the corruption that a storage finds in the background, on a thread of the storage and possibly
     * repeatedly. The listener returns quickly, and does not call the storage.
     */
    interface DamageListener {
        /**
         * Reports a corrupt part of the journal. Each group then takes a snapshot, and trims the journal.
         *
         * @param where the location, for an operator
         * @param upTo the position after the corrupt part
         */
        void journalDamaged(String where, long upTo);

        /** Reports a corrupt or unreadable snapshot, which {@link SnapshotStore#latest} no longer returns. */
        void snapshotDamaged(SnapshotStore.Id id);
    }

    /**
     * The arguments of {@link DurableStorage#trim} for one group.
     *
     * @param upTo as for {@code trim}, or {@link #GONE}
     * @param copiedFrom a durable position after which the journal has copies of all records that the group needs,
     *     including those of its slots, or 0. The storage may forget it at a restart
     */
    record GroupTrim(int group, long upTo, long restatedFrom, long copiedFrom) {

        /**
         * The {@code upTo} of a group that has left this host permanently. {@link DurableStorage#trimmedUpTo} returns
         * it as long as any record of the group remains.
         */
        public static final long GONE = Long.MAX_VALUE;
    }
}
