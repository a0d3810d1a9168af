package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.SqlText;
import java.sql.SQLException;

/**
 * Runs a statement that may change rows, so that the {@link ChangeTracker} misses none of them.
 *
 * <p>{@link RowVersions} accounts for a replaced row through the row that replaces it. But a foreign key action runs
 * between the deletion and the write, and can prevent the write: it can delete the row that is being updated, or end
 * the statement with FAIL. If the tracker has seen such an interruption, the statement is undone and runs again after
 * the whole table has been copied for comparison.
 */
final class ObservedWrite {
    /** One execution of the statement. */
    interface Run {
        Result run() throws SQLException;
    }

    private ObservedWrite() {}

    /**
     * Runs a statement.
     *
     * @param catalog the schema before the statement
     */
    static Result run(Workspace workspace, Catalog catalog, ParsedStatement parsed, Run statement) throws SQLException {
        ChangeTracker tracker = workspace.tracker();
        // The statements in triggers inherit a conflict clause, so it can apply to any table.
        boolean replacesAnywhere = parsed.replaces() || catalog.hasReplacingTrigger();
        tracker.beginStatement(replacesAnywhere);
        if (!(replacesAnywhere || catalog.hasReplacingTable())
                || !catalog.hasForeignKeys()
                || workspace.settings().getForeignKeysOff()) {
            return statement.run();
        }
        long changes = workspace.changes();
        long lastRowid = workspace.lastRowid();
        workspace.statements().run("SAVEPOINT paxos_statement");
        try {
            Result result = statement.run();
            if (keep(workspace, tracker.hasInterruptedWrite(false))) {
                return result;
            }
        } catch (SqlFailure e) {
            if (e.failure().getRolledBack()) {
                throw e; // The caller rolls back to an earlier savepoint.
            }
            boolean mayKeepChanges =
                    catalog.hasFailClause() || SqlText.folded(parsed.text()).contains("fail");
            if (keep(workspace, mayKeepChanges && tracker.hasInterruptedWrite(true))) {
                throw e;
            }
        }
        tracker.copyInterruptedTables();
        workspace.restoreCounters(changes, lastRowid);
        return run(workspace, catalog, parsed, statement); // Each repetition has copied another table.
    }

    /** Ends the statement's savepoint, and returns whether the statement's changes remain. */
    private static boolean keep(Workspace workspace, boolean wasInterrupted) throws SQLException {
        StatementCache statements = workspace.statements();
        if (wasInterrupted) {
            statements.run("ROLLBACK TO paxos_statement");
        }
        statements.run("RELEASE paxos_statement");
        return !wasInterrupted;
    }
}
