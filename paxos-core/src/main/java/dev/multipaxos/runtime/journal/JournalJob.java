package dev.multipaxos.runtime.journal;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.Handover;
import dev.multipaxos.runtime.loop.Job;
import dev.multipaxos.runtime.loop.Meters;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.Levels;
import dev.multipaxos.wire.RecordCodec;
import dev.multipaxos.wire.RuntimeRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Has the journal written. What the event loop says gathers here, and goes to the {@link JournalWriter} all at once: on
 * a thread of its own, so that the loop goes on while a force lasts; or on the loop, which saves two hand-overs, where
 * nothing else waits for the loop and the disk has been quick ({@code docs/decisions/0028}).
 *
 * <p>Whoever writes holds the pen. What the loop writes is durable when {@link #sync(long)} returns, and the driver
 * knows it. A failure ends the thread, and so stops the node; nothing is durable from then on.
 */
public final class JournalJob implements Job, Driver.Journal {

    /** When the loop writes itself. */
    public enum OnLoop {
        /** Not at all: the storage is to be called by one thread only. */
        NEVER,
        /** While it has nothing else to do, and the disk is quick. */
        WHEN_CALM,
        /** Whatever else there is to do, and however long it takes. */
        ALWAYS
    }

    /** What it needs of the event loop. */
    public interface Host {

        /** {@return whether nothing is under way but what this turn has said} */
        boolean isCalm();

        /** Hands over what this turn has for others, who go on while the loop waits for the disk. */
        void handOver();

        /**
         * Hears of what the loop itself has written.
         *
         * @param ticket how many records are durable
         */
        void durable(long ticket);

        /**
         * Ends calls whose deadline has passed, while the loop is held up at the disk: on the thread of the journal, or
         * on the loop if that waits for the thread.
         */
        void expireCalls();
    }

    /** Something that the writer is to do. */
    private interface Task {
        void run() throws StorageException;
    }

    /** So often the thread looks whether something was written. When nothing was, the storage is told so. */
    private static final long LOOK_MILLIS = 50;

    /** While nothing is written, the storage looks whether there is room again once in so many looks. */
    private static final int LOOKS = 20;

    /** More is not written on the loop, unless it always writes: copying and forcing it takes time. */
    private static final long CALM_BYTES_MAX = 64 << 10;

    private static final int RECORD_OVERHEAD_BYTES = 64;

    private final JournalWriter writer;
    private final Runnable wake;
    private final OnLoop onLoop;
    private final Host host;
    private final DiskPace pace;
    private final Meters meters;
    private final Task want;
    private final AtomicLong backlogBytes = new AtomicLong();
    private final Handover<Task> tasks = new Handover<>();

    private boolean lengthy; // the loop's: something was said that may take longer than records do

    private final ReentrantLock pen = new ReentrantLock();
    // whoever has the pen has these, too
    private final List<Task> taken = new ArrayList<>();
    private boolean idle = true; // nothing was written since the storage was last told that nothing comes
    private boolean quiet = true; // the loop has written nothing since the thread last looked
    private int looks; // so often the thread has looked since the storage was last told that nothing comes
    private boolean broken; // the thread has failed: what it was at is half done

    private volatile long writingSinceNanos; // 0: nothing is written

    private volatile @Nullable StorageException failure; // that the loop met

    private final Object held = new Object();
    private boolean isLoopHeld; // at the disk; guarded by held

    /**
     * Begins.
     *
     * @param writer writes
     * @param wake wakes the loop when the thread has made more durable
     * @param onLoop when the loop writes itself
     * @param host the loop
     * @param pace how quick the disk is
     * @param meters want to know how long a force takes
     */
    public JournalJob(JournalWriter writer, Runnable wake, OnLoop onLoop, Host host, DiskPace pace, Meters meters) {
        this.writer = writer;
        this.wake = wake;
        this.onLoop = onLoop;
        this.host = host;
        this.pace = pace;
        this.meters = meters;
        this.want = writer::want;
    }

    /** {@return who writes, and publishes how far that is; any thread} */
    public JournalWriter writer() {
        return writer;
    }

    // ---- the loop says

    @Override
    public void append(Record record, Ballot promised) {
        int bytes = RecordCodec.body(record).length() + RECORD_OVERHEAD_BYTES;
        backlogBytes.addAndGet(bytes);
        tasks.say(() -> {
            writer.append(record, promised);
            pace.write(bytes);
            backlogBytes.addAndGet(-bytes);
        });
    }

    @Override
    public void sync(long ticket) {
        tasks.say(want);
        if (mayWriteOnLoop() && (onLoop == OnLoop.ALWAYS || host.isCalm())) {
            host.handOver();
            if (writeOnLoop()) {
                host.durable(writer.durable());
                return;
            }
        }
        push();
    }

    /**
     * Writes a record of the runtime behind all earlier ones; answered by {@link JournalEvents#onNoted} when it is durable, which
     * may take a while.
     */
    public void note(RuntimeRecord record, Ballot promised) {
        sayLengthy(() -> writer.note(record, promised));
    }

    /** As {@link #note}, and somebody waits for it. */
    public void noteNow(RuntimeRecord record, Ballot promised) {
        note(record, promised);
        tasks.say(want);
        handOver();
    }

    /**
     * Lets the journal go up to a slot, as {@link DurableStorage#trim} does, behind all records that were said before.
     *
     * @param upTo the slot
     * @param keepBytes how much of the journal stays for members that lag
     * @param below what lies below this journal position, which was durable, need not stay for them: it is damaged
     */
    public void trim(long upTo, long keepBytes, long below) {
        sayLengthy(() -> writer.trim(upTo, keepBytes, below));
    }

    /** Continues the journal under the current key, as {@link DurableStorage#rollJournal} does. */
    public void roll() {
        sayLengthy(writer::roll);
    }

    /** Has the storage keep what whoever opens it must be able to read, as {@link DurableStorage#require} does. */
    public void require(Levels levels) {
        sayLengthy(() -> writer.require(levels));
    }

    /**
     * Has the storage keep why the other members never let it in again, so that no later start tries it; answered by {@link
     * JournalEvents#onRefusalKept}. A storage that cannot keep it is only refused again.
     */
    public void refuse(StorageRefused refused) {
        sayLengthy(() -> writer.refuse(refused));
        handOver();
    }

    private void sayLengthy(Task task) {
        tasks.say(task);
        lengthy = true;
    }

    /** Lets go of what was said: it will be written, or is when this returns. */
    public void handOver() {
        if (!tasks.isSilent() && !(mayWriteOnLoop() && writeOnLoop())) {
            push();
        }
    }

    private void push() {
        tasks.push();
        lengthy = false;
    }

    /** {@return the bytes that wait to be written; any thread} */
    public long backlogBytes() {
        return backlogBytes.get();
    }

    /** {@return for how long the write lasts that is under way, in nanoseconds; 0 if there is none. Any thread} */
    public long writingNanos() {
        long since = writingSinceNanos;
        return since == 0 ? 0 : Math.max(0, pace.now() - since);
    }

    /** Ends the thread after what was handed over. Any thread. */
    public void finish() {
        tasks.finish();
    }

    // ---- the loop writes

    private boolean mayWriteOnLoop() {
        return switch (onLoop) {
            case NEVER -> false;
            case WHEN_CALM -> !lengthy && backlogBytes.get() <= CALM_BYTES_MAX && tasks.isEmpty();
            case ALWAYS -> true;
        };
    }

    /** {@return whether it did; not if the thread is writing, or the disk is slow} */
    private boolean writeOnLoop() {
        if (!pen.tryLock()) {
            if (onLoop != OnLoop.ALWAYS) {
                return false;
            }
            setLoopHeld(true);
            takePen();
        }
        try {
            if (onLoop == OnLoop.WHEN_CALM && !pace.isQuick()) {
                return false;
            }
            Thread.interrupted(); // a callback may have left it set, and it would close the file
            tasks.takeBack(taken);
            lengthy = false;
            if (failure != null || broken) {
                taken.clear();
                return true;
            }
            setLoopHeld(true);
            writeTaken();
            quiet = false;
            force();
        } catch (StorageException e) {
            failure = e;
            tasks.finish(); // the thread hears of it
        } finally {
            setLoopHeld(false);
            pen.unlock();
        }
        return true;
    }

    private void setLoopHeld(boolean isHeld) {
        synchronized (held) {
            isLoopHeld = isHeld;
        }
    }

    // ---- its thread

    @Override
    public boolean step() throws StorageException {
        boolean more = tasks.await(LOOK_MILLIS);
        takePen();
        try {
            if (hasWork()) {
                write();
                sync();
            } else if (more) {
                look();
            } else {
                tell(writer.syncAll());
            }
        } catch (StorageException | RuntimeException | Error e) {
            broken = true; // the loop may go on for a moment
            throw e;
        } finally {
            pen.unlock();
        }
        return more;
    }

    /** While the loop is held up, whoever waits for the pen is the only one who can see that deadlines pass. */
    private void takePen() {
        boolean has = false;
        while (!has) {
            try {
                has = pen.tryLock(LOOK_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                // Nobody ends this thread that way.
            }
            synchronized (held) {
                if (isLoopHeld) {
                    host.expireCalls();
                }
            }
        }
    }

    private void look() throws StorageException {
        if (!quiet) {
            quiet = true;
        } else if (!idle || ++looks >= LOOKS) {
            idle();
        }
    }

    /** {@return whether something waits to be written, or a failure to be thrown} */
    public boolean hasWork() {
        return failure != null || !tasks.isEmpty();
    }

    /** Appends everything that waits; {@link #sync()} must follow. */
    public void write() throws StorageException {
        StorageException met = failure;
        if (met != null) {
            throw met;
        }
        tasks.poll(taken);
        writeTaken();
    }

    /** Makes what was appended durable, if anybody waits for it, and says so. */
    public void sync() throws StorageException {
        tell(force());
    }

    /** Makes all durable, and tells the storage that nothing comes; again and again as long as nothing does. */
    public void idle() throws StorageException {
        writingSinceNanos = pace.now() | 1;
        tell(writer.syncAll());
        writer.idle();
        writingSinceNanos = 0;
        idle = true;
        looks = 0;
    }

    private void tell(boolean moreIsDurable) {
        if (moreIsDurable) {
            wake.run();
        }
    }

    // ---- whoever has the pen

    private void writeTaken() throws StorageException {
        writingSinceNanos = pace.now() | 1;
        for (Task task : taken) {
            task.run();
        }
        taken.clear();
        idle = false;
    }

    private boolean force() throws StorageException {
        Meters.Begun begun = meters.force();
        pace.begin();
        boolean forced = writer.sync();
        if (forced) {
            pace.end();
            meters.forced(begun);
        }
        writingSinceNanos = 0;
        return forced;
    }
}
