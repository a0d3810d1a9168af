package dev.multipaxos.sql;

import dev.multipaxos.sql.proto.SqlProto.Cell;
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
 * What a transaction does while it is tried out on one member, on the apply thread between two slots. SQLite takes all
 * of it back; the rows that {@link Recorder} heard of are what the members then agree on.
 */
final class Rehearsal implements Sql {
    private final Thread thread = Thread.currentThread();
    private final Statements statements;
    private final Recorder recorder;
    private final Schema schema;
    private final Effort effort;
    private final boolean readOnly;
    private final DB database;
    private final Set<Integer> reliedOn = new HashSet<>();

    private boolean over;
    private @Nullable String failure; // SQLite may have taken back more than the statement

    /**
     * Begins.
     *
     * @param readOnly whether nothing may be written
     */
    Rehearsal(Statements statements, Recorder recorder, Schema schema, Effort effort, boolean readOnly) {
        this.statements = statements;
        this.recorder = recorder;
        this.schema = schema;
        this.effort = effort;
        this.readOnly = readOnly;
        this.database = ((SQLiteConnection) statements.connection()).getDatabase();
    }

    /** {@return the numbers of the tables that must not change} */
    Set<Integer> reliedOn() {
        return reliedOn;
    }

    /** {@return what failed so that nothing can follow it; null if nothing did} */
    @Nullable
    String failure() {
        return failure;
    }

    void end() {
        over = true;
    }

    @Override
    public List<SqlRow> query(String sql, @Nullable Object... arguments) {
        return run(
                sql,
                Cells.ofArguments(arguments),
                outcome -> outcome.checked(true).toRows());
    }

    @Override
    public long queryLong(String sql, @Nullable Object... arguments) {
        return run(sql, Cells.ofArguments(arguments), Rehearsal::number);
    }

    private static long number(Outcome outcome) {
        List<List<Cell>> rows = outcome.checked(true).rows();
        if (rows.size() != 1 || rows.get(0).size() != 1 || !rows.get(0).get(0).hasInteger()) {
            String found = rows.size() != 1
                    ? rows.size() + " rows"
                    : rows.get(0).size() != 1
                            ? rows.get(0).size() + " columns"
                            : Cells.describe(Cells.value(rows.get(0).get(0)));
            throw new SqlException.Failed(
                    "one whole number was asked for, and found were " + found + " (" + SqlText.shown(outcome.sql())
                            + ")",
                    null);
        }
        return rows.get(0).get(0).getInteger();
    }

    @Override
    public long update(String sql, @Nullable Object... arguments) {
        return run(
                sql,
                Cells.ofArguments(arguments),
                outcome -> outcome.checked(false).changed());
    }

    @Override
    public void relyOn(String table) {
        check();
        Table found = schema.table(table.strip());
        if (found == null) {
            throw new SqlException.Failed("relyOn: no such table: " + table, null);
        }
        reliedOn.add(found.index());
    }

    private void check() {
        if (over || Thread.currentThread() != thread) {
            throw new IllegalStateException(
                    "this Sql belongs to a transaction that " + (over ? "has ended" : "runs on another thread")
                            + ": use it only inside the function that it was given to");
        } else if (failure != null) {
            throw new SqlException.Failed(
                    "a statement before has failed, and the transaction cannot go on: " + failure, null);
        }
    }

    /** Runs a statement, and has its caller look at what came of it. */
    <T> T run(String sql, List<Cell> arguments, Function<Outcome, T> caller) {
        check();
        effort.begin();
        PreparedStatement statement = prepare(sql);
        int reported = recorder.count();
        try {
            long before = database.total_changes();
            Outcome outcome = Outcome.of(sql, statement, arguments, effort);
            if (database.total_changes() - before > recorder.count() - reported) {
                failure = SqlText.shown(sql);
                throw new SqlException.Refused(
                        "this changes rows that are SQLite's own, and would not reach the other members (" + failure
                                + ")");
            } else if (readOnly && recorder.count() > reported) {
                throw new SqlException.Refused(
                        "this writes, where only reading is possible (" + SqlText.shown(sql) + ")");
            }
            return caller.apply(outcome);
        } catch (SqlException e) {
            if (recorder.count() > reported) {
                failure = e.getMessage(); // its caller may go on, but what it has changed is there
            }
            throw e;
        } catch (SQLException e) {
            recorder.backTo(reported);
            forget(sql, e);
            throw failed(sql, e);
        }
    }

    private PreparedStatement prepare(String sql) {
        if (!statements.has(sql)) {
            Permitted.inTransaction(sql);
        }
        try {
            return statements.get(sql);
        } catch (SQLException e) {
            throw new SqlException.Failed(Connections.says(e) + " (" + SqlText.shown(sql) + ")", e);
        }
    }

    private void forget(String sql, SQLException because) {
        try {
            statements.forget(sql);
        } catch (SQLException e) {
            because.addSuppressed(e);
        }
    }

    private SqlException failed(String sql, SQLException e) {
        String shown = " (" + SqlText.shown(sql) + ")";
        if (Connections.isConstraint(e)) {
            return new SqlException.Constraint(Connections.says(e) + shown, e);
        }
        String says = effort.isSpent()
                ? "the transaction does more than a member can do between two commands: read or change less at a time, with an index if"
                        + " one is missing, or use read(…), which holds up nobody"
                : Connections.says(e);
        if (!(Connections.isMistake(e) && SqlText.statements(sql).get(0).verb().equals("SELECT"))) {
            failure = says + shown;
        }
        return new SqlException.Failed(says + shown, e);
    }
}
