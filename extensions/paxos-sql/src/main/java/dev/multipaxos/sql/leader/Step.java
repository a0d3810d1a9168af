package dev.multipaxos.sql.leader;

import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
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
    long waitingSinceNanos = System.nanoTime(); // guarded by the mutex of the sequencer
    volatile long term; // the term of this member when the step was submitted
    volatile @Nullable StallClock stalls; // null until the step is submitted
    private final CompletableFuture<Response> response = new CompletableFuture<>();
    private volatile boolean cancelled;
    private volatile boolean isCallerSilent;

    public Step(Write write) {
        this.write = write;
    }

    /** {@return the response} The future always completes. Callbacks that are attached to it must not block. */
    public CompletableFuture<Response> response() {
        return response;
    }

    /** {@return for how long the leader has been waiting for the cluster, and thus unable to work on this step} */
    public long stalledMillis() {
        StallClock clock = stalls;
        return clock == null ? 0 : clock.stalledMillis();
    }

    /** Stops the step if it is waiting for the lock or running a statement. */
    public void cancel() {
        cancelled = true;
    }

    /** Sets whether the caller has stopped asking for the response. The step then does not wait for the lock. */
    public void setCallerSilent(boolean isSilent) {
        isCallerSilent = isSilent;
    }

    boolean isCallerSilent() {
        return isCallerSilent;
    }

    boolean isCancelled() {
        return cancelled;
    }

    /** {@return whether all statements are queries, or are only described} */
    boolean onlyReads() {
        try {
            return write.getStatementsList().stream()
                    .allMatch(statement -> statement.getDescribeOnly()
                            || ParsedStatement.of(statement.getSql()).kind() == ParsedStatement.Kind.QUERY);
        } catch (SqlFailure e) {
            return false; // The failure is reported when the statement runs.
        }
    }

    /** {@return whether the step runs one query for the first time, and leaves the transaction open} */
    boolean isOneQuery() {
        return write.getEnd() == Write.End.NONE
                && write.getStatementsCount() == 1
                && write.getStatements(0).getSeen().isEmpty()
                && onlyReads();
    }

    /**
     * {@return whether a failure of this commit can be reported without a receipt} Only a first step can be the retry
     * of a commit, of which another attempt might still succeed.
     */
    boolean staysOpenAfterViolation() {
        return write.getStaysOpenAfterViolation() && write.getStep() > 0 && write.getStatementsCount() == 0;
    }

    void respond(Response with) {
        response.complete(with);
    }
}
