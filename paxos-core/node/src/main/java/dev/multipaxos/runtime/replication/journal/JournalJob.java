package dev.multipaxos.runtime.replication.journal;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Record;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.loop.BatchQueue;
import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Drives the journal writes. Tasks from the event loop are queued here and passed to the {@link JournalWriter} in one
 * batch. The tasks normally run on a dedicated journal thread, so that the loop continues during an fsync. If the loop
 * has no other work and the disk has been fast, the tasks run on the loop instead. This avoids two thread handoffs
 * ({@code docs/decisions/0028}).
 *
 * <p>The thread that writes the journal must hold {@code writeLock}. When the loop writes, {@link #sync(long)} returns
 * only after the records are durable and the {@link Driver} has been notified. A failure ends the journal thread and so
 * stops the node; no further record becomes durable.
 */
public final class JournalJob extends JournalQueue implements Job, JournalWrites {

    /** Determines when the event loop writes the journal itself. */
    public enum OnLoop {
        /** Never, because the storage must be called by only one thread. */
        NEVER,
        /** While the loop has no other work and the disk is fast. */
        WHEN_IDLE,
        /** Always, regardless of other work and of the disk's latency. */
        ALWAYS
    }

    /** The callbacks to the event loop. */
    public interface Context {

        /** {@return whether no work is in flight apart from the work of the current turn of the event loop} */
        boolean hasNoOtherWork();

        /** Passes this turn's work to the other threads, so that they continue while the loop waits for the disk. */
        void flush();

        /**
         * Reports that records have become durable after the loop itself has written them.
         *
         * @param ticket how many records are durable
         */
        void durable(long ticket);

        /**
         * Expires overdue calls while the loop is blocked on the disk. Called by the journal thread, or by the loop
         * while the loop waits for the journal thread.
         */
        void expireCalls();
    }

    /**
     * The interval at which the journal thread checks for writes. If there were no writes, the thread notifies the
     * storage that the journal is idle.
     */
    private static final long POLL_MILLIS = 50;

    /** The interval between two checks of the free space while the journal is idle. */
    private static final long SPACE_CHECK_MILLIS = 1_000;

    /** While the writes never pause, the storage still gets its maintenance at this interval. */
    public static final long MAINTENANCE_NANOS = 2_000_000_000;

    /**
     * The largest backlog that the loop writes itself. A larger backlog takes too long to copy and sync. The limit does
     * not apply with {@link OnLoop#ALWAYS}.
     */
    private static final long ON_LOOP_BYTES_MAX = 64 << 10;

    private final Runnable wake;
    private final OnLoop onLoop;
    private final Context context;
    private final SyncLatency pace;
    private final Meters meters;
    private final Task syncRequest;
    private final AtomicLong backlogBytes = new AtomicLong();
    private final BatchQueue<Task> tasks = new BatchQueue<>();

    private boolean hasSlowTask; // a queued task may take longer than appending records; owned by the loop

    private final ReentrantLock writeLock = new ReentrantLock();
    // The following fields are guarded by the write lock.
    private final List<Task> taken = new ArrayList<>();
    private volatile boolean idle = true; // there was no write since the storage was last notified that it is idle
    private boolean quiet = true; // the loop has not written since the journal thread's last check
    private long maintainedNanos; // when the storage was last notified
    private boolean broken; // the journal thread has failed and left its write incomplete

    private volatile long writingSinceNanos; // 0 if no write is in progress

    private volatile @Nullable StorageException failure; // a failure that occurred while the loop was writing

    private final Object held = new Object();
    private boolean isLoopHeld; // the loop is blocked on the disk; guarded by held

    /**
     * Creates the job.
     *
     * @param wake wakes the loop when the journal thread has made more records durable
     * @param onLoop determines when the loop writes the journal itself
     * @param context the callbacks to the loop
     * @param pace tracks the disk's fsync latency
     * @param meters the metrics that record the duration of each fsync
     */
    public JournalJob(
            JournalWriter writer, Runnable wake, OnLoop onLoop, Context context, SyncLatency pace, Meters meters) {
        super(writer);
        this.wake = wake;
        this.onLoop = onLoop;
        this.context = context;
        this.pace = pace;
        this.meters = meters;
        this.maintainedNanos = pace.now();
        this.syncRequest = writer::requestSync;
    }

    // ---- called by the event loop

    @Override
    public void append(Record record, Ballot promised) {
        int bytes = bytes(record);
        backlogBytes.addAndGet(bytes);
        Task append = writer.appending(record, promised);
        tasks.add(() -> {
            append.run();
            pace.write(bytes);
            backlogBytes.addAndGet(-bytes);
        });
    }

    @Override
    public void sync(long ticket) {
        tasks.add(syncRequest);
        if (mayWriteOnLoop() && (onLoop == OnLoop.ALWAYS || context.hasNoOtherWork())) {
            context.flush();
            if (writeOnLoop()) {
                context.durable(writer.durable());
                return;
            }
        }
        push();
    }

    @Override
    void addSyncRequest() {
        tasks.add(syncRequest);
    }

    @Override
    void addSlowTask(Task task) {
        tasks.add(task);
        hasSlowTask = true;
    }

    /** Later records may overtake the task, if the loop writes them. */
    @Override
    void submitOffLoop(Task task) {
        if (onLoop == OnLoop.ALWAYS) {
            flush();
        }
        tasks.add(task);
        push();
    }

    /**
     * Submits the queued tasks. They are either written before this method returns, or passed to the journal thread.
     */
    @Override
    public void flush() {
        if (!tasks.hasNoUnpublished() && !(mayWriteOnLoop() && writeOnLoop())) {
            push();
        }
    }

    private void push() {
        tasks.push();
        hasSlowTask = false;
    }

    /** {@return the bytes that wait to be written} Any thread may call this. */
    @Override
    public long backlogBytes() {
        return backlogBytes.get();
    }

    @Override
    public long writingNanos() {
        long since = writingSinceNanos;
        return since == 0 ? 0 : Math.max(0, pace.now() - since);
    }

    /** Stops the thread after it has run the submitted tasks. Any thread may call this. */
    @Override
    public void finish() {
        tasks.finish();
    }

    // ---- writing on the event loop

    private boolean mayWriteOnLoop() {
        return switch (onLoop) {
            case NEVER -> false;
            case WHEN_IDLE -> !hasSlowTask && backlogBytes.get() <= ON_LOOP_BYTES_MAX && tasks.isEmpty();
            case ALWAYS -> true;
        };
    }

    /** Writes the queued tasks on the loop. Returns false if the journal thread is writing or the disk is slow. */
    private boolean writeOnLoop() {
        if (!writeLock.tryLock()) {
            if (onLoop != OnLoop.ALWAYS) {
                return false;
            }
            setLoopHeld(true);
            acquireWriteLock();
        }
        try {
            if (onLoop == OnLoop.WHEN_IDLE && !pace.isQuick()) {
                return false;
            }
            Thread.interrupted(); // a callback may have left the interrupt flag set, which would close the file
            if (idle) {
                idle = false;
                tasks.wakeUp(); // The journal thread must notice if this write blocks.
            }
            tasks.takeUnpublished(taken);
            hasSlowTask = false;
            if (failure != null || broken) {
                taken.clear();
                return true;
            }
            setLoopHeld(true);
            writeTaken();
            quiet = false;
            syncJournal();
        } catch (StorageException e) {
            failure = e;
            tasks.finish(); // wakes the journal thread, which throws the failure
        } finally {
            setLoopHeld(false);
            writeLock.unlock();
        }
        return true;
    }

    private void setLoopHeld(boolean isHeld) {
        synchronized (held) {
            isLoopHeld = isHeld;
        }
    }

    // ---- called by the journal thread

    @Override
    public boolean step() throws StorageException {
        boolean more = tasks.await(idle ? SPACE_CHECK_MILLIS : POLL_MILLIS);
        acquireWriteLock();
        try {
            if (hasWork()) {
                write();
                sync();
            } else if (more) {
                checkIdle();
            } else {
                wakeLoopIf(writer.syncAll());
            }
            if (more && failure == null && pace.now() - maintainedNanos >= MAINTENANCE_NANOS) {
                idle();
            }
        } catch (StorageException | RuntimeException | Error e) {
            broken = true; // the loop may run a little longer, and must not write
            throw e;
        } finally {
            writeLock.unlock();
        }
        return more;
    }

    /**
     * Acquires the write lock. Also expires overdue calls while it waits, because no other thread can expire them while
     * the loop is blocked on the disk.
     */
    private void acquireWriteLock() {
        boolean has = false;
        while (!has) {
            try {
                has = writeLock.tryLock(POLL_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                // Interrupts are not used to stop this thread.
            }
            synchronized (held) {
                if (isLoopHeld) {
                    context.expireCalls();
                }
            }
        }
    }

    private void checkIdle() throws StorageException {
        if (!quiet) {
            quiet = true;
        } else {
            idle();
        }
    }

    /** {@return whether there are tasks to write, or a failure to throw} */
    public boolean hasWork() {
        return failure != null || !tasks.isEmpty();
    }

    /** Runs all submitted tasks. {@link #sync()} must be called next. */
    @Override
    public void write() throws StorageException {
        StorageException met = failure;
        if (met != null) {
            throw met;
        }
        tasks.poll(taken);
        writeTaken();
    }

    /** Makes the appended records durable if a sync was requested, and wakes the loop. */
    public void sync() throws StorageException {
        wakeLoopIf(syncJournal());
    }

    @Override
    public void sync(Supplier<DiskSpace> space) throws StorageException {
        sync();
        if (writer.space().level() != space.get().level()) {
            idle(); // This refreshes the writer's view of the free space.
        }
    }

    /**
     * Syncs all records and notifies the storage that the journal is idle. Called repeatedly while there are no writes.
     */
    public void idle() throws StorageException {
        writingSinceNanos = pace.now() | 1;
        wakeLoopIf(writer.syncAll());
        writer.idle();
        maintainedNanos = pace.now();
        writingSinceNanos = 0;
        idle = true;
    }

    private void wakeLoopIf(boolean moreIsDurable) {
        if (moreIsDurable) {
            wake.run();
        }
    }

    // ---- called with the write lock held

    private void writeTaken() throws StorageException {
        writingSinceNanos = pace.now() | 1;
        for (Task task : taken) {
            task.run();
        }
        taken.clear();
        idle = false;
    }

    private boolean syncJournal() throws StorageException {
        Meters.TimerSample sample = meters.sync();
        pace.begin();
        boolean synced = writer.sync();
        if (synced) {
            pace.end();
            meters.synced(sample);
        }
        writingSinceNanos = 0;
        return synced;
    }
}
