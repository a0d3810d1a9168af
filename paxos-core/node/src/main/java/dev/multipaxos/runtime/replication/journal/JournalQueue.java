package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.stored.RecordCodec;
import dev.multipaxos.wire.stored.RuntimeRecord;
import java.util.List;

/**
 * The event loop's side of a journal. The loop queues operations here, and they reach the {@link JournalWriter} in
 * order. A standalone node has its own {@link JournalJob}; the groups of a host use {@link SharedWrites}.
 */
public abstract class JournalQueue implements Driver.Journal {

    /** An operation for the writer. */
    interface Task {
        void run() throws StorageException;
    }

    private static final int RECORD_OVERHEAD_BYTES = 64;

    final JournalWriter writer;

    JournalQueue(JournalWriter writer) {
        this.writer = writer;
    }

    /** {@return the bytes that a record adds to the backlog} */
    static int bytes(Record record) {
        return RecordCodec.body(record).length() + RECORD_OVERHEAD_BYTES;
    }

    /** Queues an operation that may take longer than appending a record. */
    abstract void addSlowTask(Task task);

    /** Submits the queued tasks, and one more that must not run on the event loop. */
    void submitOffLoop(Task task) {
        addSlowTask(task);
        flush();
    }

    /** Queues a request to sync all earlier records. */
    abstract void addSyncRequest();

    /** Submits the queued operations. */
    public abstract void flush();

    /** {@return the bytes that wait to be written} */
    public abstract long backlogBytes();

    /** {@return the duration of the write in progress, in nanoseconds; 0 if there is none} Any thread may call this. */
    public abstract long writingNanos();

    /** Signals that the member has stopped. Operations that were already submitted still run. */
    public abstract void finish();

    /** {@return the writer, which publishes how much of the journal is durable} Any thread may call this. */
    public JournalWriter writer() {
        return writer;
    }

    /**
     * Appends a runtime record after all earlier records. {@link JournalEvents#onNoted} is called when the record is
     * durable. That may take a while, because this method requests no sync.
     */
    public void note(RuntimeRecord record, Ballot promised) {
        addSlowTask(() -> writer.note(record, promised));
    }

    /** Appends a runtime record like {@link #note}, and requests a sync. */
    public void noteNow(RuntimeRecord record, Ballot promised) {
        note(record, promised);
        addSyncRequest();
        flush();
    }

    /**
     * Truncates the journal up to a slot, like {@link DurableStorage#trim}. The truncation runs after all previously
     * queued records have been written.
     *
     * @param keepBytes how much of the journal is retained for lagging members
     * @param below a durable journal position; the part below it contains corruption, and need not be retained for
     *     lagging members
     */
    public void trim(long upTo, long keepBytes, long below) {
        addSlowTask(() -> writer.trim(upTo, keepBytes, below));
    }

    /** Switches the journal to the current encryption key, as {@link DurableStorage#rollJournal} does. */
    public void roll() {
        addSlowTask(writer::roll);
    }

    /** Records the feature levels that are required to open the storage, like {@link DurableStorage#require}. */
    public void require(FeatureLevels levels) {
        addSlowTask(() -> writer.require(levels));
    }

    /**
     * Records in the storage why the other members permanently refuse this data directory. The record keeps the node
     * from trying to use the directory again at later starts. {@link JournalEvents#onRefusalKept} is called afterwards.
     * If the storage cannot record the reason, the members simply refuse the directory again.
     */
    public void refuse(StorageRefused refused) {
        addSlowTask(() -> writer.refuse(refused));
        flush();
    }

    /**
     * Fills a gap in the log that the change feed retains. Only one such call may be in progress.
     *
     * @param fetched the values from {@code first} to {@code last} that the journal does not hold yet
     * @param then is sent to the event loop when all those slots are durable
     */
    public void backfill(long first, long last, List<Record.Chosen> fetched, LoopEvent<JournalEvents> then) {
        addSlowTask(() -> writer.backfill(first, last, fetched, then));
        addSyncRequest();
        flush();
    }

    /** Records that all slots up to {@code upTo} are chosen. The records of those slots must already be queued. */
    public void markChosen(long upTo) {
        addSlowTask(writer.marking(upTo));
        addSyncRequest();
        flush();
    }
}
