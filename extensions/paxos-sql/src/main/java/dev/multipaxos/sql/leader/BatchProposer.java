package dev.multipaxos.sql.leader;

import com.google.protobuf.ByteString;
import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.effects.EffectLog;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Chunk;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Proposes a batch of executed transactions, and responds to those transactions once the outcome is known. The proposal
 * holds the batch's effects, which are split over several commands if necessary.
 *
 * <p>Reads wait while a member's apply thread executes a command. The effects of a large or slow batch are therefore
 * all sent in chunks, which the members apply in the background. The last command only commits them, and is proposed
 * once the members have finished that work.
 */
final class BatchProposer {
    private static final OneLineLog LOG = OneLineLog.of(BatchProposer.class);
    private static final int HEADER_BYTES = 96; // the fields of a command other than the effects
    private static final int CHUNK_BYTES_MAX = 1 << 20;
    private static final int CHUNKS_IN_FLIGHT = 4;

    /** More chunks are sent at once only while each takes less than this, so that a slow link meets the deadline. */
    private static final long QUICK_CHUNK_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Cluster cluster;
    private final String engine;
    private final BatchLimits limits;
    private final BackgroundApply background;

    BatchProposer(Cluster cluster, String engine, BatchLimits limits, BackgroundApply background) {
        this.cluster = cluster;
        this.engine = engine;
        this.limits = limits;
        this.background = background;
    }

    /** {@return a future that completes when the transactions have their responses} */
    CompletableFuture<?> propose(OpenBatch batch) {
        long proposedNanos = System.nanoTime();
        long bytes = batch.log.size();
        // Applying a batch takes about as long as executing it did, so extend the deadline by a multiple of the
        // execution time.
        Duration deadline = cluster.link().callDeadline().plusNanos(4 * (proposedNanos - batch.startNanos));
        boolean inChunks = bytes > chunkBytes() || (bytes > 0 && background.isSlow(batch.workNanos));
        CompletableFuture<Reply> future = new CompletableFuture<>();
        Runnable send = () -> {
            CompletableFuture<Reply> proposal;
            try {
                proposal = cluster.propose(lastCommand(batch, inChunks, deadline), deadline);
            } catch (IOException | RuntimeException e) {
                future.completeExceptionally(new NotProposed(e));
                return;
            }
            // Local reads do not wait for the commit of a chunked batch, so its responses must.
            if (inChunks
                    && proposal.handle((result, failure) -> failure == null).join()) {
                background.awaitCommit();
            }
            CompletableFuture<?> unused = proposal.whenComplete((result, failure) -> {
                if (failure == null) {
                    future.complete(result);
                } else {
                    future.completeExceptionally(failure);
                }
            });
        };
        CompletableFuture<?> done = future.handle((result, failure) -> {
            if (result != null && result.hasCommitted()) {
                limits.onCommitted(bytes, System.nanoTime() - proposedNanos);
            }
            respond(batch, result, failure);
            return true;
        });
        if (!inChunks) {
            send.run();
        } else {
            Thread thread = new Thread(send, "paxos-sql-chunks");
            thread.setDaemon(true);
            thread.start();
        }
        return done;
    }

    /** Reports that a batch failed before its last command was proposed, so the batch cannot take effect. */
    private static final class NotProposed extends Exception {
        private static final long serialVersionUID = 1L;

        NotProposed(Exception cause) {
            super(cause);
        }
    }

    private int chunkBytes() {
        return Math.max(1, Math.min(CHUNK_BYTES_MAX, cluster.link().commandBytesMax()) - HEADER_BYTES);
    }

    /** {@return the command that makes a batch take effect} Its chunks, if it is sent in chunks, are applied first. */
    private Request lastCommand(OpenBatch batch, boolean inChunks, Duration deadline) throws IOException {
        Batch.Builder last;
        try (EffectLog log = batch.log) {
            last = inChunks ? sendChunks(batch.base, log, deadline) : batch(batch.base, log.read(0, (int) log.size()));
        }
        if (inChunks) {
            background.awaitChunks(last.getId(), last.getChunks());
        } else {
            last.setQuick(background.isQuick(batch.workNanos));
        }
        return Request.newBuilder().setBatch(last).build();
    }

    /** Proposes the effects in chunks, and returns the batch that refers to them. */
    private Batch.Builder sendChunks(long base, EffectLog log, Duration deadline) throws IOException {
        long id = ThreadLocalRandom.current().nextLong();
        int bytes = chunkBytes();
        int chunks = (int) ((log.size() + bytes - 1) / bytes);
        Deque<CompletableFuture<Reply>> inFlight = new ArrayDeque<>();
        long[] sentNanos = new long[chunks];
        int window = 1;
        for (int index = 0; index < chunks || !inFlight.isEmpty(); ) {
            if (index < chunks && inFlight.size() < window) {
                sentNanos[index] = System.nanoTime();
                Chunk.Builder chunk = Chunk.newBuilder().setBase(base).setId(id).setIndex(index);
                long from = (long) index++ * bytes;
                chunk.setEffects(log.read(from, (int) Math.min(bytes, log.size() - from)));
                inFlight.add(
                        cluster.propose(Request.newBuilder().setChunk(chunk).build(), deadline));
            } else if (!inFlight.remove().join().hasCommitted()) {
                throw new PaxosException.NotExecuted("another leader's batch was chosen first");
            } else {
                boolean wasQuick = System.nanoTime() - sentNanos[index - inFlight.size() - 1] < QUICK_CHUNK_NANOS;
                window = wasQuick ? Math.min(CHUNKS_IN_FLIGHT, window + 1) : Math.max(1, window / 2);
            }
        }
        return batch(base, ByteString.EMPTY).setId(id).setChunks(chunks);
    }

    private Batch.Builder batch(long base, ByteString effects) {
        return Batch.newBuilder().setBase(base).setEffects(effects).setEngine(engine);
    }

    private static void respond(OpenBatch batch, @Nullable Reply result, @Nullable Throwable failure) {
        if (result != null && result.hasCommitted()) {
            batch.finished.forEach(one -> one.step().respond(one.response()));
        } else if (result != null && result.hasRefused()) {
            // The reason may quote any transaction of the batch.
            String why = batch.finished.size() == 1 ? result.getRefused() : "their logs have the reason";
            batch.respond(failed(Failure.Kind.FAILED, "the members cannot apply the transaction: " + why));
        } else if (failure == null) {
            batch.respond(Step.LOST); // Another leader's batch was chosen first.
        } else {
            Throwable cause = failure;
            while ((cause instanceof NotProposed || cause instanceof CompletionException) && cause.getCause() != null) {
                cause = cause.getCause();
            }
            LOG.debug("the batch on top of batch {} was not confirmed", batch.base, cause);
            boolean hadNoEffect = failure instanceof NotProposed
                    || (cause instanceof PaxosException known && !known.mayHaveBeenApplied());
            if (!hadNoEffect) {
                batch.respond(Step.UNKNOWN);
            } else if (cause instanceof PaxosException.DiskFull) {
                batch.respond(failed(Failure.Kind.DISK_FULL, String.valueOf(cause.getMessage())));
            } else if (cause instanceof PaxosException) {
                batch.respond(Step.LOST);
            } else {
                batch.respond(failed(Failure.Kind.FAILED, "the leader cannot propose the transaction: " + cause));
            }
        }
    }

    private static Response failed(Failure.Kind kind, String message) {
        return new SqlFailure(kind, message).rolledBack().toResponse();
    }
}
