package dev.multipaxos.sql.effects;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.multipaxos.sql.proto.SqlProto.Receipt;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Settings;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.LargeStack;
import dev.multipaxos.sql.sqlite.SqlLimits;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.NestingDepth;
import dev.multipaxos.sql.text.ParsedStatement;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.sqlite.ProgressHandler;
import org.sqlite.SQLiteCommitListener;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteLimits;

/**
 * The leader's connection for executing transactions. All transactions of a batch share one SQLite transaction, which
 * is always rolled back: the leader applies the batch from the log like every other member. One thread at a time uses a
 * workspace.
 */
public final class Workspace implements AutoCloseable {
    private static final int INSTRUCTIONS = 1_000; // SQLite VM instructions between two checks for an interruption

    private final StatementCache statements;
    private final ChangeTracker tracker;
    private final CommitGuard guard;
    private final RepeatableFunctions functions;

    private @Nullable Catalog catalog;
    private @Nullable VolatilePrograms programs;
    private boolean tracking; // whether the capture triggers match the schema
    private boolean schemaChanged; // whether a transaction has changed the main or the temporary schema
    private boolean open;
    private Settings settings = Settings.getDefaultInstance(); // the connection's current state
    private long lastRowid;
    private long changes;
    private BooleanSupplier interrupted = () -> false;
    private Runnable whileBusy = () -> {};

