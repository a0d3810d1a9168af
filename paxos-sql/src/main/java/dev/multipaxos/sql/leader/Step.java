package dev.multipaxos.sql.leader;

import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Write;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One request of a transaction (a {@link Write}) that is submitted to the {@link Sequencer}, with its eventual
 * response.
 *
 * <p>The response {@link #LOST} means that this attempt did not commit and the leader no longer has the transaction, so
 * the caller may replay it. {@link #UNKNOWN} means that the attempt may have committed, or may still commit.
 */
public final class Step {
    static final Response LOST =
            Response.newBuilder().setStatus(Response.Status.LOST).build();
    static final Response UNKNOWN =
            Response.newBuilder().setStatus(Response.Status.UNKNOWN).build();

    final Write write;
    final boolean proposedByCaller;
    final long arrivalNanos = System.nanoTime();
    private final CompletableFuture<Response> response = new CompletableFuture<>();
    private volatile boolean cancelled;
    private volatile @Nullable Batch batch;

    /**
     * Creates a step.
     *
     * @param proposedByCaller whether the caller is a client that uses command format 1 (the older protocol). Such a
     *     client proposes the transaction's batch itself
     */
    public Step(Write write, boolean proposedByCaller) {
        this.write = write;
        this.proposedByCaller = proposedByCaller;
    }

    /** {@return the response} The future always completes. Callbacks that are attached to it must not block. */
    public CompletableFuture<Response> response() {
        return response;
    }

    /** {@return the batch for the caller to propose; null if there is none} Valid once the response has arrived. */
    public @Nullable Batch batch() {
        return batch;
    }

    /** Stops the step if it is waiting for the lock or running a statement. */
    public void cancel() {
        cancelled = true;
    }

    boolean isCancelled() {
        return cancelled;
    }

    void handOver(Batch toPropose) {
        batch = toPropose;
    }

    void respond(Response with) {
        response.complete(with);
    }
}
