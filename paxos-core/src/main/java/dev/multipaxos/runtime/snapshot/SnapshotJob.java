package dev.multipaxos.runtime.snapshot;

import dev.multipaxos.runtime.execution.CapturedState;
import dev.multipaxos.runtime.execution.SnapshotOutput;
import dev.multipaxos.runtime.execution.SnapshotRestorer;
import dev.multipaxos.runtime.loop.Job;
import dev.multipaxos.runtime.loop.Mail;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.Meters;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.FoundingRecord;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Writes captured states, one at a time, and tells the loop how that went. What the state machine or the disk makes impossible
 * costs the snapshot and nothing else; the one before it stays.
 */
public final class SnapshotJob implements Job {
    private static final Logger LOG = NodeLog.of(SnapshotJob.class);

    /** A snapshot is durable, and counts unless it is on trial. */
    public record Taken(SnapshotStore.Id id, long writtenMillis, boolean onTrial) implements Mail<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.snapshots().onTaken(this);
        }
    }

    /** The snapshot that was on trial counts. */
    record Settled(SnapshotStore.Id id) implements Mail<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.snapshots().onSettled(id);
        }
    }

    /** An attempt has failed; everything is as it was. */
    public record Failed(long slot, Throwable why) implements Mail<SnapshotEvents> {
        @Override
        public void deliverTo(SnapshotEvents loop) {
            loop.snapshots().onFailed(slot, why);
        }
    }

    /** How often it is looked whether the journal has got as far as a captured state. */
    private static final long LOOK_MILLIS = 10;

    private final int node;
    private final FoundingRecord founding;
    private final SnapshotStore store;
    private final Mailbox<? extends SnapshotEvents> mailbox;
    private final TimeSource time;
    private final Meters meters;
    private final Object lock = new Object();
    private @Nullable CapturedState captured; // guarded by lock
    private SnapshotStore.@Nullable Id settled; // guarded by lock; to be
    private volatile boolean onTrial;
    private volatile LongSupplier vouchedUpTo = () -> Long.MAX_VALUE;
    private volatile boolean finished;
    private final AtomicLong writes = new AtomicLong();

    public SnapshotJob(
            int node,
            FoundingRecord founding,
            SnapshotStore store,
            Mailbox<? extends SnapshotEvents> mailbox,
            TimeSource time,
            Meters meters) {
        this.node = node;
        this.founding = founding;
        this.store = store;
        this.mailbox = mailbox;
        this.time = time;
        this.meters = meters;
    }

    /** Hands over a state; the one before has been answered. Any thread. */
    public void write(CapturedState state) {
        synchronized (lock) {
            captured = state;
            lock.notifyAll();
        }
    }

    /**
     * Has its thread write no snapshot on trial before the journal says that the slots in it are chosen, as it does a heartbeat later: a
     * start that used the snapshot and then lets it go must find them there.
     */
    void follow(LongSupplier journal) {
        vouchedUpTo = journal;
    }

    /** Says whether those that are captured from now on are on trial first. The loop. */
    void putOnTrial(boolean first) {
        onTrial = first;
    }

    /** Ends the trial of a snapshot, which counts then; answered by {@link Settled}, or by {@link Failed}. The loop. */
    void settle(SnapshotStore.Id id) {
        synchronized (lock) {
            settled = id;
            lock.notifyAll();
        }
    }

    /** {@return whether a snapshot was dismissed and none has been restored since that goes as far} */
    boolean hasDismissed() {
        return store.hasDismissed(founding.group());
    }

    /** {@return whether that was one over which {@code restore} failed} */
    boolean hasFailed() {
        return store.hasFailed(founding.group());
    }

    /**
     * The state machine has not read all of the snapshot on trial. Before the thread runs.
     *
     * @param isNeeded whether the log does not say by itself what is in it; then it counts all the same
     * @param trimmedUpTo the slot up to which the log is trimmed; it counts too if no other snapshot goes so far and is whole
     * @return the last slot that a snapshot stands for which counts; 0 if there is none
     */
    long endTrial(boolean isNeeded, long trimmedUpTo) {
        try {
            SnapshotStore.Id id = store.onTrial(founding.group());
            if (id != null && (isNeeded || SnapshotRestorer.soundUpTo(store, founding.group()) < trimmedUpTo)) {
                store.settle(id);
            } else if (id != null) {
                store.dismiss(id, false);
            }
            SnapshotStore.Id counting = store.latest(founding.group());
            return counting == null ? 0 : counting.slot();
        } catch (StorageException e) {
            LOG.warn(
                    "node {} keeps its log, as it could not find out which of its snapshots counts: {}",
                    node,
                    e.getMessage());
            return 0;
        }
    }

    /** Ends the thread; what is being written is given up. Any thread. */
    public void finish() {
        synchronized (lock) {
            finished = true;
            captured = null;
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
            while (!finished && settled == null && (captured == null || !isVouchedFor(captured))) {
                try {
                    lock.wait(captured == null ? 0 : LOOK_MILLIS);
                } catch (InterruptedException e) {
                    // The application may have kept this thread from writeTo and interrupted it later.
                }
            }
        }
        writeNext();
        return !finished;
    }

    private boolean isVouchedFor(CapturedState state) {
        return !onTrial || state.slot() <= vouchedUpTo.getAsLong();
    }

    /** {@return how many buffers of snapshots have been written since the start; any thread} */
    long writes() {
        return writes.get();
    }

    /** {@return whether a state waits to be written, or a snapshot to count} */
    public boolean hasWork() {
        synchronized (lock) {
            return captured != null || settled != null;
        }
    }

    /** Writes the state that waits, if there is one; or settles a snapshot. */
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
            write(state, time.nanoTime());
        } catch (IOException e) {
            failed(state, e);
        }
    }

    private void settleNow(SnapshotStore.Id id) {
        try {
            store.settle(id);
            mailbox.add(new Settled(id));
        } catch (StorageException e) {
            LOG.warn(
                    "node {} could not note that its snapshot of slot {} counts from now on; it keeps the log and the"
                            + " snapshot before: {}",
                    node,
                    id.slot(),
                    e.getMessage());
            mailbox.add(new Failed(id.slot(), e));
        }
    }

    private void write(CapturedState state, long begunNanos) throws IOException {
        Meters.Begun measured = meters.snapshot();
        boolean isTried = onTrial;
        int group = founding.group();
        try (SnapshotStore.Writer writer =
                isTried ? store.createOnTrial(group, state.slot()) : store.create(group, state.slot())) {
            SnapshotOutput out = new SnapshotOutput(writer, () -> {
                writes.incrementAndGet(); // the stream checks before each write to the store
                return finished;
            });
            long now = time.currentTimeMillis();
            try {
                state.writeTo(out, founding, now);
            } catch (IOException | RuntimeException e) { // of the state machine, or of the store through its hands
                out.throwBug();
                failed(state, e);
                return;
            }
            out.finish();
            SnapshotStore.Id id = writer.commit();
            LOG.info(
                    "node {} took a snapshot of slot {}: {} sessions, {} bytes, in {} ms",
                    node,
                    id.slot(),
                    state.sessions().sessions().size(),
                    id.bytes(),
                    (time.nanoTime() - begunNanos) / 1_000_000);
            meters.wrote(measured, id.slot(), id.bytes());
            HostedSnapshots.whenDurableIn(store, () -> mailbox.add(new Taken(id, now, isTried)));
        }
    }

    private void failed(CapturedState state, Exception why) {
        if (!finished) {
            LOG.warn(
                    "node {} could not take a snapshot of slot {}{}; it goes on, and keeps its log until one succeeds",
                    node,
                    state.slot(),
                    why instanceof StorageException ? "" : " (the state machine failed to write it)",
                    why);
        }
        mailbox.add(new Failed(state.slot(), why));
    }
}
