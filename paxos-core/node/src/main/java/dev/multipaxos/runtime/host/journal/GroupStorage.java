package dev.multipaxos.runtime.host.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.SettlingVisitor;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.Requirement;
import dev.multipaxos.wire.ResponseChecksum;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.BootstrapConfirmedRecord;
import dev.multipaxos.wire.stored.RecordCodec;
import dev.multipaxos.wire.stored.StateRecord;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One group's part of a {@link SharedJournal}. The group's node uses this part as its {@link DurableStorage}. Some of
 * the group's state, such as its promise, belongs to no slot. This class keeps all such state in memory, so that
 * journal compaction can append it again even while the group is quiescent or stopped.
 * <p>A {@code ChosenUpTo} record marks the slot up to which all slots are chosen. Replay delivers that record after all
 * votes and chosen values, wherever it lies in the journal. {@link JournalCompaction} can therefore copy a slot's last
 * record to the end of the journal at any time, even past the {@code ChosenUpTo} record that covers the slot.
 * <p>Thread-safe.
 */
public final class GroupStorage implements DurableStorage {

    /** The node that uses this storage. */
    public interface Owner {

        /**
         * Asks the node to take a snapshot. After the attempt, the node reports to its storage which slots may be
         * truncated, and then it runs {@code then}. Any thread may call this.
         */
        void takeSnapshot(Runnable then);

        /** {@return whether the node fetches its snapshots from the leader} Any thread may call this. */
        boolean isWitness();

        /**
         * Verifies that a snapshot can be restored. Called before the snapshot replaces the log.
         *
         * @throws StorageException if the snapshot cannot be restored
         */
        void verify(SnapshotStore.Reader snapshot) throws StorageException;
    }

    static final int READ_BYTES = 1 << 20;

    private static final OneLineLog LOG = OneLineLog.of(GroupStorage.class);

    private final SharedJournal journal;
    private final int number;
    private final GroupSnapshots snapshots;
    private final HeldRecords held = new HeldRecords();
    private volatile @Nullable Owner owner; // Null while no node runs.
    private volatile @Nullable DamageListener listener;
    private int group;
    private volatile String name = "";
    private volatile boolean isTooLong; // Whether the last compaction found no running node and no room for the log.
    private volatile String trimObstacle = "";

    // The following fields are guarded by this.
    private Ballot promised = Ballot.ZERO; // At least as high as the ballot of any vote.
    private long chosenUpTo;
    private @Nullable ResponseChecksum responses; // The last one that a ChosenUpTo record has carried.
    private long installed;
    private SlotRanges intact = SlotRanges.EMPTY; // From the last record of the installed snapshot.
    private boolean owesInstalled; // Whether the field "installed" has yet to be written to the journal.
    private Bytes refusal = Bytes.EMPTY;
    private long top; // The highest slot that any record refers to.
    private long topAtCompaction; // The value of top at the last compaction.
    private long obsoleteUpTo; // A durable snapshot covers the log up to this slot.
    private long trimmedUpTo; // The last truncation point that was passed to the underlying storage.
    private long bytesSinceTrim;
    private long appendedPosition = -1; // The durable end of the journal at the node's last append.
    private boolean isOpening = true;
    private boolean isGone;
    private boolean isDamaged;
    private boolean hasWarned;
    private @Nullable LogTail tail; // Null unless a continuous backup reads this replica.
    private boolean isTailRead; // Whether the log was read since the last compaction.

    GroupStorage(SharedJournal journal, int number) {
        this.journal = journal;
        this.number = number;
        this.snapshots = new GroupSnapshots(journal, this);
    }

    int number() {
        return number;
    }

    // ---- host recovery

    synchronized void foundTrimmed(long upTo) {
        obsoleteUpTo = upTo;
        trimmedUpTo = upTo;
    }

