package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.proto.SqlProto.Effect;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Migrate;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Settings;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.Prepared;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.sqlite.SqlLimits;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.ParsedStatement.Kind;
import dev.multipaxos.sql.text.Pragmas;
import dev.multipaxos.sql.text.SqlText;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes one transaction on the leader, in a savepoint of the {@link Workspace}. Its effects are appended to the
 * batch that will be proposed. If a method throws a {@link SqlFailure} that is marked as rolled back, the caller must
 * call {@link #abort}.
 */
public final class RecordedTransaction {
    private static final int CACHED_BYTES_MAX = 16 << 10;
    private static final String SEQUENCES =
            "SELECT json_group_array(json_array(rowid, name, seq)) FROM main.sqlite_sequence";

    /** A savepoint of the application, with the size of the effects at its start. */
    private record Savepoint(String name, long position) {}

    private final Workspace workspace;
    private final StatementCache statements;
    private final ChangeTracker tracker;
    private final EffectLog log;
    private final long start;
    private final @Nullable Migrate migration;
    private final List<Savepoint> savepoints = new ArrayList<>();
    private final DropCascades cascades = new DropCascades();
    private boolean wrote;
    private boolean defersKeys;
    private boolean changedSequencedTable;

    /**
     * Begins a transaction.
     *
     * @param migration the migration that the transaction marks as applied; null for an ordinary transaction
     */
    public RecordedTransaction(Workspace workspace, EffectLog log, Settings settings, @Nullable Migrate migration)
            throws SQLException {
        this.workspace = workspace;
        this.statements = workspace.statements();
        this.tracker = workspace.tracker();
        this.log = log;
        this.start = log.size();
        this.migration = migration;
        workspace.use(settings);
        workspace.setLastRowid(settings.getLastRowid());
        workspace.setChanges(settings.getChanges());
        statements.run("SAVEPOINT paxos_transaction");
    }

    /**
     * {@return the contents of the table sqlite_sequence, encoded as text for an effect; empty if there is no such
     * table}
     */
    public static String sequences(Workspace workspace) throws SQLException {
        return workspace.catalog().hasSequences()
                ? workspace.statements().value(SEQUENCES).getText()
                : "";
    }

    public boolean hasWritten() {
        return wrote;
    }

    /** {@return whether applying the effects may change sqlite_sequence} */
    public boolean hasChangedSequencedTable() {
        return changedSequencedTable;
    }

    /**
     * Executes a statement.
     *
     * @param rows limits the size of the returned rows
     * @param interrupted is polled while the statement runs, and stops it
     * @throws SqlFailure if the statement fails
     * @throws SQLException if the workspace fails
     */
    public Result execute(Statement statement, ParsedStatement parsed, ResultBudget rows, BooleanSupplier interrupted)
            throws SQLException {
        Kind kind = parsed.kind();
        if (statement.getDescribeOnly()) {
            return kind == Kind.QUERY || kind.changesRows()
                    ? run(statement, parsed, rows, interrupted)
                    : Result.getDefaultInstance();
        }
        wrote |= kind.writes();
        switch (kind) {
            case BEGIN, COMMIT, ROLLBACK ->
                throw SqlFailure.refused("transaction control statements are not allowed here: the transaction commits"
                        + " when its function or batch ends, and rolls back if that fails ("
                        + SqlText.shown(parsed.text())
                        + ")");
            case SETTING -> {
                return setting(statement, parsed, rows);
            }
            case SAVEPOINT, RELEASE, ROLLBACK_TO -> {
                return savepoint(statement, parsed, rows);
            }
            case QUERY -> {
                return run(statement, parsed, rows, interrupted);
            }
            case INSERT, UPDATE -> {
                workspace.track();
                Result result = ObservedWrite.run(
                        workspace, workspace.catalog(), parsed, () -> run(statement, parsed, rows, interrupted));
                if (tracker.isLarge()) {
                    flush();
                }
                return result;
            }
            default -> {
                return changeSchema(statement, parsed, rows, interrupted);
            }
        }
    }

    private Result run(Statement statement, ParsedStatement parsed, ResultBudget rows, BooleanSupplier interrupted)
            throws SQLException {
        Kind kind = parsed.kind();
        boolean keep = (kind == Kind.QUERY || kind.changesRows())
                && statement.getSerializedSize() <= CACHED_BYTES_MAX
                && !parsed.isPragma();
        Prepared prepared = null;
        Result.Builder result;
        boolean started = false;
        workspace.interruptWhen(interrupted);
        try {
            prepared = statements.get(parsed.text());
            Result head = prepared.check(statement);
            if (statement.getDescribeOnly()) {
                return head;
            }
            result = head.toBuilder();
            if (!kind.changesSchema()) {
                workspace.restoreChanges(parsed);
            }
            workspace.functions().beginStatement();
            started = true;
            for (boolean more = prepared.start(statement.getArgumentsList()); more; more = prepared.next()) {
                if (!statement.getDiscardRows()) {
                    Row row = prepared.row(rows.heap());
                    rows.add(row);
                    result.addRows(row);
                }
            }
        } catch (SQLException e) {
            throw failure(e, statement);
        } catch (SqlFailure e) {
            // If the failed statement has started to write, roll the whole transaction back. SQLite keeps the changes
            // of a statement whose rows are not read to the end.
            throw started && kind.writes() ? e.rolledBack() : e;
        } finally {
            workspace.interruptWhen(() -> false);
            if (prepared != null) {
                prepared.reset();
            }
            if (!keep) {
                statements.forget(parsed.text());
            }
            if (started && (kind.changesRows() || kind == Kind.DROP_TABLE)) {
                workspace.setChanges(statements.database().changes());
            }
            if (kind == Kind.INSERT && started) {
                workspace.readLastRowid();
            }
        }
        if (kind.changesRows()) {
            long changed = workspace.changes();
            result.setChanged(statement.getQuery() && !statement.getAnyResult() ? 0 : changed);
        }
        if (kind == Kind.INSERT && statement.getAnyResult()) {
            result.setLastRowid(workspace.lastRowid());
        }
        return result.build();
    }

    private SqlFailure failure(SQLException error, Statement statement) {
        if (tracker.isOverflowing()) {
            return new SqlFailure(
                            Failure.Kind.TOO_LARGE,
                            "one statement changes more rows than the leader can track in an eighth of its heap (-Xmx):"
                                    + " split the statement (" + SqlText.shown(statement.getSql()) + ")")
                    .rolledBack();
        }
        SqlFailure failure = Connections.isTooBig(error)
                ? valueTooLarge(statement.getSql())
                : SqlFailure.of(error, statement.getSql());
        return workspace.isOpen() ? failure : failure.rolledBack();
    }

    private static SqlFailure valueTooLarge(String sql) {
        return new SqlFailure(
                Failure.Kind.TOO_LARGE,
                "a value or row is larger than " + SqlLimits.VALUE_BYTES
                        + " bytes, the limit of the leader (64 MiB, or a"
                        + " sixteenth of its heap if that is less): use smaller values (" + SqlText.shown(sql) + ")");
    }

    private Result setting(Statement statement, ParsedStatement pragma, ResultBudget rows) throws SQLException {
        if (!pragma.value().isEmpty()) {
            if (pragma.name().equals(Pragmas.FOREIGN_KEYS)
                    && pragma.value().equals("0") != workspace.settings().getForeignKeysOff()) {
                throw SqlFailure.refused("foreign keys cannot be switched inside a transaction: use a migration that"
                        + " begins with this pragma, or PRAGMA defer_foreign_keys=ON (" + SqlText.shown(pragma.text())
                        + ")");
            }
            defersKeys |= pragma.name().equals(Pragmas.DEFER_FOREIGN_KEYS);
            workspace.use(Pragmas.changed(workspace.settings(), pragma));
        }
        return run(statement, pragma, rows, () -> false);
    }

    private Result savepoint(Statement statement, ParsedStatement parsed, ResultBudget rows) throws SQLException {
        if (parsed.kind() == Kind.SAVEPOINT) {
            flush(); // The effects so far must survive a rollback to this savepoint.
        }
        Result result = run(statement, parsed, rows, () -> false);
        if (parsed.kind() == Kind.SAVEPOINT) {
            savepoints.add(new Savepoint(parsed.name(), log.size()));
            return result;
        }
        int index = savepoints.size() - 1;
        while (!savepoints.get(index).name().equals(parsed.name())) {
            index--;
        }
        if (parsed.kind() == Kind.ROLLBACK_TO) {
            discardFrom(savepoints.get(index++).position());
        }
        savepoints.subList(index, savepoints.size()).clear();
        return result;
    }

    private void discardFrom(long position) throws SQLException {
        log.truncate(position);
        tracker.clear();
        cascades.discardFrom(position);
        if (workspace.isSchemaChanged()) {
            workspace.invalidateSchema();
        }
    }

    private Result changeSchema(
            Statement statement, ParsedStatement parsed, ResultBudget rows, BooleanSupplier interrupted)
            throws SQLException {
        flush();
        workspace.restoreChanges(parsed); // This reads the catalog, so it must precede the invalidation.
        Catalog before = workspace.catalog();
        if (parsed.kind() == Kind.DROP_TABLE && !workspace.settings().getForeignKeysOff()) {
            workspace.track(); // Dropping a table runs the foreign key actions of its children.
            // Mark all rows as changed. A trigger or constraint with the FAIL action can stop the DROP, and leave the
            // table with some rows deleted.
            if (before.hasFailClause()) {
                tracker.markAll(before, parsed.name());
            }
        } else if (parsed.kind() == Kind.ALTER || parsed.kind() == Kind.DROP_COLUMN) {
            tracker.uninstall(parsed.name());
        }
        workspace.invalidateSchema();
        Result result = parsed.kind() == Kind.DROP_TABLE
                ? ObservedWrite.run(workspace, before, parsed, () -> run(statement, parsed, rows, interrupted))
                : run(statement, parsed, rows, interrupted);
        long position = log.size();
        try {
            SchemaChange.record(parsed, before, workspace, log);
        } catch (SqlFailure e) {
            throw e.rolledBack();
        } catch (SQLException e) {
            throw failure(e, statement).rolledBack();
        }
        if (parsed.kind() == Kind.DROP_TABLE) {
            cascades.dropped(parsed.name(), tracker.dropped(parsed.name()), workspace.catalog(), position);
            flush();
        }
        return result;
    }

    /**
     * Appends the remaining effects, and returns the size of the transaction's effects.
     *
     * @throws SqlFailure if they are too large
     */
    public long effectBytes() throws SQLException {
        flush();
        return log.size() - start;
    }

    private void flush() throws SQLException {
        try {
            changedSequencedTable |= tracker.flush(log);
        } catch (SqlFailure e) {
            throw e.rolledBack();
        } catch (SQLException e) {
            if (Connections.isTooBig(e)) {
                throw valueTooLarge("COMMIT").rolledBack();
            }
            throw e;
        }
    }

    /**
     * Checks what a commit would check.
     *
     * @throws SqlFailure if the transaction cannot commit now
     */
    public void checkCommit() throws SQLException {
        if (wrote
                && (defersKeys
                        || workspace.isSchemaChanged()
                        || workspace.catalog().hasDeferredKeys())) {
            try {
                workspace.guard().checkDeferredKeys();
            } catch (SQLException e) {
                throw SqlFailure.of(e, "COMMIT").rolledBack();
            }
        }
        cascades.check();
    }

    /**
     * Checks that the transaction can commit, appends its remaining effects, and releases its savepoint.
     *
     * @throws SqlFailure if the transaction cannot commit
     */
    public void finish() throws SQLException {
        checkCommit();
        flush();
        if (migration != null) {
            log.append(Effect.newBuilder().setMigration(migration).build());
        }
        release();
    }

    /** Undoes the transaction, and discards its effects. */
    public void abort() throws SQLException {
        discardFrom(start);
        if (workspace.isOpen()) {
            statements.run("ROLLBACK TO paxos_transaction");
            release();
        }
    }

    private void release() throws SQLException {
        statements.run("RELEASE paxos_transaction");
        if (defersKeys) {
            statements.runOnce("PRAGMA defer_foreign_keys=OFF");
        }
    }
}
