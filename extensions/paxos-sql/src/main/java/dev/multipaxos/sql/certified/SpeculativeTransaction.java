package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.SqlException;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.util.OneLineLog;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConnection;
import org.sqlite.core.DB;

/**
 * A transaction's trial run, which finds the rows that the transaction changes. It runs on one member, on the apply
 * thread between two slots. SQLite rolls back all its changes. The rows that {@link ChangeCapture} captured become the
 * command that is replicated.
 */
public final class SpeculativeTransaction {
    private static final OneLineLog LOG = OneLineLog.of(SpeculativeTransaction.class);
    private static final int CACHED_BYTES_MAX = 16 << 10;
    private static final int OBJECT_BYTES = 40;

    private final Thread thread = Thread.currentThread();
    private final Statements statements;
    private final ChangeCapture changeCapture;
    private final Schema schema;
    private final WorkLimit workLimit;
    private final boolean readOnly;
    private final DB database;
    private final Set<Integer> reliedOn = new HashSet<>();

    private boolean ended;
    // A failure that is recorded here ends the transaction: SQLite may have rolled back more than the statement.
    private @Nullable String failure;

    /**
     * Starts a trial run.
     * @param readOnly whether writes are forbidden
     */
    SpeculativeTransaction(
            Statements statements, ChangeCapture changeCapture, Schema schema, WorkLimit workLimit, boolean readOnly) {
        this.statements = statements;
        this.changeCapture = changeCapture;
        this.schema = schema;
        this.workLimit = workLimit;
        this.readOnly = readOnly;
        this.database = ((SQLiteConnection) statements.connection()).getDatabase();
    }

    /** {@return the tables that must not change, identified by their numbers} */
    Set<Integer> reliedOn() {
        return reliedOn;
    }

    /** {@return the failure that prevents the transaction from continuing; null if there is none} */
    @Nullable
    String failure() {
        return failure;
    }

    void end() {
        ended = true;
    }

    /** Runs a statement. */
    public Result execute(Statement statement) {
        return run(
                statement.getSql(),
                statement.getArgumentsList(),
                outcome -> outcome.checked(statement.getQuery()).toResult());
    }

    /** Records that the commit must fail with a conflict if the table has changed since this trial run. */
    public void relyOn(String table) {
        check();
        Table found = schema.table(table.strip());
        if (found == null) {
            throw new SqlException.Failed("relyOn: no such table: " + table, null);
        }
        reliedOn.add(found.index());
    }

    private void check() {
        if (ended || Thread.currentThread() != thread) {
            throw new IllegalStateException(
                    "this Sql belongs to a transaction that " + (ended ? "has ended" : "runs on another thread")
                            + ": use it only inside the function that it was given to");
        } else if (failure != null) {
            throw new SqlException.Failed(
                    "the transaction cannot continue because an earlier statement failed: " + failure, null);
        }
    }

    /** Runs a statement and applies the caller's function to its outcome. */
    private <T> T run(String sql, List<Cell> arguments, Function<Outcome, T> caller) {
        check();
        workLimit.beginStatement();
        PreparedStatement statement = prepare(sql);
        int reported = changeCapture.count();
        boolean keep = false;
        try {
            long before = database.total_changes();
            Outcome outcome = Outcome.of(sql, statement, arguments, workLimit.heap(), workLimit::add);
            keep = isSmall(outcome, arguments);
            if (database.total_changes() - before > changeCapture.count() - reported) {
                failure = SqlText.shown(sql);
                throw new SqlException.Refused(
                        "the statement changes SQLite's internal tables, which are not replicated (" + failure + ")");
            } else if (readOnly && changeCapture.count() > reported) {
                throw new SqlException.Refused(
                        "the statement writes, but only reads are allowed here (" + SqlText.shown(sql) + ")");
            }
            return caller.apply(outcome);
        } catch (SqlException e) {
            if (changeCapture.count() > reported) {
                // Forbid the commit: the caller may catch the exception, but the statement's changes remain.
                failure = e.getMessage();
            }
            throw e;
        } catch (SQLException e) {
            changeCapture.backTo(reported);
            throw failed(sql, e);
        } finally {
            workLimit.endStatement();
            if (!keep) {
                forget(sql);
            }
        }
    }

    /**
     * {@return whether a statement is small enough to cache} A cached statement keeps its text, its last arguments and
     * the names of its columns in the heap.
     */
    private static boolean isSmall(Outcome outcome, List<Cell> arguments) {
        long size = outcome.sql().length();
        for (Cell argument : arguments) {
            size += OBJECT_BYTES
                    + argument.getText().length()
                    + argument.getBlob().size();
        }
        for (String column : outcome.columns()) {
            size += OBJECT_BYTES + column.length();
        }
        return size <= CACHED_BYTES_MAX;
    }

    private PreparedStatement prepare(String sql) {
        if (!statements.has(sql)) {
            workLimit.heap().checkStatement(sql);
            StatementPolicy.inTransaction(sql);
        }
        try {
            return statements.get(sql);
        } catch (SQLException e) {
            throw new SqlException.Failed(describe(e) + " (" + SqlText.shown(sql) + ")", e);
        }
    }

    private void forget(String sql) {
        try {
            statements.forget(sql);
        } catch (SQLException e) {
            LOG.debug("cannot close the statement {}", SqlText.shown(sql), e);
        }
    }

    private SqlException failed(String sql, SQLException e) {
        String shown = " (" + SqlText.shown(sql) + ")";
        if (Connections.isConstraint(e)) {
            return new SqlException.Constraint(Connections.message(e) + shown, e);
        }
        String message = describe(e);
        if (!(Connections.isMistake(e) && SqlText.statements(sql).get(0).verb().equals("SELECT"))) {
            failure = message + shown;
        }
        return new SqlException.Failed(message + shown, e);
    }

    private String describe(SQLException e) {
        String exceeded = workLimit.exceeded();
        if (exceeded != null) {
            return exceeded;
        }
        return Connections.isTooBig(e) ? workLimit.heap().valueTooLarge() : Connections.briefMessage(e);
    }
}