    /** {@return how many additional bytes are buffered for replay} */
    synchronized long found(int kind, long slot, Bytes body) throws WireException {
        if (kind == RecordCodec.STATE) {
            snapshots.found(StateRecord.decode(body));
        } else if (kind == RecordCodec.REFUSAL) {
            refusal = body;
        } else {
            note(kind, body);
        }
        if (slot <= trimmedUpTo) {
            return 0;
        }
        top = Math.max(top, slot);
        topAtCompaction = top;
        bytesSinceTrim += body.length();
        return held.add(kind, slot, body);
    }

    synchronized void foundDamaged(long slotFrom, long slotTo, Ballot promisedAfter) {
        promised = promised.max(promisedAfter);
        top = Math.max(top, slotTo);
        held.addLost(slotFrom, slotTo, promised);
    }

    /**
     * {@return the chosen slots whose records were found so far} A slot can be chosen and still lack its record,
     * because a compaction has moved the record to a later position.
     */
    synchronized SettlingVisitor.Slots settled() {
        return JournalMetadata.settled(held.slots(), installed, chosenUpTo);
    }

    HeldRecords held() {
        return held;
    }

    private void note(int kind, Bytes bytes) throws WireException {
        switch (RecordCodec.decode(kind, bytes)) {
            case Record.Promised promise -> promised = promised.max(promise.ballot());
            case Record.Accepted vote -> promised = promised.max(vote.ballot());
            case Record.ChosenUpTo prefix -> {
                chosenUpTo = Math.max(chosenUpTo, prefix.slot());
                ResponseChecksum carried = RecordCodec.responses(kind, bytes);
                responses = carried == null ? responses : carried;
            }
            case Record.Installed snapshot -> {
                intact = snapshot.slot() >= installed ? snapshot.intact() : intact;
                installed = Math.max(installed, snapshot.slot());
            }
            case Record.Chosen _ -> {}
        }
    }

    // ---- group startup

    /** Sets the id of the stored group. Must be called before a node opens the storage. */
    public void keep(int id) {
        group = id;
    }

    @Override
    public Identity open(int node, Bytes bootstrapRecord) {
        return journal.identity();
    }

    /**
     * Replays the records. A new node normally waits until the other initial members have confirmed its storage id. On
     * a host, the catalog has already verified that id, so replay begins with a record that reports the id as
     * confirmed.
     */
    @Override
    public void replay(RecordVisitor visitor) throws StorageException {
        try {
            visitor.record(
                    group,
                    RecordCodec.CONFIRMED,
                    0,
                    0,
                    RecordCodec.encode(
                            new BootstrapConfirmedRecord(journal.identity().storageId())));
            if (responses != null) { // It comes first, so that the replay can compare it on reaching its slot.
                Record.ChosenUpTo carrier = new Record.ChosenUpTo(0);
                visitor.record(group, RecordCodec.kind(carrier), 0, 0, RecordCodec.head(carrier, responses));
            }
            if (installed > 0) {
                deliver(new Record.Installed(installed, intact), visitor);
            }
            boolean isComplete = held.isComplete();
            held.replayTo(group, visitor);
            if (!promised.equals(Ballot.ZERO)) {
                deliver(new Record.Promised(promised), visitor);
            }
            if (!isComplete) {
                readAgain(visitor);
            }
            deliver(new Record.ChosenUpTo(chosenUpTo), visitor);
        } catch (StorageException e) {
            throw e;
        } catch (IOException e) {
            throw new StorageException(StorageException.Code.DAMAGED, this + ": " + e.getMessage(), e);
        }
    }

    private void readAgain(RecordVisitor visitor) throws IOException {
        long from = obsoleteUpTo + 1;
        while (from <= top) {
            long readTo = journal.read(number, from, top, READ_BYTES, visitor);
            if (readTo < from) {
                return;
            }
            deliver(new Record.ChosenUpTo(Math.min(readTo, chosenUpTo)), visitor);
            from = readTo + 1;
        }
    }

