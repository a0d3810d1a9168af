package dev.multipaxos.sql;

import dev.multipaxos.sql.proto.SqlProto.Answer;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Sequence;
import dev.multipaxos.sql.proto.SqlProto.Step;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides in the order of the log whether a transaction may take effect, and lets it. Every member comes to the same
 * answer, since all that it looks at is replicated: the command, the rows, the schema, and when tables changed last.
 */
final class Certification {
    private final Statements statements;
    private final LastChanges lastChanges;
    private final Moments moments;

    Certification(Statements statements, LastChanges lastChanges, Moments moments) {
        this.statements = statements;
        this.lastChanges = lastChanges;
        this.moments = moments;
    }

    /**
     * Carries a transaction out, or says why not.
     *
     * @throws SQLException if this member's database fails; that is nobody else's answer, so the node must stop
     */
    Answer execute(long slot, Schema schema, Commit commit) throws SQLException {
        if (commit.getSchema() != schema.number()) {
            return conflict("the schema has changed");
        }
        String problem = problem(schema, commit);
        if (problem != null) {
            return refused(problem);
        }
        // All of this comes before the first write, since each write changes what later steps would be compared with.
        for (int table : commit.getReliedOnList()) {
            if (lastChanges.of(schema.tables().get(table)) > commit.getBaseSlot()) {
                return conflict("something in " + schema.tables().get(table).name() + " has changed");
            }
        }
        for (Step step : commit.getStepsList()) {
            Table table = schema.tables().get(step.getTable());
            if (!step.getBefore().isEmpty() && !isAsBefore(table, step)) {
                return conflict(table.describe(step.getKey()) + " has changed");
            }
        }
        for (Sequence sequence : commit.getSequencesList()) {
            Table table = schema.tables().get(sequence.getTable());
            if (Sequences.last(statements, table) != sequence.getLast()) {
                return conflict(table.name() + " has given the same key to others");
            }
        }
        return write(slot, schema, commit.getStepsList());
    }

    /** A member's rehearsal makes no such command; a client of its own making might. */
    private static @Nullable String problem(Schema schema, Commit commit) {
        int tables = schema.tables().size();
        for (int table : commit.getReliedOnList()) {
            if (table < 0 || table >= tables) {
                return "there is no table " + table;
            }
        }
        for (Sequence sequence : commit.getSequencesList()) {
            int table = sequence.getTable();
            if (table < 0 || table >= tables || !schema.tables().get(table).isSequenced()) {
                return "table " + table + " gives no keys";
            }
        }
        for (Step step : commit.getStepsList()) {
            if (step.getTable() < 0 || step.getTable() >= tables) {
                return "there is no table " + step.getTable();
            }
            Table table = schema.tables().get(step.getTable());
            int columns = table.columns().size();
            if (step.hasKey()
                    ? step.getKey().getCellsCount() != table.key().size()
                            || step.getColumnsList().stream().anyMatch(column -> column < 0 || column >= columns)
                    : step.getValuesCount() != columns) {
                return "a row does not fit into " + table.name();
            }
        }
        return null;
    }

    private boolean isAsBefore(Table table, Step step) throws SQLException {
        PreparedStatement select = statements.get(table.selectRow());
        Cells.bind(select, step.getKey().getCellsList());
        try (ResultSet rows = select.executeQuery()) {
            return rows.next()
                    && Cells.digest(Cells.readRow(rows, table.columns().size())).equals(step.getBefore());
        }
    }

    private Answer write(long slot, Schema schema, List<Step> steps) throws SQLException {
        boolean several = steps.size() > 1; // one statement is all or nothing by itself
        if (several) {
            statements.run("SAVEPOINT paxos_steps");
        }
        try {
            for (Step step : steps) {
                write(schema.tables().get(step.getTable()), step);
                moments.reached("a step is written");
            }
        } catch (SQLException e) {
            if (!Connections.isConstraint(e)) {
                throw e;
            }
            if (several) {
                statements.run("ROLLBACK TO paxos_steps");
                statements.run("RELEASE paxos_steps");
            }
            return refused(Connections.says(e));
        }
        if (several) {
            statements.run("RELEASE paxos_steps");
        }
        for (Step step : steps) {
            Table table = schema.tables().get(step.getTable());
            lastChanges.changed(table, slot);
            if (step.getDeleted()) {
                table.followers()
                        .forEach(follower -> lastChanges.changed(schema.tables().get(follower), slot));
            }
        }
        return Answer.newBuilder().setCommitted(slot).build();
    }

    private void write(Table table, Step step) throws SQLException {
        if (!step.hasKey()) {
            run(table.insert(), step.getValuesList(), List.of());
        } else if (step.getDeleted()) {
            run(table.delete(), List.of(), step.getKey().getCellsList()); // a foreign key may have done it already
        } else if (step.getColumnsCount() > 0) {
            run(
                    table.update(step.getColumnsList()),
                    step.getValuesList(),
                    step.getKey().getCellsList());
        }
    }

    private void run(String sql, List<Cell> values, List<Cell> key) throws SQLException {
        PreparedStatement statement = statements.get(sql);
        Cells.bind(statement, values);
        for (int i = 0; i < key.size(); i++) {
            Cells.bind(statement, values.size() + i + 1, key.get(i));
        }
        statement.executeUpdate();
    }

    private static Answer conflict(String what) {
        return Answer.newBuilder().setConflict(what).build();
    }

    private static Answer refused(String why) {
        return Answer.newBuilder().setRefused(why).build();
    }
}
