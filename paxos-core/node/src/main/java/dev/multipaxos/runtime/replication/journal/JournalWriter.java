package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.Requirement;
import dev.multipaxos.wire.ResponseChecksum;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.RuntimeRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes the journal with group commit: it appends records, syncs them with one fsync if a sync was requested, and
 * publishes how many records are durable. Before a part of the journal is deleted, the writer appends a new copy of the
 * state that belongs to no slot, such as the promise.
 *
 * <p>A {@link JournalJob} drives the writer. The job calls the writing methods one at a time, with a happens-before
 * edge between the calls, and calls none of them after a failure. Any thread may read the published values.
 */
public final class JournalWriter {

    /**
     * A pending truncation. The slots up to {@code upTo} are no longer needed for recovery, and the part of the journal
     * below position {@code below} is not retained for lagging members.
     */
    private record Trim(long upTo, long keepBytes, long below) {
        Trim and(Trim other) {
            return new Trim(
                    Math.max(upTo, other.upTo), Math.min(keepBytes, other.keepBytes), Math.max(below, other.below));
        }
    }

    /** Reports that a runtime record is durable. */
    record Noted(RuntimeRecord record) implements LoopEvent<JournalEvents> {
        @Override
        public void deliverTo(JournalEvents loop) {
            loop.onNoted(record);
        }
    }

    /** Reports that the storage has durably recorded why the other members permanently refuse this data directory. */
    record RefusalKept(StorageRefused refused) implements LoopEvent<JournalEvents> {
        @Override
        public void deliverTo(JournalEvents loop) {
            loop.onRefusalKept(refused);
        }
    }

    private final DurableStorage storage;
    private final int group;
    private final RecordAppender records;
    private final JournalMetadata journalMetadata;
    private final Mailbox<? extends JournalEvents> mailbox;

    private volatile long durable;
    private volatile long position;
    private volatile DiskSpace space;
    private volatile long appendableBytes; // measured only while the disk is full
    private volatile long durablyChosenUpTo;
    private volatile Record.@Nullable Installed installed; // The last such record that is durable.
    private volatile long trimmedUpTo;
    private volatile @Nullable Runnable onRequirementDropped;
    private LongSupplier retainedFrom = () -> Long.MAX_VALUE;
    private Supplier<@Nullable ResponseChecksum> responses = () -> null;
    private long checkedUpTo; // The checksums of earlier runs cover the responses up to this slot.
    private long carriedUpTo; // The last slot of the last checksum of this run that was appended.
    private @Nullable LoopEvent<JournalEvents> afterBackfill; // sent after the next sync

    // The number of appended protocol records. Runtime records are not counted.
    private long appended;
    private boolean syncRequested; // a sync was requested
    private boolean unsynced;
    private final List<RuntimeRecord> notes = new ArrayList<>(); // appended, not durable yet
    private @Nullable Trim trim; // waits until the new copy of the state that belongs to no slot is durable
    private long restatedFrom;
    private long
            // below this position the journal uses old encryption keys, and Retention.keepBytes does not apply
            oldKeysEnd;

    /**
     * Creates a writer that appends after the replayed records.
     *
     * @param journalMetadata the journal state that belongs to no slot
     * @param mailbox is notified when a runtime record is durable, and when the disk space level changes
     */
    public JournalWriter(
            DurableStorage storage,
            int group,
            JournalMetadata journalMetadata,
            Mailbox<? extends JournalEvents> mailbox) {
        this.storage = storage;
        this.group = group;
        this.records = new RecordAppender(storage, group);
        this.journalMetadata = journalMetadata;
        this.mailbox = mailbox;
        this.position = storage.durablePosition();
        this.space = storage.space();
        this.appendableBytes = space.isFull() ? storage.appendableBytes() : 0;
        this.durablyChosenUpTo = markedChosenUpTo();
        this.installed = journalMetadata.snapshot();
    }

    /**
     * Prepares the writer for the change feed. Call this before the first record is written.
     *
     * @param firstSlot supplies the first slot that the cursors need, on any thread
     * @param trimmedBefore the slot up to which earlier runs have trimmed the journal
     */
    public void retainForCursors(LongSupplier firstSlot, long trimmedBefore) {
        retainedFrom = firstSlot;
        trimmedUpTo = trimmedBefore;
    }

    /**
     * Makes the records of the chosen prefix carry the checksum of the responses, so that it needs no write of its own.
     * Call this before the first record is written.
     *
     * @param latest supplies the checksum, on any thread
     * @param recordedUpTo the slot up to which the journal already has checksums of the current format
     */
    public void carry(Supplier<@Nullable ResponseChecksum> latest, long recordedUpTo) {
        responses = latest;
        checkedUpTo = recordedUpTo;
    }

    // ---- published state

    /** {@return the number of protocol records that this writer has made durable} Any thread may call this. */
    public long durable() {
        return durable;
    }

    /** {@return the durable end of the journal} Any thread may call this. */
    public long position() {
        return position;
    }

