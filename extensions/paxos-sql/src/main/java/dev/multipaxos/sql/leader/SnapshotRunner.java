package dev.multipaxos.sql.leader;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Settings;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.sqlite.HeapBudget;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.util.OneLineLog;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs the queries of one transaction on a linearizable snapshot of this member's database. The methods are guarded by
 * the mutex of the {@link Sequencer} and do not block. They queue tasks, which an executor runs one after the other.
 */
final class SnapshotRunner {
    private static final OneLineLog LOG = OneLineLog.of(SnapshotRunner.class);
    private static final Statement NO_OP =
            Statement.newBuilder().setSql("SELECT 1").setQuery(true).build();

    private final Endpoint.Channel channel;
    private final Executor executor;
    private final Settings settings;
    private final Duration statementTimeout;
    private CompletableFuture<?> tasks = CompletableFuture.completedFuture(true);
    private @Nullable Step running;
    private volatile boolean started;
    private volatile Response opening = Step.LOST; // the response to the request for the snapshot

    /** Creates a runner, and starts to open its snapshot. */
    SnapshotRunner(Endpoint.Channel channel, Executor executor, Settings settings, Duration statementTimeout) {
        this.channel = channel;
        this.executor = executor;
        this.settings = settings;
        this.statementTimeout = statementTimeout;
        enqueue(() -> {
            opening = query(NO_OP, Read.Snapshot.BEGIN);
            started = opening.getResultsCount() > 0;
        });
    }

    /** {@return whether the snapshot has been opened} */
    boolean hasStarted() {
        return started;
    }

    /** {@return whether the snapshot could not be opened} Valid until the first query. */
    boolean hasFailed() {
        return tasks.isDone() && !started;
    }

    /** Runs a step that consists of one query. If the snapshot could not be opened, the step gets that response. */
    void run(Step step) {
        running = step;
        Statement query = step.write.getStatements(0);
        Statement limited = query.getTimeoutMillis() > 0
                ? query
                : query.toBuilder()
                        .setTimeoutMillis(statementTimeout.toMillis())
                        .build();
        enqueue(() -> step.respond(started ? query(limited, Read.Snapshot.CONTINUE) : opening));
        CompletableFuture<?> unused = tasks.whenComplete((done, failure) -> step.respond(Step.LOST));
    }

    /** {@return whether a query is running} If its step has been cancelled, this also stops the query. */
    boolean poll() {
        if (running != null && running.response().isDone()) {
            running = null;
        } else if (running != null && running.isCancelled()) {
            channel.cancel();
        }
        return running != null;
    }

    /** Stops the running query, and releases the snapshot. */
    void close() {
        if (running != null) {
            running.respond(Step.LOST);
            channel.cancel();
        }
        enqueue(() -> read(Read.newBuilder().setEndSnapshot(true).addCloseCursors(1)));
    }

    private void enqueue(Runnable task) {
        tasks = tasks.whenCompleteAsync((done, failure) -> task.run(), executor);
    }

    private Response query(Statement statement, Read.Snapshot snapshot) {
        try {
            Response page = read(Read.newBuilder()
                    .setConsistency(Consistency.LINEARIZABLE.name())
                    .setSnapshot(snapshot)
                    .setSettings(settings)
                    .setStatement(statement)
                    .setCursor(1));
            HeapBudget heap = new HeapBudget();
            Result.Builder all = Result.newBuilder();
            while (page.getResultsCount() > 0) {
                page.getResults(0).getRowsList().forEach(heap::add);
                all.mergeFrom(page.getResults(0));
                if (!page.getMore()) {
                    return Response.newBuilder().addResults(all).build();
                }
                page = read(Read.newBuilder().setCursor(1).setPosition(all.getRowsCount()));
            }
            return page;
        } catch (SqlFailure e) {
            return e.toResponse();
        } catch (PaxosException e) {
            LOG.debug("cannot open a snapshot for a transaction", e);
            return Step.LOST;
        } catch (RuntimeException | OutOfMemoryError | StackOverflowError e) {
            LOG.warn("cannot execute a transaction's query", e);
            return new SqlFailure(Failure.Kind.FAILED, "the leader cannot execute the query: " + e).toResponse();
        }
    }

    private Response read(Read.Builder read) {
        return channel.read(read.build());
    }
}
