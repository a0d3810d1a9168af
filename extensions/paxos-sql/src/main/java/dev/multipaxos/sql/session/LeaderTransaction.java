package dev.multipaxos.sql.session;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.util.OneLineLog;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * The client side of a transaction that runs on the leader. If the leader loses the transaction, for example in a
 * failover, this class replays it from its {@link History}. Once a commit has been sent, the transaction's number stays
 * the same, so it commits at most once. Any earlier replay takes a new number. A member may still have the previous
 * attempt, without the statements that have run since, and must not take a later step for the next step of that one.
 */
final class LeaderTransaction {
    private final Sessions.Caller caller;
    private final Endpoint.Channel channel;
    private final History history;
    private final Duration retryTimeout;
    private Write first;
    private int steps; // the number of steps that the current leader has executed
    private boolean open = true;

    /**
     * Whether the transaction has only read. Its steps then go to the member that has it, which can continue it on a
     * snapshot even after a leadership transfer.
     */
    private boolean staysOnMember;

    /**
     * Creates a transaction, which begins with its first step.
     *
     * @param first the settings, lock timeout and migration of the first step
     * @param history the reads that the transaction has already made on a snapshot
     */
    LeaderTransaction(Sessions.Caller caller, Write.Builder first, History history, Duration retryTimeout) {
        this.caller = caller;
        this.channel = caller.channel;
        this.first = numbered(first);
        this.staysOnMember = first.getMayUseSnapshot();
        this.history = history;
        this.retryTimeout = retryTimeout;
    }

    private Write numbered(Write.Builder step) {
        return step.setCaller(caller.id)
                .setTransaction(++caller.lastTransaction)
                .build();
    }

    /**
     * {@return a new transaction that begins by replaying this one} Called after a failed commit has released the lock.
     */
    LeaderTransaction reopened() {
        return new LeaderTransaction(caller, first.toBuilder(), history, retryTimeout);
    }

    /** {@return whether the transaction has neither ended nor been rolled back} */
    boolean isOpen() {
        return open;
    }

    /**
     * Executes a step.
     *
     * @return the result of each statement
     * @throws SqlFailure if a statement or the commit fails
     * @throws PaxosException if the cluster does not respond; the transaction is over then
     */
    List<Cursor> step(List<Statement> statements, Write.End end) {
        return step(statements, end, completed -> {});
    }

    /** Executes a step, and reports the results of the statements that succeed, even if a later one fails. */
    List<Cursor> step(List<Statement> statements, Write.End end, Consumer<List<Cursor>> completed) {
        open = false;
        staysOnMember = staysOnMember
                && statements.stream()
                        .allMatch(one -> ParsedStatement.of(one.getSql()).kind() == ParsedStatement.Kind.QUERY);
        Response response = send(statements, end);
        boolean violates = end == Write.End.COMMIT && response.getFailure().getKind() == Failure.Kind.CONSTRAINT;
        open = (end == Write.End.NONE || violates) && !response.getFailure().getRolledBack();
        history.replayed(response.getReplayedRowidsList());
        List<Cursor> results =
                response.getResultsList().stream().map(Cursor::of).toList();
        if (open) {
            steps++;
            for (int i = 0; i < response.getResultsCount(); i++) {
                history.add(
                        statements.get(i),
                        response.getResults(i),
                        results.get(i).rowid());
            }
            if (response.hasFailure() && !violates) {
                history.add(statements.get(response.getResultsCount()), response.getFailure());
            }
        }
        completed.accept(results);
        if (response.hasFailure()) {
            throw new SqlFailure(response.getFailure(), response.getResultsList());
        }
        return results;
    }

    private Response send(List<Statement> statements, Write.End end) {
        boolean commits = end == Write.End.COMMIT || end == Write.End.AUTO_COMMIT;
        boolean uncertain = false; // whether an earlier attempt may have committed, or may still commit
        RetryTimer timer = RetryTimer.of(retryTimeout, statements);
        do {
            Write write;
            if (steps > 0) {
                write = next().addAllStatements(statements)
                        .setEnd(end)
                        .setStaysOpenAfterViolation(end == Write.End.COMMIT)
                        .build();
            } else if (history.isComplete()) {
                write = first.toBuilder()
                        .setThread(caller.thread())
                        .setPatienceMillis(caller.callTimeoutMillis / 2) // The statement needs time too.
                        .addAllStatements(history.replay())
                        .addAllStatements(statements)
                        .setEnd(end)
                        .build();
            } else if (uncertain) {
                write = next().setEnd(Write.End.RESOLVE).build();
            } else {
                throw History.lost();
            }
            Response response;
            try {
                response = timer.attempt(() -> channel.write(write));
            } catch (PaxosException e) {
                throw noResponse(commits && (uncertain || e.mayHaveBeenApplied()), e);
            }
            if (response.getStatus() == Response.Status.OK) {
                if (uncertain && response.getBatch() == 0) {
                    // Only a receipt shows whether an earlier attempt has committed. This response has no batch number
                    // and thus no receipt, so the outcome is unknown.
                    throw noResponse(
                            true,
                            new PaxosException.Unavailable(response.getFailure().getMessage()));
                }
                if (response.getFailure().getKind() == Failure.Kind.DISK_FULL) {
                    throw new PaxosException.DiskFull(response.getFailure().getMessage());
                }
                return response;
            }
            uncertain |= commits && response.getStatus() != Response.Status.LOST;
            first = commits ? first : numbered(first.toBuilder());
            steps = 0;
        } while (timer.awaitRetry());
        throw noResponse(uncertain, timer.expired());
    }

    private static PaxosException noResponse(boolean mayHaveCommitted, PaxosException cause) {
        if (mayHaveCommitted == cause.mayHaveBeenApplied()) {
            return cause;
        } else if (cause instanceof PaxosException.NodeStopped) {
            return new PaxosException.NodeStopped(
                    String.valueOf(cause.getMessage()), cause.getCause(), mayHaveCommitted);
        }
        return mayHaveCommitted
                ? new PaxosException.OutcomeUnknown(
                        "the transaction may or may not have committed: " + cause.getMessage())
                : new PaxosException.Unavailable("the transaction had no effect: " + cause.getMessage());
    }

    private Write.Builder next() {
        return Write.newBuilder()
                .setCaller(first.getCaller())
                .setTransaction(first.getTransaction())
                .setThread(caller.thread())
                .setMayUseSnapshot(staysOnMember)
                .setStep(steps);
    }

    /** Rolls back. If this request does not arrive, the leader releases the write lock at its idle timeout. */
    void abandon() {
        if (open && steps > 0) {
            open = false;
            try {
                Write write = next().setEnd(Write.End.ABANDON).build();
                new RetryTimer(retryTimeout).attempt(() -> channel.write(write));
            } catch (PaxosException e) {
                OneLineLog.of(LeaderTransaction.class).debug("cannot release the write lock", e);
            }
        }
        open = false;
    }
}