    /** {@return the free space on the disk} Any thread may call this. */
    public DiskSpace space() {
        return space;
    }

    /** {@return how many bytes the journal can still take if the disk is full} Any thread may call this. */
    public long appendableBytes() {
        return space.isFull() ? appendableBytes : Long.MAX_VALUE;
    }

    /**
     * {@return the slot of the last installed snapshot in the journal} Call this before the first record is written.
     */
    public long installedAtStart() {
        return journalMetadata.installed();
    }

    /**
     * {@return the slot up to which the durable journal records all slots as chosen} After a restart, the node recovers
     * the log at least up to this slot. Any thread may call this.
     */
    public long durablyChosenUpTo() {
        return durablyChosenUpTo;
    }

    /**
     * {@return the slots whose last durable record holds the chosen value, unless that record is trimmed or lost} Any
     * thread may call this.
     *
     * @param silentUpTo the slot up to which a snapshot may have been installed, even if the record of that is lost
     */
    public SlotRanges chosenSlots(long silentUpTo) {
        long upTo = durablyChosenUpTo; // Read first, because a sync publishes it last.
        Record.Installed snapshot = installed;
        return JournalMetadata.chosenSlots(snapshot, upTo)
                .without(snapshot == null ? 1 : snapshot.slot() + 1, silentUpTo);
    }

    /** {@return the slot up to which the storage may delete records} Any thread may call this. */
    public long trimmedUpTo() {
        return trimmedUpTo;
    }

    private long markedChosenUpTo() {
        Record.ChosenUpTo mark = journalMetadata.mark();
        return Math.max(journalMetadata.installed(), mark == null ? 0 : mark.slot());
    }

    // ---- called by the job that drives the writer

    /**
     * {@return the task that appends a protocol record} The event loop calls this. A checksum that is read now ends
     * within the chosen prefix, so every replay that finds the checksum can also check it.
     */
    JournalQueue.Task appending(Record record, Ballot promised) {
        if (!(record instanceof Record.ChosenUpTo prefix)) {
            return () -> append(record, promised);
        }
        ResponseChecksum checksum = responses.get();
        return () -> {
            mark(prefix, takeIfNew(checksum), promised);
            appended++;
        };
    }

    private @Nullable ResponseChecksum takeIfNew(@Nullable ResponseChecksum checksum) {
        if (checksum == null || checksum.upTo() <= carriedUpTo) {
            return null;
        }
        carriedUpTo = checksum.upTo();
        return checksum;
    }

    private void mark(Record.ChosenUpTo prefix, @Nullable ResponseChecksum checksum, Ballot promised)
            throws StorageException {
        records.append(prefix, checksum, promised);
        journalMetadata.note(prefix);
        unsynced = true;
        if (checksum != null) {
            journalMetadata.note(checksum);
        }
    }

    /** {@return the task for {@link JournalQueue#markChosen}} The event loop calls this. */
    JournalQueue.Task marking(long upTo) {
        ResponseChecksum checksum = responses.get();
        return () -> mark(new Record.ChosenUpTo(upTo), takeIfNew(checksum), journalMetadata.promised());
    }

    /**
     * Appends the last checksum of the responses, after the member's threads have ended.
     *
     * @return false if the journal has it already
     */
    boolean finishResponses() throws StorageException {
        ResponseChecksum checksum = takeIfNew(responses.get());
        Record.ChosenUpTo prefix = journalMetadata.mark();
        if (checksum == null || checksum.upTo() <= checkedUpTo || prefix == null || checksum.upTo() > prefix.slot()) {
            return false;
        }
        mark(prefix, checksum, journalMetadata.promised());
        return true;
    }

    /** Appends a protocol record without a checksum. */
    void append(Record written, Ballot promised) throws StorageException {
        Record record = written instanceof Record.Installed snapshot
                ? journalMetadata.installing(snapshot.slot(), retainedFrom.getAsLong())
                : written;
        boolean needsPromise = record instanceof Record.Accepted vote && mayLosePromise(vote);
        records.append(record, promised);
        journalMetadata.note(record);
        appended++;
        unsynced = true;
        if (needsPromise) {
            restate(new Record.Promised(journalMetadata.promised()));
        }
    }

    /** {@return whether a vote raises the promise, and a trim that has copied the old promise may delete the vote} */
    private boolean mayLosePromise(Record.Accepted vote) {
        return (trim != null || vote.slot() <= trimmedUpTo)
                && journalMetadata.promised().isBelow(vote.ballot());
    }

    /** Implements {@link JournalQueue#backfill}. */
    void backfill(long first, long last, List<Record.Chosen> fetched, LoopEvent<JournalEvents> then)
            throws StorageException {
        for (Record.Chosen record : fetched) {
            restate(record);
        }
        Record.Installed intact = journalMetadata.backfilled(first, last, retainedFrom.getAsLong());
        if (intact != null) {
            restate(intact);
            journalMetadata.note(intact);
        }
        afterBackfill = then;
    }

