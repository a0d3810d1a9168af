package dev.multipaxos.sql.machine;

import com.google.protobuf.ByteString;
import dev.multipaxos.sql.effects.EffectApplier;
import dev.multipaxos.sql.leader.Sequencer;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Chunk;
import dev.multipaxos.sql.store.CrashPoints;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.Threads;
import java.io.IOException;
import java.sql.SQLException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to apply the chunks of a batch before its last command arrives. The attempt's thread takes the database
 * from the sequencer, and applies each chunk as it is staged, in a SQLite transaction that it never commits. If the
 * last command confirms the work, the apply thread takes the transaction over. In every other case the thread rolls
 * back and returns the database, so an attempt never decides the outcome of a batch.
 *
 * <p>The attempt uses the apply thread's connection. The apply thread must not use it until the attempt has ended.
 */
final class SpeculativeApply {
    private static final OneLineLog LOG = OneLineLog.of(SpeculativeApply.class);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final long id;
    private final StagedChunks chunks;
    private final EffectApplier applier;
    private final Sequencer sequencer;
    private final Sequencer.Database unchanged;
    private final CrashPoints crashPoints;
    private final BusyFollowers followers;
    private final Thread thread = new Thread(this::run, "paxos-sql-stage");

    private @Nullable SpeculativeApply previous; // the cancelled attempt that must end first
    private volatile boolean cancelled;
    private volatile boolean failed;
    private volatile boolean succeeded;
    private volatile @Nullable Throwable broken; // why this attempt or an earlier one could not roll back

    // This object's monitor guards the following fields.
    private int taken; // The thread has read the chunks below this index.
    private boolean waiting; // whether the thread has applied those chunks, and waits for the next one
    private boolean ended;
    private @Nullable Batch last;

    SpeculativeApply(
            long id,
            StagedChunks chunks,
            EffectApplier applier,
            Sequencer sequencer,
            Sequencer.Database unchanged,
            CrashPoints crashPoints) {
        this.id = id;
        this.chunks = chunks;
        this.applier = applier;
        this.sequencer = sequencer;
        this.unchanged = unchanged;
        this.crashPoints = crashPoints;
        this.followers = new BusyFollowers(id, System.nanoTime());
    }

    long batchId() {
        return id;
    }

    /** {@return the followers that are applying the same batch, if this member leads} */
    BusyFollowers followers() {
        return followers;
    }

    /** Starts this attempt in place of another one, without waiting for that one's rollback. */
    void start(@Nullable SpeculativeApply replaced) {
        if (replaced != null) {
            replaced.cancel();
        }
        previous = replaced;
        thread.setDaemon(true);
        thread.start();
    }

    /**
     * Stages a chunk.
     *
     * @return false if a new attempt should begin, because this one is cancelled, is for another batch, or has read an
     *     earlier version of the chunk
     */
    synchronized boolean stage(Chunk chunk) {
        chunks.add(chunk);
        notifyAll();
        // A failed attempt is not repeated for every chunk.
        return chunk.getId() == id && (failed || (!cancelled && chunk.getIndex() >= taken));
    }

    /**
     * Passes the last command to this attempt, and waits for the attempt's end.
     *
     * @return whether the open transaction has all effects of the batch. If not, the attempt has rolled back
     */
    boolean finish(Batch batch) {
        synchronized (this) {
            // An attempt that has not read a chunk may still be waiting for the database, which only the caller can
            // take by force.
            if (batch.getId() == id && taken > 0 && taken <= batch.getChunks()) {
                last = batch;
                notifyAll();
            }
        }
        cancel();
        Threads.join(thread);
        return succeeded;
    }

    /** Makes the thread roll back soon, unless the last command has confirmed its work. */
    synchronized void cancel() {
        cancelled |= last == null;
        notifyAll();
    }

    /** Cancels this attempt, and waits for its end. */
    void stop() {
        cancel();
        Threads.join(thread);
    }

    synchronized boolean hasEnded() {
        return ended;
    }

    /** {@return whether the thread has chunks to apply} */
    synchronized boolean isWorking() {
        return !ended && !waiting;
    }

    /** Throws the failure of a rollback, after which the connection must not be used. */
    void check() {
        Throwable failure = broken;
        if (failure != null) {
            throw new IllegalStateException(
                    "a large transaction cannot be rolled back in " + unchanged.file() + ": " + failure.getMessage()
                            + ". None of its changes were committed. Check the disk and the machine's memory. Then"
                            + " start the member again",
                    failure);
        }
    }

    /** Waits until that many chunks are applied. Returns false if this attempt is for another batch, or is over. */
    synchronized boolean awaitChunks(long batchId, int count) throws InterruptedException {
        while (batchId == id && !ended && !cancelled) {
            if (waiting && taken >= count) {
                return true;
            }
            wait();
        }
        return false;
    }

    private void run() {
        try {
            if (previous != null) {
                Threads.join(previous.thread);
                broken = previous.broken;
                previous = null;
            }
            if (broken == null && takeDatabase()) {
                apply();
            }
        } finally {
            synchronized (this) {
                ended = true;
                notifyAll();
            }
        }
    }

    /** Waits for the database. A leader's open batch is not disturbed, because that batch will probably win. */
    private boolean takeDatabase() {
        while (!cancelled) {
            if (sequencer.tryBeginApply()) {
                return true;
            }
            LockSupport.parkNanos(RETRY_NANOS);
        }
        return false;
    }

    private void apply() {
        try {
            applier.applyAhead(this::part, () -> cancelled);
            succeeded = true;
            return;
        } catch (SQLException | IOException | RuntimeException | Error e) {
            if (!cancelled) {
                failed = true;
                LOG.warn("cannot apply a large transaction in the background; reads may wait while it is applied", e);
            }
        }
        try {
            applier.rollBackAhead();
        } catch (SQLException | RuntimeException | Error e) {
            broken = e;
        } finally {
            sequencer.endApply(unchanged);
        }
    }

    /** {@return the next part of the batch, once it has arrived; null after the last one} */
    private @Nullable ByteString part(int index) throws SQLException, IOException {
        if (index > 0) {
            crashPoints.reached("a chunk is applied ahead");
        }
        ByteString stored = applier.storedChunk(id, index);
        synchronized (this) {
            try {
                while (!cancelled && last == null && stored == null && !chunks.has(id, index)) {
                    waiting = true;
                    notifyAll();
                    wait();
                }
            } catch (InterruptedException e) {
                cancelled = true;
            }
            waiting = false;
            if (cancelled) {
                throw new CancellationException();
            } else if (last != null && index >= last.getChunks()) {
                return index == last.getChunks() ? last.getEffects() : null;
            }
            taken = index + 1;
        }
        ByteString staged = chunks.read(id, index);
        if (staged == null && stored == null) {
            throw new IOException("chunk " + index + " is missing");
        }
        return staged != null ? staged : stored;
    }
}
