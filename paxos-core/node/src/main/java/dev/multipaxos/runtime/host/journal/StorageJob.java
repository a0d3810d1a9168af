package dev.multipaxos.runtime.host.journal;

import dev.multipaxos.runtime.base.loop.BatchQueue;
import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.replication.journal.JournalJob;
import dev.multipaxos.runtime.replication.journal.JournalWrites;
import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.spi.StorageException;
import java.util.ArrayList;
import java.util.List;

/**
 * The job of a host's storage thread. It appends the records of all groups, syncs them with one fsync, and notifies
 * each group. A failure ends the thread, which stops the host.
 */
public final class StorageJob implements Job {

    /** A group that is leaving the host, and the action to run when its deletion is durable. */
    private record Leaving(GroupStorage part, Runnable then) {}

    private static final long IDLE_MILLIS = 50;
    private static final long POLL_MILLIS = 1_000;

    private final SharedJournal journal;
    private final JournalCompaction compaction;
    private final BatchQueue<JournalWrites> writers;
    private final TimeSource time;
    private final List<JournalWrites> taken = new ArrayList<>();
    private final List<Leaving> leaving = new ArrayList<>();
    private boolean isIdle;
    private long maintainedNanos; // When the storage was last notified by idle().
    private volatile long writingSinceNanos; // 0 while no write is in progress.

    /**
     * Creates the job after the journal has been replayed.
     *
     * @param writers the queue of groups that have records to write; the journal also uses it to wake this thread
     * @param onCompaction runs when a compaction of the journal begins, so that the catalog can truncate its log too
     */
    public StorageJob(
            SharedJournal journal, BatchQueue<JournalWrites> writers, Runnable onCompaction, TimeSource time) {
        this.journal = journal;
        this.writers = writers;
        this.time = time;
        this.maintainedNanos = time.nanoTime();
        this.compaction = new JournalCompaction(journal, onCompaction, time.nanoTime());
    }

    /**
     * Deletes all data of a group whose node has stopped, and runs {@code then} once a restart can no longer find the
     * group. Any thread may call this.
     */
    public void delete(int number, Runnable then) {
        journal.later(() -> leaving.add(new Leaving(journal.part(number), then)));
    }

    /** {@return the duration of the write in progress, in nanoseconds; 0 if there is none} Any thread may call this. */
    public long writingNanos() {
        long since = writingSinceNanos;
        return since == 0 ? 0 : Math.max(0, time.nanoTime() - since);
    }

    @Override
    public boolean step() throws StorageException {
        if (compaction.hasWork()) {
            writers.wakeUp();
        }
        boolean more = writers.await(isIdle ? POLL_MILLIS : IDLE_MILLIS);
        if (more && hasWork()) {
            write();
            sync();
            if (time.nanoTime() - maintainedNanos >= JournalJob.MAINTENANCE_NANOS) {
                idle();
            }
        } else if (more) {
            idle();
        } else {
            journal.sync();
        }
        return more;
    }

    public boolean hasWork() {
        return !writers.isEmpty() || journal.hasStorageTasks() || compaction.hasWork();
    }

    /** Appends all queued records. The caller must call {@link #sync} next. */
    public void write() throws StorageException {
        writingSinceNanos = time.nanoTime() | 1;
        isIdle = false;
        // A group requests a trim of its log and then reports, in a storage task, that its snapshot is done. Running
        // the storage tasks first ensures that the writes below include the trim for every reported snapshot.
        journal.runStorageTasks();
        writers.poll(taken);
        for (JournalWrites group : taken) {
            group.write();
        }
    }

    /** Makes the appended records durable if any group has requested a sync, and notifies the groups. */
    public void sync() throws StorageException {
        for (JournalWrites group : taken) {
            group.sync(journal::space);
        }
        taken.clear();
        journal.notifyDurable();
        deleteLeaving();
        compaction.step(time.nanoTime());
        writingSinceNanos = 0;
    }

    private void deleteLeaving() throws StorageException {
        if (leaving.isEmpty()) {
            return;
        }
        leaving.forEach(one -> one.part().leave());
        journal.sync();
        long end = journal.position();
        journal.storage()
                .trimGroups(
                        leaving.stream()
                                .map(one -> new GroupTrim(one.part().number(), GroupTrim.GONE, end, 0))
                                .toList(),
                        compaction.keepBytes());
        for (Leaving one : leaving) {
            journal.parts().remove(one.part().number());
            one.part().snapshots().delete();
            one.then().run();
        }
        leaving.clear();
    }

    /**
     * Makes all records durable, and notifies the storage that there are no writes. Called repeatedly while there is no
     * work.
     */
    public void idle() throws StorageException {
        writingSinceNanos = time.nanoTime() | 1;
        journal.sync();
        journal.storage().idle();
        maintainedNanos = time.nanoTime();
        compaction.step(time.nanoTime());
        writingSinceNanos = 0;
        isIdle = true;
    }
}