    /** Appends a runtime record, and sends {@link Noted} when it is durable. */
    void note(RuntimeRecord record, Ballot promised) throws StorageException {
        records.append(record, promised);
        journalMetadata.note(record);
        notes.add(record);
        unsynced = true;
    }

    /** Records the feature levels that are required to open the storage. A recorded refusal is preserved. */
    void require(FeatureLevels levels) throws StorageException {
        keep(kept().withLevels(levels));
    }

    /** Records why the storage is refused, preserves the required levels, and sends {@link RefusalKept}. */
    void refuse(StorageRefused refused) throws StorageException {
        boolean differs = refused.reason() == StorageRefused.Reason.DIFFERENT_STATE;
        keep(kept().withRefusal(String.valueOf(refused.getMessage()), differs));
        mailbox.add(new RefusalKept(refused));
    }

    private Requirement kept() throws StorageException {
        try {
            return Requirement.decode(storage.required());
        } catch (WireException e) {
            throw new IllegalStateException(
                    "the storage requirement was decoded at startup, but cannot be decoded now", e);
        }
    }

    private void keep(Requirement requirement) throws StorageException {
        Bytes few = requirement.encode();
        if (!storage.required().equals(few)) {
            storage.require(few);
            Runnable report = onRequirementDropped;
            if (report != null && few.length() > 0 && storage.required().length() == 0) {
                onRequirementDropped = null;
                report.run();
            }
        }
    }

    /** Runs the action once, on the writing thread, if the storage turns out not to keep its requirements. */
    public void onRequirementDropped(Runnable report) {
        onRequirementDropped = report;
    }

    /**
     * Begins a truncation. The truncation may delete the records of the state that belongs to no slot, so this method
     * appends a new copy of that state. The journal is truncated after the next sync has made the copy durable.
     * {@code restatedFrom} is the durable end of the journal before the copy is appended. From that position on, the
     * truncation keeps all records that belong to no slot. That includes the new copy, and any such records that were
     * not durable yet.
     */
    void trim(long upTo, long keepBytes, long below) throws StorageException {
        if (trim == null) {
            restatedFrom = storage.durablePosition();
            restate(journalMetadata.promise());
            restate(journalMetadata.snapshot());
            Record.ChosenUpTo prefix = journalMetadata.mark();
            if (prefix != null) {
                mark(prefix, journalMetadata.responses(), journalMetadata.promised());
            }
            for (RuntimeRecord record : journalMetadata.notes()) {
                records.append(record, journalMetadata.promised());
                unsynced = true;
            }
        }
        Trim wantedTrim = new Trim(upTo, keepBytes, below);
        trim = trim == null ? wantedTrim : trim.and(wantedTrim);
        syncRequested = true;
    }

    /**
     * Switches the journal to the current encryption key, and lets later trims remove all segments that use other keys.
     */
    void roll() throws StorageException {
        oldKeysEnd = storage.rollJournal();
    }

    /** Appends a record without counting it in {@link #durable()}. */
    void restate(@Nullable Record record) throws StorageException {
        if (record != null) {
            records.append(record, journalMetadata.promised());
            unsynced = true;
        }
    }

    /** Requests a sync of the appended records. */
    void requestSync() {
        syncRequested = true;
    }

    /**
     * Makes the appended records durable if a sync was requested, and publishes the progress.
     *
     * @return whether a sync was requested
     */
    boolean sync() throws StorageException {
        if (!syncRequested) {
            return false;
        }
        syncRequested = false;
        if (unsynced) {
            storage.sync();
            unsynced = false;
        }
        position = storage.durablePosition();
        installed = journalMetadata.snapshot();
        durablyChosenUpTo = markedChosenUpTo();
        durable = appended;
        pollSpace();
        if (trim != null) {
            long keepBytes = Math.max(0, Math.min(trim.keepBytes(), position - Math.max(trim.below(), oldKeysEnd)));
            trimmedUpTo = Math.max(trimmedUpTo, trim.upTo());
            storage.trim(group, trim.upTo(), restatedFrom, keepBytes);
            trim = null;
        }
        notes.forEach(record -> mailbox.add(new Noted(record)));
        notes.clear();
        if (afterBackfill != null) {
            mailbox.add(afterBackfill);
            afterBackfill = null;
        }
        return true;
    }

    /** Syncs like {@link #sync}, even if no sync was requested. */
    boolean syncAll() throws StorageException {
        syncRequested = unsynced;
        return sync();
    }

    /**
     * Notifies the storage that the journal is idle. Called after {@link #syncAll}, and repeatedly while there are no
     * writes.
     */
    void idle() throws StorageException {
        storage.idle();
        pollSpace();
    }

    void pollSpace() {
        DiskSpace found = storage.space();
        boolean another = found.level() != space.level();
        appendableBytes = found.isFull() ? storage.appendableBytes() : 0;
        space = found;
        if (another) {
            mailbox.poke();
        }
    }
}