    public Workspace(Path file) throws SQLException {
        Connection connection = Connections.writer(file);
        try {
            statements = new StatementCache(connection);
            tracker = new ChangeTracker(statements);
            functions = new RepeatableFunctions(connection, System::currentTimeMillis);
            LargeStack.limitPatterns((SQLiteConnection) connection);
            ((SQLiteConnection) connection).setLimit(SQLiteLimits.SQLITE_LIMIT_LENGTH, SqlLimits.VALUE_BYTES);
            ProgressHandler.setHandler(connection, INSTRUCTIONS, new ProgressHandler() {
                @Override
                protected int progress() {
                    whileBusy.run();
                    return interrupted.getAsBoolean() ? 1 : 0;
                }
            });
            ((SQLiteConnection) connection).addCommitListener(new SQLiteCommitListener() {
                @Override
                public void onCommit() {}

                @Override
                public void onRollback() {
                    open = false;
                }
            });
            guard = new CommitGuard(statements);
        } catch (SQLException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    /**
     * Begins a batch.
     *
     * @param changesSchema whether the first transaction changes the schema. If so, the triggers that capture changed
     *     rows are installed later, and only if they are needed
     * @return the number of the last applied batch
     */
    public long begin(boolean foreignKeysOff, boolean changesSchema) throws SQLException {
        if (foreignKeysOff != settings.getForeignKeysOff()) {
            statements.runOnce("PRAGMA foreign_keys=" + !foreignKeysOff);
            settings = settings.toBuilder().setForeignKeysOff(foreignKeysOff).build();
        }
        if (!tracking && !changesSchema) {
            tracker.install(catalog());
            tracking = true;
        }
        statements.run("BEGIN IMMEDIATE");
        open = true;
        return statements.value("SELECT batch FROM paxos_format").getInteger();
    }

    /** {@return whether the batch's transaction is open} SQLite rolls it back after some errors. */
    public boolean isOpen() {
        return open;
    }

    /** {@return whether this workspace must be closed after the current batch} */
    public boolean isSchemaChanged() {
        return schemaChanged;
    }

    /**
     * {@return whether running a statement again on the same rows may have another result or effect} This does not
     * cover {@link #mayHaveDrawnRowid}.
     */
    public boolean isVolatile(ParsedStatement statement, int parameters) throws SQLException {
        if (statement.kind() != ParsedStatement.Kind.QUERY && !statement.kind().changesRows()) {
            return false;
        } else if (statement.isVolatile() || statement.isPragma()) {
            return true;
        } else if (!catalog().isVolatile()) {
            return false;
        }
        if (programs == null) {
            programs = new VolatilePrograms(statements);
        }
        return programs.isVolatile(statement.text(), parameters, settings);
    }

    /**
     * Runs work that compiles or executes a statement, on a stack that is large enough for the statement.
     *
     * @throws dev.multipaxos.sql.sqlite.SqlFailure if the statement nests too deeply
     */
    public <T> T onStackFor(Statement statement, ParsedStatement parsed, LargeStack.Work<T> work) throws SQLException {
        // Every member repeats a schema change on its apply thread.
        int limit = parsed.kind().changesSchema() ? NestingDepth.ORDINARY_LEVELS_MAX : NestingDepth.LEVELS_MAX;
        return LargeStack.isNeeded(statement, catalog().nesting().check(parsed.text(), limit))
                ? LargeStack.run((SQLiteConnection) statements.connection(), work)
                : work.run();
    }

    /** {@return whether SQLite may have chosen a rowid at random in the last statement that changed rows} */
    public boolean mayHaveDrawnRowid() throws SQLException {
        return tracker.hasChangedTableWithLastRowid();
    }

    /** Makes the statements that follow draw their times and ids through a transaction's record. */
    public void drawFrom(DrawnValues values) {
        functions.drawFrom(values);
    }

    /** Sets a task that runs regularly while SQLite works on this connection. The task must not use it. */
    public void whileBusy(Runnable task) {
        whileBusy = task;
    }

    /**
     * {@return the receipt of a caller's latest transaction; null if there is none, or if it is older than the given
     * transaction}
     */
    public @Nullable Receipt receipt(long caller, long transaction) throws SQLException {
        Row row = statements
                .get("SELECT number, response FROM paxos_receipt WHERE caller = ? AND number >= ?")
                .first(List.of(Cells.of(caller), Cells.of(transaction)));
        try {
            return row == null
                    ? null
                    : Receipt.newBuilder()
                            .setTransaction(row.getCells(0).getInteger())
                            .setResponse(Response.parseFrom(row.getCells(1).getBlob()))
                            .build();
        } catch (InvalidProtocolBufferException e) {
            throw new SQLException("the table paxos_receipt is corrupt", e);
        }
    }

    public boolean isMigrated(String id) throws SQLException {
        return statements
                .value("SELECT 1 FROM paxos_migration WHERE id = ?", Cells.of(id))
                .hasInteger();
    }

    /** Ends the batch. */
    public void rollback() throws SQLException {
        tracker.clear();
        if (open) {
            statements.run("ROLLBACK");
            open = false;
        }
    }

    /** Gives the connection a caller's settings, except for foreign keys, which are fixed for the batch. */
    void use(Settings wanted) throws SQLException {
        if (wanted.getRecursiveTriggers() != settings.getRecursiveTriggers()
                || wanted.getLegacyAlterTable() != settings.getLegacyAlterTable()) {
            statements.runOnce("PRAGMA recursive_triggers=" + wanted.getRecursiveTriggers());
            statements.runOnce("PRAGMA legacy_alter_table=" + wanted.getLegacyAlterTable());
            settings = wanted.toBuilder()
                    .setForeignKeysOff(settings.getForeignKeysOff())
                    .build();
        }
    }

    Settings settings() {
        return settings;
    }

    long changes() {
        return changes;
    }

    void setChanges(long count) {
        changes = count;
    }

    /**
     * Makes SQLite's changes() return the row count of the caller's last write, if the statement may use that value.
     * The connection is shared, so it may hold the count of another caller's write. The function cannot simply be
     * overridden, because inside a trigger it must count the rows of the trigger's own statements.
     */
    void restoreChanges(ParsedStatement statement) throws SQLException {
        if ((statement.kind() == ParsedStatement.Kind.DROP_TABLE // A DROP may leave changes() as it was.
                        || catalog().countsChanges()
                        || statement.countsChanges())
                && statements.database().changes() != changes) {
            guard.setChanges(changes, lastRowid);
        }
    }

    void setLastRowid(long rowid) throws SQLException {
        if (rowid != lastRowid) {
            guard.setLastRowid(rowid);
            lastRowid = rowid;
        }
    }

    /** Sets changes() and last_insert_rowid(), whatever has run on the connection since they were last read. */
    void restoreCounters(long count, long rowid) throws SQLException {
        guard.setLastRowid(rowid);
        guard.setChanges(count, rowid);
        changes = count;
        lastRowid = rowid;
    }

    /** Reads last_insert_rowid() after a statement that may have changed it. */
    void readLastRowid() throws SQLException {
        lastRowid = statements.value("SELECT last_insert_rowid()").getInteger();
    }

    long lastRowid() {
        return lastRowid;
    }

    void interruptWhen(BooleanSupplier condition) {
        interrupted = condition;
    }

    StatementCache statements() {
        return statements;
    }

    RepeatableFunctions functions() {
        return functions;
    }

    ChangeTracker tracker() {
        return tracker;
    }

    CommitGuard guard() {
        return guard;
    }

    Catalog catalog() throws SQLException {
        if (catalog == null) {
            catalog = new Catalog(statements);
        }
        return catalog;
    }

    /** Makes sure that changed rows are captured. */
    void track() throws SQLException {
        if (!tracking) {
            schemaChanged = true;
            tracker.install(catalog());
            tracking = true;
        }
    }

    /** Forgets what is known about the schema, because it is changing or a change is being rolled back. */
    void invalidateSchema() throws SQLException {
        schemaChanged = true;
        tracking = false;
        catalog = null;
        programs = null;
        statements.clear();
    }

    @Override
    public void close() throws SQLException {
        try {
            statements.connection().close();
        } finally {
            guard.close();
        }
    }
}