    private void deliver(Record record, RecordVisitor visitor) throws IOException {
        visitor.record(group, RecordCodec.kind(record), 0, 0, RecordCodec.head(record));
    }

    /** Sets the group's name, for use in messages. */
    public void name(String ofGroup) {
        name = ofGroup;
    }

    /** Records that the node has opened the storage. From now on only the storage thread appends. */
    public synchronized void opened(Owner by) {
        isOpening = false;
        owner = by;
        isTooLong = false;
    }

    /** Allows records to be appended while no node is running on this storage. */
    synchronized void openedOffline() {
        isOpening = false;
    }

    /** Prepares the storage for a node, after records were appended without one. */
    synchronized void closedOffline() {
        isOpening = true;
        held.discard(); // Replay must read the new records from the journal.
    }

    /**
     * {@return whether a replica that is being restored already has its data} That is the case if its log is chosen up
     * to {@code slot}, or if a node has already used the storage.
     */
    public synchronized boolean isSeeded(long slot) {
        return chosenUpTo >= slot || !promised.equals(Ballot.ZERO);
    }

    /** {@return whether the node is opening and needs a snapshot, because it cannot recover from the log alone} */
    synchronized boolean needsSnapshot() {
        return isOpening && obsoleteUpTo > 0;
    }

    // ---- writes by the node

    /**
     * Appends only protocol records. Other records, such as the identities and addresses of the other members, are
     * skipped because the catalog already holds that information.
     */
    @Override
    public synchronized void append(
            int ofGroup, int kind, long slotFrom, long slotTo, long round, int node, Bytes head, Bytes body)
            throws StorageException {
        if (isGone || RecordCodec.isRuntimes(kind)) {
            return;
        }
        if (round != promised.round() || node != promised.node()) {
            promised = promised.max(round == 0 ? Ballot.ZERO : new Ballot(round, node));
        }
        top = Math.max(top, slotTo);
        if (slotTo == 0) {
            noteAppended(kind, head);
            // Repeat the Installed record, for redundancy. The record states that a snapshot has replaced the earlier
            // slots, and so invalidates the votes in those slots. If there were only one copy of the record and
            // corruption destroyed it, a surviving ChosenUpTo record would make those votes look chosen.
            owesInstalled |= isOpening || installed > trimmedUpTo;
        }
        if (isOpening) {
            // At startup, the node appends only the slot of its snapshot.
            return;
        }
        if (owesInstalled) {
            owesInstalled = false;
            write(new Record.Installed(installed, intact));
        }
        bytesSinceTrim += write(kind, slotTo, head, body);
        appendedPosition = journal.position();
        if (tail != null && !tail.add(kind, slotTo, head, body)) {
            discardTail();
        }
    }

    private void noteAppended(int kind, Bytes head) {
        try {
            note(kind, head);
        } catch (WireException e) {
            throw new IllegalStateException("cannot decode a record that was just encoded", e);
        }
    }

    private long write(Record record) throws StorageException {
        return write(RecordCodec.kind(record), 0, RecordCodec.head(record), Bytes.EMPTY);
    }

    /** Appends a record on the storage thread, and returns its approximate size in bytes. */
    synchronized long write(int kind, long slot, Bytes head, Bytes body) throws StorageException {
        if (!isGone) {
            journal.append(number, kind, slot, slot, promised.round(), promised.node(), head, body);
        }
        return 64L + head.length() + body.length();
    }

    /**
     * Stores the argument only if it contains a refusal (a reason why the group must not run on this host again).
     * Otherwise the argument holds just the feature levels that are needed to open the storage, and the catalog already
     * records those for all groups. Such an argument clears a stored refusal.
     */
    @Override
    public synchronized void require(Bytes few) throws StorageException {
        try {
            Bytes kept = Requirement.decode(few).refusal().isEmpty() ? Bytes.EMPTY : few;
            if (kept.length() > 0 || refusal.length() > 0) {
                refusal = kept;
                write(RecordCodec.REFUSAL, 0, kept, Bytes.EMPTY);
                sync();
            }
        } catch (WireException e) {
            throw new IllegalStateException("cannot decode a record that was just encoded", e);
        }
    }

