package dev.multipaxos.storage.verify;

import dev.multipaxos.spi.DurableStorage.DamageListener;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.format.ChainedCrc;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.format.SlotIndex;
import dev.multipaxos.storage.io.BackgroundThread;
import dev.multipaxos.storage.snapshot.FileSnapshots;
import dev.multipaxos.util.OneLineLog;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Periodically rereads the snapshots and the sealed segments (the segments that are no longer written to), at a limited
 * rate. These files are rarely read. Without the scrubber, bit rot in them would go unnoticed until the data is needed,
 * and by then the other replicas might be lost. Corruption that is found early is repaired from the other replicas.
 *
 * <p>The scrubber never reads the active segment and does not modify any file. A file that is deleted concurrently does
 * not count as corrupt.
 *
 * <p><b>Threads.</b> {@link #step} is called by one thread at a time. After {@link #start}, this is the thread {@code
 * paxos-storage-scrub}. A simulation calls {@code step} directly instead. Any thread may call {@link #close}. That
 * method waits for the current step to finish, but cuts short a pause between steps.
 */
public final class Scrubber implements Closeable {
    private static final OneLineLog LOG = OneLineLog.of(Scrubber.class);

    /** The amount read between two pauses, 256 KiB. A larger record is read in one step. */
    static final int STEP_BYTES = 256 * 1024;

    /**
     * The frequency and rate of scrubbing.
     *
     * @param bytesPerSecond the maximum read rate; 0 disables scrubbing
     * @param interval the time from startup, or from the end of a round, to the next round
     */
    public record Schedule(long bytesPerSecond, Duration interval) {
        public static final Schedule NEVER = new Schedule(0, Duration.ofDays(1));
        public static final Schedule DAILY = new Schedule(4 * 1024 * 1024, Duration.ofDays(1));
    }

    /** Waits between steps. */
    @FunctionalInterface
    interface Pace {
        /** {@return false if scrubbing should stop} In that case, the method may return before the time has passed. */
        boolean pause(long nanos);
    }

    private final Disk disk;
    private final SlotIndex index;
    private final FileSnapshots snapshots;
    private final ChainedCrc chainedCrc;
    private final @Nullable DamageListener listener;
    private final Deque<ScrubTask> round = new ArrayDeque<>(); // The remaining tasks of the current round.
    private @Nullable BackgroundThread thread;
    private boolean closing; // guarded by this

    public Scrubber(
            Disk disk,
            SlotIndex index,
            FileSnapshots snapshots,
            IdentityFile identityFile,
            @Nullable DamageListener listener) {
        this.disk = disk;
        this.index = index;
        this.snapshots = snapshots;
        this.chainedCrc = new ChainedCrc(identityFile.cluster(), identityFile.storageId());
        this.listener = listener;
    }

    /**
     * Starts the background thread, unless the schedule disables scrubbing.
     *
     * @param skippedSegments how many of the oldest segments recovery has skipped. They are verified immediately
     */
    public void start(Schedule schedule, int skippedSegments) {
        if (schedule.bytesPerSecond() == 0) {
            return;
        }
        plan(index.segments().subList(0, skippedSegments + 1));
        BackgroundThread started = new BackgroundThread("paxos-storage-scrub");
        thread = started;
        started.execute(() -> run(schedule, this::pause));
    }

    /** Scrubs until stopped. The first full round follows a pause, because recovery has just read the data. */
    void run(Schedule schedule, Pace pace) {
        long interval = schedule.interval().toNanos();
        boolean goOn = pace.pause(round.isEmpty() ? interval : 0);
        while (goOn) {
            long bytes = step();
            long nanos = TimeUnit.SECONDS.toNanos(bytes) / schedule.bytesPerSecond();
            goOn = pace.pause(bytes == 0 ? interval : nanos);
        }
    }

    private synchronized boolean pause(long nanos) {
        long end = System.nanoTime() + nanos;
        try {
            for (long left = nanos; left > 0 && !closing; left = end - System.nanoTime()) {
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
        } catch (InterruptedException e) {
            return false; // An interrupt is a request to stop.
        }
        return !closing;
    }

    /**
     * Verifies the next piece.
     *
     * @return the number of bytes checked; 0 if the round is over, in which case the next step starts a new round
     */
    public long step() {
        if (round.isEmpty()) {
            plan();
        }
        while (!round.isEmpty()) {
            long bytes = step(round.getFirst());
            if (bytes > 0) {
                return bytes;
            }
            close(round.removeFirst());
        }
        return 0;
    }

    private void plan() {
        plan(index.segments());
        snapshots.whole().forEach(id -> round.add(new SnapshotScrub(snapshots, id, this::snapshotDamaged)));
    }

    /** Adds all segments but the last to the round. */
    private void plan(List<Segment> segments) {
        for (int i = 0; i + 1 < segments.size(); i++) {
            SegmentHeader next = segments.get(i + 1).header;
            round.add(new SegmentScrub(disk, segments.get(i), next, chainedCrc, this::segmentDamaged));
        }
    }

    private long step(ScrubTask task) {
        try {
            return task.step();
        } catch (NoSuchFileException e) {
            return 0; // The file was trimmed or replaced.
        } catch (IOException e) {
            LOG.info("{}: the scrubber skipped a file", disk.describe(""), e);
            return 0;
        }
    }

    private void segmentDamaged(Segment segment, String path, long offset, String what) {
        List<Segment> segments = index.segments();
        int at = segments.indexOf(segment);
        if (at < 0) {
            return; // The segment has been trimmed and is no longer needed.
        }
        long upTo = segments.get(at + 1).header.logicalStart();
        LOG.warn(
                "{}: offset {}: {}: the disk has lost or changed the data. The node replaces the"
                        + " damaged data by taking a snapshot and trimming the journal up to position {}.",
                path,
                offset,
                what,
                upTo);
        if (listener != null) {
            listener.journalDamaged(path + ": offset " + offset, upTo);
        }
    }

    private void snapshotDamaged(SnapshotStore.Id id) {
        if (listener != null) {
            listener.snapshotDamaged(id);
        }
    }

    @Override
    public void close() {
        synchronized (this) {
            closing = true;
            notifyAll();
        }
        if (thread != null) {
            thread.close();
        }
        round.forEach(this::close);
        round.clear();
    }

    private void close(ScrubTask task) {
        try {
            task.close();
        } catch (IOException e) {
            LOG.debug("{}: a file could not be closed", disk.describe(""), e);
        }
    }
}
