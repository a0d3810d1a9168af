package dev.multipaxos.sql;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.Observation.End;
import dev.multipaxos.sql.TransactionPlan.Api;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.Cursor;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.sqlite.SqlFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.IntConsumer;
import org.sqlite.SQLiteException;

/** Runs one generated transaction on a cluster, and records what its caller sees. */
final class PlanRunner {
    /** Message fragments that identify failures which only a cluster has, and which roll the transaction back. */
    private static final List<String> ABORTS = List.of(
            "without running a statement", // the idle timeout
            "through a foreign key with an ON DELETE action"); // the refusal to lose rows in a table rebuild

    private static final Thread SHARED_THREAD = new Thread("shared");

    private final TransactionPlan plan;
    private final List<String> outcomes = new ArrayList<>();
    private End end = End.COMPLETE;
    private IntConsumer beforeStep = step -> {};

    private PlanRunner(TransactionPlan plan) {
        this.plan = plan;
    }

    static Observation run(TransactionPlan plan, SqlDatabase member) {
        return run(plan, member, step -> {});
    }

    /** Runs a plan, and calls a function with the index of each statement of a session, and before its end. */
    static Observation run(TransactionPlan plan, SqlDatabase member, IntConsumer beforeStep) {
        PlanRunner runner = new PlanRunner(plan);
        runner.beforeStep = beforeStep;
        return runner.observe(
                plan.api() == Api.TRANSACT ? () -> runner.transact(member) : () -> runner.inSession(member.sessions()));
    }

    /**
     * Runs a plan on a remote client. A client has no method {@code transact}, so a plan that needs that method runs as
     * an ordinary transaction in immediate mode.
     */
    static Observation run(TransactionPlan plan, SqlClient client) {
        PlanRunner runner = new PlanRunner(plan);
        return runner.observe(
                plan.api() == Api.BATCH ? () -> runner.batch(client) : () -> runner.inSession(client.sessions()));
    }

    private Observation observe(Runnable calls) {
        long startNanos = System.nanoTime();
        try {
            calls.run();
        } catch (SqlException e) {
            if (e.getCause() instanceof SQLiteException) {
                outcomes.add(error(e));
            } else if (e instanceof SqlException.Conflict || ABORTS.stream().anyMatch(message(e)::contains)) {
                end = End.ABORTED;
            } else {
                throw new AssertionError("unexpected failure of " + plan, e);
            }
        } catch (PaxosException e) {
            end = e.mayHaveBeenApplied() ? End.UNKNOWN : End.ABORTED;
        }
        return new Observation(plan, end, outcomes, startNanos, System.nanoTime());
    }

    private void transact(SqlDatabase member) {
        try {
            member.transact(sql -> {
                outcomes.clear();
                plan.statements().forEach(statement -> execute(sql, statement));
                if (!plan.commits()) {
                    throw new CancellationException();
                }
                return true;
            });
            outcomes.add(Outcomes.COMMITTED);
        } catch (CancellationException e) {
            // The function has asked for the rollback.
        } catch (SqlException.Failed e) {
            // An earlier statement ended the transaction. Its error is already recorded as the last outcome.
            if (!message(e).startsWith("the transaction cannot co")) {
                throw e;
            }
        }
    }

    private void execute(Sql sql, String statement) {
        try {
            outcomes.add(
                    TransactionPlan.returnsRows(statement)
                            ? rows(sql.query(statement))
                            : Outcomes.changed(sql.update(statement)));
        } catch (SqlException e) {
            if (!(e.getCause() instanceof SQLiteException)) {
                throw e;
            }
            outcomes.add(error(e));
        }
    }

    private void batch(SqlClient client) {
        SqlBatch batch = new SqlBatch();
        for (String sql : plan.statements()) {
            batch = TransactionPlan.returnsRows(sql) ? batch.query(sql) : batch.update(sql);
        }
        client.execute(batch).forEach(this::add);
        outcomes.add(Outcomes.COMMITTED);
    }

    private void inSession(Sessions sessions) {
        List<Statement> statements =
                plan.statements().stream().map(PlanRunner::statement).toList();
        try (Session session = sessions.open()) {
            session.setForeignKeys(plan.foreignKeys());
            session.execute(statement("PRAGMA recursive_triggers = " + plan.recursiveTriggers()), 0)
                    .close();
            switch (plan.api()) {
                case BATCH -> addAll(session.executeAtomically(statements, null));
                case AUTO_COMMIT -> autoCommit(session, statements);
                default -> {
                    if (!interact(session, statements)) {
                        return;
                    }
                }
            }
            outcomes.add(Outcomes.COMMITTED);
        } catch (SqlFailure e) {
            throw Conversions.exception(e.failure());
        }
    }

    private void autoCommit(Session session, List<Statement> statements) {
        try {
            addAll(session.executeAll(statements).stream().map(Cursor::head).toList());
        } catch (SqlFailure e) {
            survive(e);
            // A failed statement may keep some of its changes, as with OR FAIL. The error does not show whether it did.
            end = End.UNKNOWN;
        }
    }

    /** {@return whether the transaction has committed} */
    private boolean interact(Session session, List<Statement> statements) {
        session.setAutoCommit(false);
        if (plan.api() == Api.GIVING_WAY) {
            session.setMayUseSnapshot(true);
            session.setWaitingThread(SHARED_THREAD);
        } else {
            session.setDeferred(plan.api() == Api.DEFERRED);
        }
        session.setReadOnly(plan.api() == Api.READ_ONLY);
        for (int i = 0; i < statements.size(); i++) {
            beforeStep.accept(i);
            try {
                addAll(List.of(session.execute(statements.get(i), 0).toResult()));
            } catch (SqlFailure e) {
                survive(e);
            }
        }
        beforeStep.accept(statements.size());
        if (plan.commits()) {
            session.commit();
        } else {
            session.rollbackAndConfirmReads();
        }
        return plan.commits();
    }

    /** Records an error of SQLite that leaves the transaction open, and throws any other failure. */
    private void survive(SqlFailure e) {
        Failure failure = e.failure();
        if (failure.getRolledBack() || failure.getCode() == 0) {
            throw e;
        }
        outcomes.add(Outcomes.error(failure.getCode(), failure.getMessage()));
    }

    private static Statement statement(String sql) {
        return Statement.newBuilder().setSql(sql).setAnyResult(true).build();
    }

    private void addAll(List<Result> results) {
        Conversions.results(results).forEach(this::add);
    }

    private void add(SqlResult result) {
        boolean hasRows = TransactionPlan.returnsRows(plan.statements().get(outcomes.size()));
        outcomes.add(hasRows ? rows(result.rows()) : Outcomes.changed(result.changed()));
    }

    private static String rows(List<SqlRow> rows) {
        return Outcomes.rows(rows.stream().map(SqlRow::values).toList());
    }

    private static String error(SqlException e) {
        return Outcomes.error(
                e.getCause() instanceof SQLiteException cause ? cause.getResultCode().code : 0, message(e));
    }

    private static String message(SqlException e) {
        return String.valueOf(e.getMessage());
    }
}
