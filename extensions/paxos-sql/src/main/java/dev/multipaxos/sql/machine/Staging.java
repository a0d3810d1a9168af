package dev.multipaxos.sql.machine;

import dev.multipaxos.service.ServiceLink;
import dev.multipaxos.sql.effects.EffectApplier;
import dev.multipaxos.sql.leader.BackgroundApply;
import dev.multipaxos.sql.leader.Sequencer;
import dev.multipaxos.sql.leader.Step;
import dev.multipaxos.sql.proto.SqlProto.ApplyReport;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Call;
import dev.multipaxos.sql.proto.SqlProto.Chunk;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.store.CrashPoints;
import dev.multipaxos.sql.store.DatabaseFiles;
import dev.multipaxos.util.Delays;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps large and slow batches off the apply thread, through which reads pass. The chunks of such a batch are staged
 * outside the database ({@link StagedChunks}), and are applied in the background ({@link SpeculativeApply}). Readers
 * see the state before the batch until its last command commits that work.
 *
 * <p>Owned by the apply thread, except for the methods of {@link BackgroundApply}.
 */
final class Staging implements BackgroundApply {
    private static final int QUICK_BATCHES_PER_SLOW = 40; // 5 ms with the default times
    private static final Executor NEXT_REPORT =
            Delays.executor(BusyFollowers.REPORT_NANOS, TimeUnit.NANOSECONDS, Runnable::run);

    private final long followerId = ThreadLocalRandom.current().nextLong();
    private final StagedChunks chunks;
    private final Sequencer sequencer;
    private final LocalReads localReads;
    private final CrashPoints crashPoints;

    private volatile long slowNanos = Long.MAX_VALUE;
    private volatile long abandonedNanos = Long.MAX_VALUE;
    private volatile @Nullable SpeculativeApply attempt; // the latest one; null if no chunks are staged
    private volatile @Nullable ServiceLink<Request, Reply> link; // null until the node is running
    private volatile boolean hasChunks;
    private volatile long activeNanos; // when the staged batch last made progress

    Staging(DatabaseFiles files, Sequencer sequencer, LocalReads localReads, CrashPoints crashPoints) {
        this.chunks = new StagedChunks(files);
        this.sequencer = sequencer;
        this.localReads = localReads;
        this.crashPoints = crashPoints;
    }

    /** See {@link SqlStateMachine#setStagingTimes}. */
    void setTimes(long slowNanos, long abandonedNanos) {
        this.slowNanos = slowNanos;
        this.abandonedNanos = abandonedNanos;
    }

    /** Lets this member report to the leader, once the node is running. */
    void start(ServiceLink<Request, Reply> toNode) {
        link = toNode;
    }

    StagedChunks chunks() {
        return chunks;
    }

    boolean hasChunks() {
        return hasChunks;
    }

    /** {@return whether the background thread may be using the connection} */
    boolean isApplying() {
        SpeculativeApply current = attempt;
        return current != null && !current.hasEnded();
    }

    /** Throws {@link IllegalStateException} if the background work could not be rolled back. */
    void check() {
        SpeculativeApply current = attempt;
        if (current != null) {
            current.check();
        }
    }

    /**
     * Stages a chunk whose base is the last applied batch.
     *
     * @param mayApply false if the apply thread has a transaction open. The next chunk then starts the background work
     */
    void add(Chunk chunk, OpenDatabase database, boolean mayApply) {
        activeNanos = System.nanoTime();
        hasChunks = true;
        SpeculativeApply current = attempt;
        if (current == null) {
            chunks.add(chunk);
        } else if (current.stage(chunk)) {
            return;
        }
        if (mayApply) {
            EffectApplier applier = Objects.requireNonNull(database.applier());
            SpeculativeApply next =
                    new SpeculativeApply(chunk.getId(), chunks, applier, sequencer, database.state(), crashPoints);
            attempt = next;
            next.start(current);
            NEXT_REPORT.execute(() -> report(next, false));
        }
    }

    /** Tells the leader periodically that this follower is busy, and once when it no longer is. It does not block. */
    private void report(SpeculativeApply of, boolean wasBusy) {
        ServiceLink<Request, Reply> node = link;
        boolean ended = of.hasEnded();
        boolean busy = of.isWorking();
        if (node != null && (busy || wasBusy) && !node.isLeader()) {
            Call.Builder call = Call.newBuilder()
                    .setApplyReport(ApplyReport.newBuilder()
                            .setFollower(followerId)
                            .setBatch(of.batchId())
                            .setBusy(busy));
            // A lost report only changes when the batch commits.
            CompletableFuture<?> unused = node.callLeader(
                    Request.newBuilder().setCall(call).build(), Duration.ofNanos(BusyFollowers.SILENCE_NANOS));
        }
        if (!ended) {
            NEXT_REPORT.execute(() -> report(of, busy));
        }
    }

    /** Receives a follower's report. */
    void onReport(ApplyReport report) {
        SpeculativeApply current = attempt;
        if (current != null) {
            current.followers().onReport(report, System.nanoTime());
        }
    }

    /**
     * Ends the background work, because the last command of a batch has arrived.
     *
     * @return whether the work was for that batch. The caller then has the database, with all effects of the batch in
     *     an open transaction
     */
    boolean finish(Batch batch) {
        SpeculativeApply current = attempt;
        boolean finished = current != null && current.finish(batch);
        stop();
        return finished;
    }

    /** Rolls the background work back, and waits for that. The chunks stay. */
    void stop() {
        SpeculativeApply current = attempt;
        if (current != null) {
            current.stop();
            current.check();
            attempt = null;
        }
    }

    /** Discards the chunks. The background work must have ended. */
    void clear() {
        if (hasChunks) {
            hasChunks = false;
            chunks.clear();
        }
    }

    /** Ends the background work and deletes the chunks. The caller then closes the connection, whatever its state. */
    void close() {
        SpeculativeApply current = attempt;
        if (current != null) {
            current.stop();
        }
        clear();
        chunks.awaitDeletion();
    }

    @Override
    public boolean isSlow(long workNanos) {
        return workNanos >= slowNanos;
    }

    @Override
    public boolean isQuick(long workNanos) {
        return workNanos < slowNanos / QUICK_BATCHES_PER_SLOW;
    }

    @Override
    public void awaitChunks(long id, int count) {
        SpeculativeApply current = attempt;
        try {
            if (current != null && current.awaitChunks(id, count)) {
                current.followers().await();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void awaitCommit() {
        localReads.awaitEndOfBypass();
    }

    /**
     * Gives way to the leader's transactions, or discards abandoned chunks. Those chunks take space, and keep the node
     * from trimming its journal. Only an applied batch discards them, so this method submits a transaction that has no
     * statements.
     */
    @Override
    public void onLeaderIdle(boolean needsDatabase) {
        if (!hasChunks) {
            return;
        }
        SpeculativeApply current = attempt;
        long nowNanos = System.nanoTime();
        if (needsDatabase && current != null) {
            current.cancel();
        } else if (current != null && current.isWorking()) {
            activeNanos = nowNanos;
        } else if (!needsDatabase && nowNanos - activeNanos >= abandonedNanos) {
            activeNanos = nowNanos;
            Write.Builder empty = Write.newBuilder()
                    .setCaller(ThreadLocalRandom.current().nextLong())
                    .setTransaction(1)
                    .setEnd(Write.End.RESOLVE);
            sequencer.submit(new Step(empty.build()), false);
        }
    }
}