    @Override
    public synchronized Bytes required() {
        return refusal;
    }

    /**
     * Remembers the truncation point, but truncates nothing yet. The next compaction passes the truncation points of
     * all groups to the underlying storage together.
     */
    @Override
    public synchronized void trim(int ofGroup, long upTo, long restatedFrom, long keepBytes) {
        if (upTo > obsoleteUpTo) {
            obsoleteUpTo = upTo;
            bytesSinceTrim = 0;
            isDamaged = false;
            isTooLong = false;
            trimObstacle = "";
            journal.setNewObsolete(true);
        }
    }

    @Override
    public synchronized long trimmedUpTo(int ofGroup) {
        return obsoleteUpTo;
    }

    // ---- compactions

    /** {@return the node that uses this storage; null if none is running} */
    @Nullable
    Owner owner() {
        return owner;
    }

    /**
     * {@return whether taking a snapshot would free space, and would cost less than copying the log in every
     * compaction}
     */
    synchronized boolean wantsSnapshot() {
        return top > obsoleteUpTo && (isDamaged || bytesSinceTrim >= snapshots.worthwhileLogBytes());
    }

    /** {@return the size of the snapshot that a compaction would fetch from another host, judged by the last one} */
    long fetchBytes() {
        Owner node = owner();
        return node != null && node.isWitness() && wantsSnapshot() ? snapshots.fileBytes() : 0;
    }

    /** Records that part of the log is lost. Such a log cannot be copied, so only a snapshot can free its segments. */
    synchronized void cannotBeCopied() {
        if (isDamaged && !hasWarned) {
            hasWarned = true;
            LOG.warn(
                    "the log of group \"{}\" is corrupt in {}. The journal cannot be trimmed while no snapshot covers"
                            + " it or a cursor of the change feed retains it. If a cursor lags, let its consumer catch"
                            + " up. Otherwise rebuild the replica from the group's other hosts, with move(…) from this"
                            + " host to itself",
                    name,
                    journal.storage());
        }
        if (isDamaged) {
            trimObstacle = "the log of group " + PeerText.quoted(name) + " is corrupt, and no snapshot replaces it. Let"
                    + " the consumers of its change feed catch up, or rebuild the replica from the group's other hosts"
                    + " with move(…) from this host to itself";
        }
        isDamaged = true;
    }

    /** Records whether the log is too long to be copied. A running member reports by itself why its log is long. */
    synchronized void setTooLong(boolean is) {
        isTooLong = is && owner == null;
        trimObstacle = "";
    }

    /** {@return why the last compaction could not release this group's segments, and the remedy; empty if it could} */
    String trimObstacle() {
        return isTooLong
                ? "group " + PeerText.quoted(name) + " is not running, and the disk has no room to copy its log. Fix"
                        + " the cause and restart the host, or move the group to another host"
                : trimObstacle;
    }

    synchronized boolean hasUntrimmed() {
        return obsoleteUpTo > trimmedUpTo;
    }

    /**
     * Handles a compaction of the shared journal.
     *
     * @param isUrgent whether recent segments must be freed too
     * @return the last slot whose records must be copied so that old segments can be deleted; 0 if there is none
     */
    synchronized long pass(boolean isUrgent) {
        boolean holds = !isGone && (isUrgent ? top : topAtCompaction) > obsoleteUpTo;
        topAtCompaction = top;
        if (!isTailRead) {
            discardTail();
        }
        isTailRead = false;
        return holds ? top : 0;
    }

