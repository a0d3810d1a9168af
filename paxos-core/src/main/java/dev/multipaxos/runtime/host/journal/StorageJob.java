package dev.multipaxos.runtime.host.journal;

import dev.multipaxos.Retention;
import dev.multipaxos.runtime.journal.JournalJob;
import dev.multipaxos.runtime.loop.Handover;
import dev.multipaxos.runtime.loop.Job;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.spi.StorageException;
import java.util.ArrayList;
import java.util.List;

/**
 * The work of a host's storage thread: appends what all groups have said, forces it once, and tells each. A failure
 * ends the thread, and so stops the host.
 */
public final class StorageJob implements Job {

    /** A group that leaves, and who wants to know when that is durable. */
    private record Leaving(GroupStorage part, Runnable then) {}

    private static final long IDLE_MILLIS = 50;
    private static final long LOOK_MILLIS = 1_000;

    private final SharedJournal journal;
    private final JournalSweep sweep;
    private final Handover<JournalJob> writers;
    private final TimeSource time;
    private final List<JournalJob> taken = new ArrayList<>();
    private final List<Leaving> leaving = new ArrayList<>();
    private boolean isIdle;
    private volatile long writingSinceNanos; // 0: nothing is written

    /**
     * Begins behind the replay.
     *
     * @param writers the groups that have something to write; is rung when the journal wakes this thread
     * @param swept is run when a sweep begins: the catalog has to let go of its past, too
     */
    public StorageJob(
            SharedJournal journal, Handover<JournalJob> writers, Retention retention, Runnable swept, TimeSource time) {
        this.journal = journal;
        this.writers = writers;
        this.time = time;
        long foundBytes = journal.parts().values().stream()
                .mapToLong(GroupStorage::logBytes)
                .sum();
        this.sweep = new JournalSweep(journal, retention, swept, foundBytes, time.nanoTime());
    }

    /** Deletes all of a group whose node has stopped, and says so when no start can find it any more. Any thread. */
    public void delete(int number, Runnable then) {
        journal.later(() -> leaving.add(new Leaving(journal.part(number), then)));
    }

    /** {@return for how long the write lasts that is under way, in nanoseconds; 0 if there is none. Any thread} */
    public long writingNanos() {
        long since = writingSinceNanos;
        return since == 0 ? 0 : Math.max(0, time.nanoTime() - since);
    }

    @Override
    public boolean step() throws StorageException {
        if (sweep.hasWork()) {
            writers.ring();
        }
        boolean more = writers.await(isIdle ? LOOK_MILLIS : IDLE_MILLIS);
        if (more && hasWork()) {
            write();
            sync();
        } else if (more) {
            idle();
        } else {
            journal.sync();
        }
        return more;
    }

    public boolean hasWork() {
        return !writers.isEmpty() || journal.hasChores() || sweep.hasWork();
    }

    /** Appends everything that waits; {@link #sync} must follow. */
    public void write() throws StorageException {
        writingSinceNanos = time.nanoTime() | 1;
        isIdle = false;
        journal.doChores(); // first: a group has handed over its trim before it says that its snapshot is done
        writers.poll(taken);
        for (JournalJob group : taken) {
            group.write();
        }
    }

    /** Makes what was appended durable, if anybody waits for it, and says so. */
    public void sync() throws StorageException {
        for (JournalJob group : taken) {
            group.sync();
            if (group.writer().space().level() != journal.space().level()) {
                group.idle(); // where it looks at the room
            }
        }
        taken.clear();
        journal.tellDurable();
        deleteLeaving();
        sweep.step(time.nanoTime());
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
                        sweep.keepBytes());
        for (Leaving one : leaving) {
            journal.parts().remove(one.part().number());
            one.part().snapshots().delete();
            one.then().run();
        }
        leaving.clear();
    }

    /** Makes all durable, and tells the storage that nothing comes; again and again as long as nothing does. */
    public void idle() throws StorageException {
        writingSinceNanos = time.nanoTime() | 1;
        journal.sync();
        journal.storage().idle();
        sweep.step(time.nanoTime());
        writingSinceNanos = 0;
        isIdle = true;
    }
}
