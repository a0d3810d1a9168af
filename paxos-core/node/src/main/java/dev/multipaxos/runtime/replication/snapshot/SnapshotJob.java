package dev.multipaxos.runtime.replication.snapshot;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.state.checkpoint.CapturedCheckpoint;
import dev.multipaxos.runtime.state.checkpoint.CapturedSave;
import dev.multipaxos.runtime.state.checkpoint.CheckpointStore;
import dev.multipaxos.runtime.state.checkpoint.SaveStore;
import dev.multipaxos.runtime.state.execution.CapturedState;
import dev.multipaxos.runtime.state.execution.SnapshotOutput;
import dev.multipaxos.runtime.state.execution.SnapshotRestorer;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.ApplicationFailure;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.BootstrapConfig;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes captured states as snapshots, one at a time, and reports the result to the loop. If the state machine or the
 * disk fails during a write, only the snapshot that is being written fails. The previous snapshot is kept.
 */
public final class SnapshotJob implements Job {
    private static final OneLineLog LOG = NodeLog.of(SnapshotJob.class);

    /** Reports that a snapshot is durable. The snapshot replaces the log unless the snapshot is unverified. */
    public record Taken(SnapshotStore.Id id, long writtenMillis, boolean unverified)
            implements LoopEvent<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.snapshots().onTaken(this);
            loop.onSnapshotTaken(id);
        }
    }

    /** Reports that the unverified snapshot was promoted to a verified snapshot, and now replaces the log. */
    record Settled(SnapshotStore.Id id) implements LoopEvent<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.snapshots().onSettled(id);
        }
    }

    /** Reports that the snapshot to promote no longer exists. The store deletes it to make room for another one. */
    record Gone(SnapshotStore.Id id) implements LoopEvent<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.snapshots().onGone(id);
        }
    }

    /** Reports that an attempt has failed without changing any state. */
    public record Failed(long slot, Throwable why) implements LoopEvent<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.snapshots().onFailed(slot, why);
        }
    }

    /** The interval at which the thread checks whether the journal has reached the slot of a captured state. */
    private static final long POLL_MILLIS = 10;

    private final int node;
    private final BootstrapConfig bootstrapConfig;
    private final SnapshotStore store;
    private final Mailbox<? extends SnapshotEvents> mailbox;
    private final TimeSource time;
    private final Meters meters;
    private final Object lock = new Object();
    private @Nullable CapturedState captured; // guarded by lock
    private SnapshotStore.@Nullable Id settled; // The snapshot to promote; guarded by lock.
    private volatile boolean unverified;
    private volatile LongSupplier durablyChosenUpTo = () -> Long.MAX_VALUE;
    private volatile boolean finished;
    private volatile long writeNanos;
    private final AtomicLong writes = new AtomicLong();

    public SnapshotJob(
            int node,
            BootstrapConfig bootstrapConfig,
            SnapshotStore store,
            Mailbox<? extends SnapshotEvents> mailbox,
            TimeSource time,
            Meters meters) {
        this.node = node;
        this.bootstrapConfig = bootstrapConfig;
        this.store = store;
        this.mailbox = mailbox;
        this.time = time;
        this.meters = meters;
    }

    /**
     * Submits a state for writing. The result of the previous write must already have been reported. Any thread may
     * call this.
     */
    public void write(CapturedState state) {
        synchronized (lock) {
            if (!finished) {
                captured = state;
                lock.notifyAll();
                return;
            }
        }
        state.release();
    }

    /** {@return the slot of the newest snapshot that still exists} A checkpoint is deleted soon after its use. */
    long availableSlot(long newestSlot) {
        if (store instanceof CheckpointStore checkpoints) {
            SnapshotStore.Id newest = checkpoints.renewNewest();
            return newest == null ? 0 : newest.slot();
        }
        return newestSlot;
    }

    /**
     * Makes this job delay each unverified snapshot until the journal has recorded that the snapshot's slots are
     * chosen. {@code journal} supplies the last slot recorded in that way. The delay is about one heartbeat. It is
     * necessary because, after a restart, the node may try to restore the snapshot and then discard it. The node must
     * then find those slots in the journal.
     */
    void follow(LongSupplier journal) {
        durablyChosenUpTo = journal;
    }

    /** Sets whether the snapshots captured from now on start as unverified. Called by the loop. */
    void setUnverified(boolean first) {
        unverified = first;
    }

    /** Promotes an unverified snapshot, and reports {@link Settled}, {@link Gone} or {@link Failed}. */
    void settle(SnapshotStore.Id id) {
        synchronized (lock) {
            settled = id;
            lock.notifyAll();
        }
    }

    /**
     * {@return whether a snapshot was discarded, and no snapshot that reaches the same slot has been restored since}
     */
    boolean hasDismissed() {
        return store.hasDismissed(bootstrapConfig.group());
    }

    /**
     * {@return whether the snapshot that {@link #hasDismissed} refers to was discarded because {@code restore} failed}
     */
    boolean hasFailed() {
        return store.hasFailed(bootstrapConfig.group());
    }

    /**
     * Handles an unverified snapshot that the state machine's {@code restore} read only in part at startup. The
     * snapshot is promoted if the node needs it, and is otherwise discarded. Called before this job's thread starts.
     *
     * @param isNeeded whether the log alone cannot reproduce the snapshot's state, in which case the snapshot is
     *     promoted
     * @param trimmedUpTo the slot up to which the log is trimmed; the snapshot is also promoted if no other intact
     *     snapshot reaches this slot
     * @return the slot of the latest verified snapshot; 0 if there is none
     */
    long resolveUnverified(boolean isNeeded, long trimmedUpTo) {
        try {
            SnapshotStore.Id id = store.onTrial(bootstrapConfig.group());
            if (id != null && (isNeeded || SnapshotRestorer.soundUpTo(store, bootstrapConfig.group()) < trimmedUpTo)) {
                store.settle(id);
            } else if (id != null) {
                store.dismiss(id, false);
            }
            SnapshotStore.Id counting = store.latest(bootstrapConfig.group());
            return counting == null ? 0 : counting.slot();
        } catch (StorageException e) {
            LOG.warn(
                    "node {} keeps its log, because it could not determine its current snapshot: {}",
                    node,
                    e.getMessage());
            return 0;
        }
    }

    /** Stops the thread and abandons the snapshot that is being written. Any thread may call this. */
    public void finish() {
        synchronized (lock) {
            finished = true; // The job's thread releases any waiting state, because releasing runs application code.
            lock.notifyAll();
        }
    }

    @Override
    public boolean runsApplicationCode() {
        return true;
    }

    @Override
    public boolean step() {
        synchronized (lock) {
            while (!finished && settled == null && (captured == null || !isDurablyChosen(captured))) {
                try {
                    lock.wait(captured == null ? 0 : POLL_MILLIS);
                } catch (InterruptedException e) {
                    // The application may have saved a reference to this thread in writeTo, and interrupted the thread
                    // later.
                }
            }
        }
        writeNext();
        return !finished;
    }

    @Override
    public void ended() {
        finish();
        writeNext();
    }

    private boolean isDurablyChosen(CapturedState state) {
        if (state.application() instanceof CapturedCheckpoint && store instanceof CheckpointStore) {
            return true; // A restart never restores a checkpoint, so there is no need to wait.
        }
        return !unverified || state.slot() <= durablyChosenUpTo.getAsLong();
    }

    /** {@return how many snapshot buffers have been written since the start} Any thread may call this. */
    long writes() {
        return writes.get();
    }

    /** {@return how long the last snapshot took to write} Any thread may call this. */
    long writeNanos() {
        return writeNanos;
    }

    /** {@return whether a state is waiting to be written, or a snapshot to be promoted} */
    public boolean hasWork() {
        synchronized (lock) {
            return captured != null || settled != null;
        }
    }

    /** Promotes the waiting snapshot and writes the waiting state, if there are any. */
    public void writeNext() {
        CapturedState state;
        SnapshotStore.Id id;
        synchronized (lock) {
            state = captured;
            captured = null;
            id = settled;
            settled = null;
        }
        if (id != null) {
            settleNow(id);
        }
        if (state == null) {
            return;
        }
        try {
            if (finished) {
                return;
            } else if (store instanceof CheckpointStore checkpoints
                    && state.application() instanceof CapturedCheckpoint checkpoint) {
                publish(
                        state,
                        false,
                        head -> checkpoints.publish(
                                bootstrapConfig.group(), state.slot(), checkpoint, head, this::countProgress));
            } else if (store instanceof SaveStore saves && state.application() instanceof CapturedSave save) {
                boolean isTried = unverified;
                publish(state, isTried, head -> saves.publish(state.slot(), save, head, isTried, this::countProgress));
            } else {
                write(state, time.nanoTime());
            }
        } catch (IOException e) {
            failed(state, e);
        } finally {
            state.release();
        }
    }

    /** Reads the snapshot first, because it may have been written long ago, and its fallback is deleted next. */
    private void settleNow(SnapshotStore.Id id) {
        try (SnapshotStore.Reader reader = store.open(id)) {
            if (reader == null) { // If the cause is a fault of the disk, the store has reported it.
                mailbox.add(new Gone(id));
                return;
            }
            SnapshotStore.verify(reader);
            store.settle(id);
            mailbox.add(new Settled(id));
        } catch (StorageException e) {
            LOG.warn(
                    "node {} could not mark its snapshot of slot {} as verified; it keeps the log and the previous"
                            + " snapshot: {}",
                    node,
                    id.slot(),
                    e.getMessage());
            mailbox.add(new Failed(id.slot(), e));
        }
    }

    private void write(CapturedState state, long startNanos) throws IOException {
        Meters.TimerSample measured = meters.snapshot();
        boolean isTried = unverified;
        int group = bootstrapConfig.group();
        try (SnapshotStore.Writer writer =
                isTried ? store.createOnTrial(group, state.slot()) : store.create(group, state.slot())) {
            SnapshotOutput out = new SnapshotOutput(writer, this::countProgress);
            long now = time.currentTimeMillis();
            try {
                state.writeTo(out, bootstrapConfig, now);
                // Thrown by the state machine, or thrown by the store and passed on by the state machine.
            } catch (IOException | RuntimeException e) {
                out.throwBug();
                failed(state, e instanceof StorageException ? e : new ApplicationFailure("`writeTo` threw", e, ""));
                return;
            } catch (Error e) {
                throw ApplicationFailure.ofError("`writeTo` threw for the snapshot of slot " + state.slot(), e);
            }
            out.finish();
            taken(state, new Taken(writer.commit(), now, isTried), measured, startNanos);
        }
    }

    /** Turns a directory into a snapshot, given the part that precedes the application's data. */
    private interface Publisher {
        SnapshotStore.Id publish(Snapshot libraryState) throws IOException;
    }

    private void publish(CapturedState state, boolean isTried, Publisher directory) throws IOException {
        Meters.TimerSample measured = meters.snapshot();
        long startNanos = time.nanoTime();
        long now = time.currentTimeMillis();
        SnapshotStore.Id id;
        try {
            id = directory.publish(out -> state.writeLibraryState(out, bootstrapConfig, now));
        } catch (RuntimeException e) {
            failed(state, e);
            return;
        }
        taken(state, new Taken(id, now, isTried), measured, startNanos);
    }

    /** Counts one step of a snapshot, and returns whether the snapshot is abandoned. */
    private boolean countProgress() {
        writes.incrementAndGet();
        return finished;
    }

    private void taken(CapturedState state, Taken taken, Meters.@Nullable TimerSample measured, long startNanos) {
        SnapshotStore.Id id = taken.id();
        writeNanos = time.nanoTime() - startNanos;
        LOG.info(
                "node {} took a snapshot of slot {}: {} sessions, {} bytes, in {} ms",
                node,
                id.slot(),
                state.sessions().sessions().size(),
                id.bytes(),
                writeNanos / 1_000_000);
        meters.wrote(measured, id.slot(), id.bytes());
        HostedSnapshots.whenDurableIn(store, () -> mailbox.add(taken));
    }

    private void failed(CapturedState state, Exception why) {
        if (StoreFailedException.unwrap(why) instanceof StoreFailedException failure) {
            // One lagging member asks all others for a snapshot, so this must not stop them.
            LOG.error(
                    "node {} cannot copy its store, and keeps running. Stop it only if another member with this data"
                            + " is ready and undamaged: {}",
                    node,
                    failure.getMessage());
        } else if (!finished) {
            LOG.warn(
                    "node {} could not take a snapshot of slot {}{}; it continues, and keeps its log until"
                            + " a snapshot succeeds",
                    node,
                    state.slot(),
                    why instanceof StorageException ? "" : " (the state machine failed to write it)",
                    why);
        }
        mailbox.add(new Failed(state.slot(), why));
    }
}
