package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Sequence;
import dev.multipaxos.sql.proto.SqlProto.Step;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.store.CrashPoints;
import dev.multipaxos.util.OneLineLog;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides in log order whether a transaction may commit, and applies its writes. The command holds the rows that the
 * transaction changed on one member. Every member reaches the same decision, because all inputs are replicated: the
 * command, the rows, the schema, and the slot of each table's last change.
 */
final class Certification {
    private static final OneLineLog LOG = OneLineLog.of(Certification.class);

    private final Statements statements;
    private final LastChanges lastChanges;
    private final ForeignKeyEmulator foreignKeys;
    private final CrashPoints crashPoints;
    private long reportedSchema;

    Certification(
            Statements statements, LastChanges lastChanges, ForeignKeyEmulator foreignKeys, CrashPoints crashPoints) {
        this.statements = statements;
        this.lastChanges = lastChanges;
        this.foreignKeys = foreignKeys;
        this.crashPoints = crashPoints;
    }

    /**
     * Applies a transaction, or returns why it was rejected.
     * @throws SQLException if this member's database fails; other members would not get that result, so the node must
     *     stop
     */
    Reply execute(long slot, Schema schema, Commit commit) throws SQLException {
        if (commit.getSchema() != schema.number()) {
            reportMissingMigration(slot, schema, commit);
            return conflict("the schema has changed");
        }
        String problem = problem(schema, commit);
        if (problem != null) {
            return refused(problem);
        }
        try {
            String conflict = findConflict(schema, commit);
            if (conflict != null) {
                return conflict(conflict);
            }
        } catch (SQLException e) {
            return refused(e);
        }
        return write(slot, schema, commit.getStepsList());
    }

    /**
     * Describes the transaction's first conflict, or returns null. This must run before the first write, because the
     * check compares the command with the stored rows, and each write changes those rows.
     */
    private @Nullable String findConflict(Schema schema, Commit commit) throws SQLException {
        for (int table : commit.getReliedOnList()) {
            if (lastChanges.of(schema.tables().get(table)) > commit.getBaseSlot()) {
                return "something in " + schema.tables().get(table).name() + " has changed";
            }
        }
        for (Step step : commit.getStepsList()) {
            Table table = schema.tables().get(step.getTable());
            if (!step.getBefore().isEmpty() && !isAsBefore(table, step)) {
                return table.describe(step.getKey()) + " has changed";
            }
        }
        for (Sequence sequence : commit.getSequencesList()) {
            Table table = schema.tables().get(sequence.getTable());
            if (Sequences.last(statements, table) != sequence.getLast()) {
                return table.name() + " has given the same key to others";
            }
        }
        return null;
    }

    /** Logs an error if this member lacks a migration that had been applied on the member that ran the transaction. */
    private void reportMissingMigration(long slot, Schema schema, Commit commit) {
        if (commit.getSchema() > schema.number() && commit.getSchema() != reportedSchema) {
            reportedSchema = commit.getSchema();
            LOG.error(
                    "replicas have diverged: the transaction in slot {} ran after {} migrations, but this"
                            + " member has applied {}. Compare the table paxos_migration on all members, and replace"
                            + " the members that differ from the majority",
                    slot,
                    commit.getSchema(),
                    schema.number());
        }
    }

    /** Validates a command. A custom client may have proposed an invalid one. */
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

    private Reply write(long slot, Schema schema, List<Step> steps) throws SQLException {
        // Use a savepoint for several writes or a cascading delete. A single-row write is atomic by itself, but a
        // failed cascade may not be, and an emulated foreign key fails after its statement.
        boolean several = foreignKeys.start()
                || steps.size() > 1
                || steps.stream()
                        .anyMatch(step -> step.getDeleted()
                                && !schema.tables()
                                        .get(step.getTable())
                                        .followers()
                                        .isEmpty());
        if (several) {
            statements.run("SAVEPOINT paxos_steps");
        }
        try {
            for (Step step : steps) {
                write(schema.tables().get(step.getTable()), step);
                foreignKeys.endStatement();
                crashPoints.reached("a step is written");
            }
        } catch (SQLException e) {
            Reply refusal = refused(e);
            if (several) {
                statements.run("ROLLBACK TO paxos_steps");
                statements.run("RELEASE paxos_steps");
            }
            return refusal;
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
        return Reply.newBuilder().setCommitted(slot).build();
    }

    private void write(Table table, Step step) throws SQLException {
        if (!step.hasKey()) {
            run(table.insert(), step.getValuesList(), List.of());
        } else if (step.getDeleted()) {
            // A foreign key action may already have deleted the row.
            run(table.delete(), List.of(), step.getKey().getCellsList());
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
        try {
            statement.executeUpdate();
        } catch (SQLException e) {
            statements.forget(sql);
            throw e;
        }
        statement.clearParameters(); // the cached statement would keep the values in the heap
    }

    private static Reply conflict(String what) {
        return Reply.newBuilder().setConflict(what).build();
    }

    /** Returns an error as the command's result if every member gets the same error. Throws any other error. */
    private static Reply refused(SQLException e) throws SQLException {
        if (!Connections.isDeterministic(e)) {
            throw e;
        }
        return refused(Connections.isConstraint(e) ? Connections.message(e) : Connections.briefMessage(e));
    }

    private static Reply refused(String why) {
        return Reply.newBuilder().setRefused(why).build();
    }
}