    /**
     * Appends a new copy of all state that belongs to no slot, and returns the approximate size of the copy in bytes.
     */
    synchronized long restate() throws StorageException {
        long bytes = snapshots.restate();
        bytes += promised.equals(Ballot.ZERO) ? 0 : write(new Record.Promised(promised));
        bytes += installed == 0 ? 0 : write(new Record.Installed(installed, intact));
        bytes += refusal.length() == 0 ? 0 : write(RecordCodec.REFUSAL, 0, refusal, Bytes.EMPTY);
        Record.ChosenUpTo prefix = new Record.ChosenUpTo(chosenUpTo);
        return bytes + write(RecordCodec.kind(prefix), 0, RecordCodec.head(prefix, responses), Bytes.EMPTY);
    }

    /** {@return the approximate size of the part of the log that no snapshot covers} */
    synchronized long logBytes() {
        return bytesSinceTrim;
    }

    synchronized boolean hasUnsyncedSlots() {
        return appendedPosition == journal.position();
    }

    synchronized void trimmed(long upTo) {
        trimmedUpTo = upTo;
    }

    /** Records that the group has left the host and its node has stopped. */
    synchronized void leave() {
        isGone = true;
        discardTail();
    }

    // ---- shared with the host

    @Override
    public void watch(DamageListener by) {
        listener = by;
    }

    /** Lets the node repair its log, unless a snapshot covers all of it. */
    void journalDamaged(String where, long upTo) {
        DamageListener by = listener;
        if (by != null && hasLog()) {
            by.journalDamaged(where, upTo);
        }
    }

    /** {@return whether the group needs the records of some slots} */
    synchronized boolean hasLog() {
        return top > obsoleteUpTo;
    }

    void snapshotDamaged(SnapshotStore.Id id) {
        DamageListener by = listener;
        if (by != null) {
            by.snapshotDamaged(new SnapshotStore.Id(group, id.slot(), id.bytes(), id.checksum()));
        }
    }

    @Override
    public GroupSnapshots snapshots() {
        return snapshots;
    }

    @Override
    public long read(int ofGroup, long slotFrom, long slotTo, long maxBytes, RecordVisitor visitor)
            throws StorageException {
        List<LogTail.Kept> kept = takeFromTail(slotFrom, slotTo, maxBytes);
        try {
            for (LogTail.Kept record : kept) {
                visitor.record(number, record.kind(), record.slot(), record.slot(), record.content());
            }
        } catch (IOException e) {
            throw new IllegalStateException("cannot decode a record that was just encoded", e);
        }
        return kept.isEmpty() ? journal.read(number, slotFrom, slotTo, maxBytes, visitor) : slotFrom - 1 + kept.size();
    }

    private synchronized List<LogTail.Kept> takeFromTail(long slotFrom, long slotTo, long maxBytes) {
        isTailRead = true;
        if (tail == null && !isGone && journal.isBackedUp()) {
            tail = new LogTail(journal.tails(), top);
        }
        return tail == null ? List.of() : tail.take(slotFrom, slotTo, maxBytes);
    }

    private void discardTail() {
        if (tail != null) {
            tail.discardUpTo(Long.MAX_VALUE);
            tail = null;
        }
    }

    @Override
    public void sync() throws StorageException {
        journal.sync();
    }

    @Override
    public void idle() {}

    @Override
    public long durablePosition() {
        return journal.position();
    }

    @Override
    public DiskSpace space() {
        return journal.space();
    }

    @Override
    public boolean readsPastCache() {
        return journal.storage().readsPastCache();
    }

    /** Reports no keys, because the catalog reports and rotates them for the whole host. */
    @Override
    public EncryptionStatus encryption() {
        return EncryptionStatus.NONE;
    }

    /** Detaches the stopped node. The group's data is retained. */
    @Override
    public void close() {
        owner = null;
        held.discard(); // The node may have failed before replay.
    }

    @Override
    public String toString() {
        return "part " + number + " of " + journal.storage();
    }
}
