package dev.multipaxos.runtime.journal;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.runtime.loop.Mail;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.Levels;
import dev.multipaxos.wire.Requirement;
import dev.multipaxos.wire.RuntimeRecord;
import dev.multipaxos.wire.WireException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes the journal: appends records, forces them once if anybody waits for one of them, and publishes how many are durable (group
 * commit). Before a part of the journal goes, it says again what that part says and touches no slot.
 *
 * <p>A {@link JournalJob} drives it: it calls the methods that write one at a time, each behind the other in memory too, and none
 * of them after one has failed. What is published any thread may ask for.
 */
public final class JournalWriter {

    /** Something durable stands for the slots up to this one; nothing below a position is kept for its own sake. */
    private record Trim(long upTo, long keepBytes, long below) {
        Trim and(Trim other) {
            return new Trim(
                    Math.max(upTo, other.upTo), Math.min(keepBytes, other.keepBytes), Math.max(below, other.below));
        }
    }

    /** A record of the runtime is on the disk for good. */
    record Noted(RuntimeRecord record) implements Mail<JournalEvents> {
        @Override
        public void deliverTo(JournalEvents loop) {
            loop.onNoted(record);
        }
    }

    /** The storage keeps that it is refused. */
    record RefusalKept(StorageRefused refused) implements Mail<JournalEvents> {
        @Override
        public void deliverTo(JournalEvents loop) {
            loop.onRefusalKept(refused);
        }
    }

    private final DurableStorage storage;
    private final int group;
    private final RecordAppender records;
    private final Standing standing;
    private final Mailbox<? extends JournalEvents> mailbox;

    private volatile long durable;
    private volatile long position;
    private volatile DiskSpace space;
    private volatile long vouchedUpTo;

    private long appended; // records of the protocol, which is what tickets count
    private boolean wanted; // somebody waits for what was appended
    private boolean unsynced;
    private final List<RuntimeRecord> notes = new ArrayList<>(); // appended, not durable yet
    private @Nullable Trim trim; // what is said again for it was appended
    private long restatedFrom;
    private long
            oldKeysEnd; // below this position the journal is under old keys, and Retention.keepBytes does not apply

    /**
     * Begins behind what was replayed.
     *
     * @param storage where to
     * @param group whose records
     * @param standing what the journal says that touches no slot
     * @param mailbox where it is told that a record of the runtime is durable, and that the disk has another amount of room
     */
    public JournalWriter(
            DurableStorage storage, int group, Standing standing, Mailbox<? extends JournalEvents> mailbox) {
        this.storage = storage;
        this.group = group;
        this.records = new RecordAppender(storage, group);
        this.standing = standing;
        this.mailbox = mailbox;
        this.position = storage.durablePosition();
        this.space = storage.space();
        this.vouchedUpTo = vouched();
    }

    // ---- what is published

    /** {@return how many records, counted from the start, are durable; any thread} */
    public long durable() {
        return durable;
    }

    /** {@return the durable end of the journal; any thread} */
    public long position() {
        return position;
    }

    /** {@return how much room the disk has; any thread} */
    public DiskSpace space() {
        return space;
    }

    /** {@return up to which slot the journal says that a snapshot stands for it; before the first record is written} */
    public long installedAtStart() {
        return standing.installed();
    }

    /** {@return the slot up to which the durable journal says that all are chosen: a start from it gets as far; any thread} */
    public long vouchedUpTo() {
        return vouchedUpTo;
    }

    private long vouched() {
        Record.ChosenUpTo mark = standing.mark();
        return Math.max(standing.installed(), mark == null ? 0 : mark.slot());
    }

    // ---- whoever drives it says

    /** Appends a record of the protocol. */
    void append(Record record, Ballot promised) throws StorageException {
        records.append(record, promised);
        standing.note(record);
        appended++;
        unsynced = true;
    }

    /** Appends a record of the runtime, and sends {@link Noted} when it is durable. */
    void note(RuntimeRecord record, Ballot promised) throws StorageException {
        records.append(record, promised);
        standing.note(record);
        notes.add(record);
        unsynced = true;
    }

    /** Has the storage keep what whoever opens it must be able to read; why it is refused, if it is, stays there. */
    void require(Levels levels) throws StorageException {
        Requirement kept = kept();
        keep(new Requirement(levels, kept.refusal(), kept.differs()));
    }

    /** Has the storage keep why it is refused, beside what it asks for already, and sends {@link RefusalKept}. */
    void refuse(StorageRefused refused) throws StorageException {
        boolean differs = refused.reason() == StorageRefused.Reason.DIFFERENT_STATE;
        keep(new Requirement(kept().levels(), String.valueOf(refused.getMessage()), differs));
        mailbox.add(new RefusalKept(refused));
    }

    private Requirement kept() throws StorageException {
        try {
            return Requirement.decode(storage.required());
        } catch (WireException e) {
            throw new IllegalStateException("the start has read it", e);
        }
    }

    private void keep(Requirement requirement) throws StorageException {
        Bytes few = requirement.encode();
        if (!storage.required().equals(few)) {
            storage.require(few);
        }
    }

    /**
     * Lets the journal go as soon as what touches no slot is durable once more, which this says again: all that was said of it lies
     * below the end of the next sync, some of it in what goes. What was appended but is not durable yet lies above {@code
     * restatedFrom}, as what is said again does.
     */
    void trim(long upTo, long keepBytes, long below) throws StorageException {
        if (trim == null) {
            restatedFrom = storage.durablePosition();
            restate(standing.promise());
            restate(standing.snapshot());
            restate(standing.mark());
            for (RuntimeRecord record : standing.notes()) {
                records.append(record, standing.promised());
                unsynced = true;
            }
        }
        Trim wantedTrim = new Trim(upTo, keepBytes, below);
        trim = trim == null ? wantedTrim : trim.and(wantedTrim);
        wanted = true;
    }

    /** Continues the journal under the current key, and lets later trims remove all that is under other keys. */
    void roll() throws StorageException {
        oldKeysEnd = storage.rollJournal();
    }

    /** Appends a record that no ticket counts. */
    private void restate(@Nullable Record record) throws StorageException {
        if (record != null) {
            records.append(record, standing.promised());
            unsynced = true;
        }
    }

    /** Somebody waits for what was appended. */
    void want() {
        wanted = true;
    }

    /**
     * Makes what was appended durable, if anybody waits for it, and publishes that.
     *
     * @return whether anybody did
     */
    boolean sync() throws StorageException {
        if (!wanted) {
            return false;
        }
        wanted = false;
        if (unsynced) {
            storage.sync();
            unsynced = false;
        }
        position = storage.durablePosition();
        vouchedUpTo = vouched();
        durable = appended;
        look();
        if (trim != null) {
            long keepBytes = Math.max(0, Math.min(trim.keepBytes(), position - Math.max(trim.below(), oldKeysEnd)));
            storage.trim(group, trim.upTo(), restatedFrom, keepBytes);
            trim = null;
        }
        notes.forEach(record -> mailbox.add(new Noted(record)));
        notes.clear();
        return true;
    }

    /** As {@link #sync}, whether anybody waits or not. */
    boolean syncAll() throws StorageException {
        wanted = unsynced;
        return sync();
    }

    /** Tells the storage that nothing comes, behind {@link #syncAll}; again and again as long as nothing does. */
    void idle() throws StorageException {
        storage.idle();
        look();
    }

    private void look() {
        DiskSpace found = storage.space();
        boolean another = found.level() != space.level();
        space = found;
        if (another) {
            mailbox.poke();
        }
    }
}
