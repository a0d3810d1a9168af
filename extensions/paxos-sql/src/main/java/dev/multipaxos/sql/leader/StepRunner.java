package dev.multipaxos.sql.leader;

import dev.multipaxos.sql.effects.RecordedTransaction;
import dev.multipaxos.sql.effects.ResultBudget;
import dev.multipaxos.sql.effects.Workspace;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.History;
import dev.multipaxos.sql.sqlite.ExpectedRows;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the steps of the transaction that holds the write lock, within its time and size limits.
 *
 * <p>Transactions are replicated in batches. A transaction <i>shares</i> its batch if the batch already has
 * transactions that have asked to commit. The lock holder must not keep those transactions waiting, so it can be
 * suspended: it is rolled back, and replayed at the start of the next batch. It is also suspended if its caller would
 * otherwise get one of two kinds of response. One is an error that depends on writes that are not chosen yet. The other
 * is the result of a statement that a replay might not reproduce. The steps that a transaction has completed in a
 * shared batch can therefore always be replayed.
 */
final class StepRunner {
    private static final long DISK_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** The transaction must start again in the next batch. */
    static final class Suspended extends Exception {
        private static final long serialVersionUID = 1L;

        Suspended() {
            super(null, null, false, false);
        }
    }

    private final Workspace workspace;
    private final RecordedTransaction recorded;
    private final boolean shares;
    private final BooleanSupplier mustYield;
    private final Timeouts timeouts;
    private final LongSupplier freeDiskBytes;

    private @Nullable SqlFailure interruption;
    private boolean yielded;
    private long nextDiskCheckNanos = System.nanoTime() + DISK_CHECK_NANOS;
    private long minFreeDiskBytes = -1;

    /**
     * Creates a runner.
     *
     * @param mustYield whether the transaction must give up the database now
     */
    StepRunner(
            Workspace workspace,
            RecordedTransaction recorded,
            boolean shares,
            BooleanSupplier mustYield,
            Timeouts timeouts,
            LongSupplier freeDiskBytes) {
        this.workspace = workspace;
        this.recorded = recorded;
        this.shares = shares;
        this.mustYield = mustYield;
        this.timeouts = timeouts;
        this.freeDiskBytes = freeDiskBytes;
    }

    RecordedTransaction recorded() {
        return recorded;
    }

    boolean shares() {
        return shares;
    }

    /**
     * Runs statements until one fails.
     *
     * @param step the step that has the statements; null for a replay after a suspension
     * @return the results, and the failure if there was one
     */
    Response.Builder run(List<Statement> statements, @Nullable Step step) throws SQLException, Suspended {
        boolean interactive = step == null || step.write.getEnd() == Write.End.NONE;
        boolean commitsEach = step != null && step.write.getEnd() == Write.End.AUTO_COMMIT && statements.size() > 1;
        Response.Builder response = Response.newBuilder();
        ResultBudget budget = new ResultBudget(!interactive);
        for (Statement statement : statements) {
            boolean isReplay = !statement.getSeen().isEmpty();
            Result result;
            try {
                result = execute(statement, step, interactive || isReplay, isReplay ? new ResultBudget(false) : budget);
                if (commitsEach) {
                    recorded.checkCommit();
                }
                ExpectedRows.check(statement, result, response.getResultsCount());
            } catch (SqlFailure e) {
                if (isReplay && History.digest(e.failure()).equals(statement.getSeen())) {
                    response.addReplayedRowids(0);
                    continue;
                } else if (shares && interactive) {
                    throw new Suspended();
                }
                SqlFailure stopped = e.equals(interruption) ? e.rolledBack() : History.conflict(statement);
                return response.setFailure((isReplay ? stopped : e).failure());
            }
            if (!isReplay) {
                response.addResults(result);
            } else if (History.matches(statement, result)) {
                response.addReplayedRowids(result.getLastRowid());
            } else {
                return response.setFailure(History.conflict(statement).failure());
            }
        }
        return response;
    }

    private Result execute(Statement statement, @Nullable Step step, boolean interactive, ResultBudget budget)
            throws SQLException, Suspended {
        ParsedStatement parsed = ParsedStatement.of(statement.getSql());
        boolean mustRepeat = shares && interactive;
        if (mustYield.getAsBoolean()
                || (shares && parsed.kind().changesSchema())
                || (mustRepeat
                        && workspace.onStackFor(
                                statement,
                                parsed,
                                () -> workspace.isVolatile(parsed, statement.getArgumentsCount())))) {
            throw new Suspended();
        }
        long timeoutMillis = statement.getTimeoutMillis() > 0
                ? statement.getTimeoutMillis()
                : parsed.kind().changesSchema()
                        ? Long.MAX_VALUE
                        : timeouts.statement().toMillis();
        long startNanos = System.nanoTime();
        interruption = null;
        Result result;
        try {
            result = workspace.onStackFor(
                    statement,
                    parsed,
                    () -> recorded.execute(
                            statement,
                            parsed,
                            budget,
                            () -> isInterrupted(statement, step, startNanos, timeoutMillis)));
        } catch (SqlFailure e) {
            if (yielded) {
                throw new Suspended();
            } else if (interruption != null && e.failure().getRolledBack()) {
                interruption = interruption.rolledBack();
            }
            throw interruption != null ? interruption : e;
        }
        if (mustRepeat && parsed.kind().changesRows() && workspace.mayHaveDrawnRowid()) {
            throw new Suspended();
        }
        return result;
    }

    private boolean isInterrupted(Statement statement, @Nullable Step step, long startNanos, long timeoutMillis) {
        long nowNanos = System.nanoTime();
        if (mustYield.getAsBoolean()) {
            yielded = true;
        } else if (step != null && step.isCancelled()) {
            interruption = SqlFailure.cancelled(statement.getSql());
        } else if (step != null && TimeUnit.NANOSECONDS.toMillis(nowNanos - startNanos) > timeoutMillis) {
            // The replay after a suspension has no time limit, because its statements have already met theirs.
            interruption = SqlFailure.timedOut(statement.getSql(), timeoutMillis);
        } else if (nowNanos - nextDiskCheckNanos > 0) {
            nextDiskCheckNanos = nowNanos + DISK_CHECK_NANOS;
            long freeBytes = freeDiskBytes.getAsLong();
            minFreeDiskBytes = minFreeDiskBytes < 0 ? freeBytes / 2 : minFreeDiskBytes;
            if (freeBytes < minFreeDiskBytes) {
                interruption = new SqlFailure(
                                Failure.Kind.DISK_FULL,
                                "the transaction was rolled back, because half of the leader's free disk space was used"
                                        + " up while it ran: sort or change fewer rows at a time")
                        .rolledBack();
            }
        }
        return yielded || interruption != null;
    }
}
