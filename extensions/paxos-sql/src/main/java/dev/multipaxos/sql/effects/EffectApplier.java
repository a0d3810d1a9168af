package dev.multipaxos.sql.effects;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Effect;
import dev.multipaxos.sql.proto.SqlProto.Migrate;
import dev.multipaxos.sql.proto.SqlProto.Receipt;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.sqlite.ProgressHandler;

/**
 * Applies the batches of the log to a member's database, inside the transaction of a slot. A batch holds the effects of
 * transactions that the leader has executed. No trigger, foreign key action, default or CHECK constraint runs, because
 * the effects already contain their results. One thread at a time uses an instance.
 */
public final class EffectApplier {
    private static final OneLineLog LOG = OneLineLog.of(EffectApplier.class);

    /**
     * How long a receipt is kept, measured by the timestamps in the log. This is far longer than any caller retries.
     */
    private static final long RECEIPT_MILLIS = TimeUnit.DAYS.toMillis(1);

    /**
     * How often old receipts are deleted, in log time. Members may do so at different batches, because only a leader
     * reads receipts, and no caller asks for one that old.
     */
    private static final long CLEANUP_MILLIS = TimeUnit.MINUTES.toMillis(1);

    private static final Set<String> SCHEMA_VERBS = Set.of("CREATE", "ALTER", "DROP", "ANALYZE", "REINDEX");
    private static final int CACHED_BYTES_MAX = 16 << 10;
    private static final int INSTRUCTIONS = 10_000; // SQLite VM instructions between two checks for a cancellation

    private final StatementCache statements;
    private final SchemaEditor editor;
    private final String engine;
    private final Map<String, TableShape> shapes = new HashMap<>();
    private final Set<String> withoutDefaults = new HashSet<>(); // the tables whose computed defaults are hidden
    private final Set<Long> undatedReceipts = new HashSet<>(); // the callers whose receipts were applied ahead
    private long batch;
    private long appliedNanos = System.nanoTime(); // No receipt in the database is newer than this.
    private long nextCleanupMillis = Long.MIN_VALUE;
    private boolean ready; // whether the connection's schema is prepared for writing rows
    private boolean hidesTriggers;
    private boolean mayHaveChunks = true;
    private boolean schemaChanged;

    public EffectApplier(Connection connection) throws SQLException {
        statements = new StatementCache(connection);
        editor = new SchemaEditor(statements);
        engine = statements.database().libversion();
        statements.runOnce("PRAGMA foreign_keys=OFF");
        statements.runOnce("PRAGMA ignore_check_constraints=ON");
        batch = statements.value("SELECT batch FROM paxos_format").getInteger();
    }

    /** {@return the number of the last applied batch} */
    public long batch() {
        return batch;
    }

    /** {@return whether the schema has changed since the last call} */
    public boolean takeSchemaChanged() {
        boolean changed = schemaChanged;
        schemaChanged = false;
        return changed;
    }

    /** Stores a chunk in a database. */
    public static void storeChunk(StatementCache database, long id, int index, ByteString effects) throws SQLException {
        database.run(
                "REPLACE INTO paxos_chunk VALUES(?,?,?)",
                Cells.of(id),
                Cells.of(index),
                Cell.newBuilder().setBlob(effects).build());
    }

    /** Reports that chunks were stored in this database, so that the next batch deletes them. */
    public void chunksStored() {
        mayHaveChunks = true;
    }

    /** {@return a chunk that is in the database, for example because a snapshot had it; null if it is not there} */
    public @Nullable ByteString storedChunk(long id, int index) throws SQLException {
        Cell effects = statements.value(
                "SELECT effects FROM paxos_chunk WHERE id = ? AND part = ?", Cells.of(id), Cells.of(index));
        return effects.hasBlob() ? effects.getBlob() : null;
    }

    /** Applies a batch whose chunks, if it has any, are all in the database. */
    public @Nullable String apply(Batch next, long logMillis, boolean aloneInTransaction) throws SQLException {
        return apply(next, index -> null, logMillis, aloneInTransaction);
    }

    /**
     * Applies a batch. The leader must have executed it directly on top of this member's last applied batch.
     *
     * @param staged the batch's chunks that are outside the database. They take precedence over those inside it
     * @param aloneInTransaction whether nothing else has been written in the open transaction
     * @return null on success; otherwise why every member rejects the batch. No leader produces such a batch
     * @throws SQLException if this member's database fails; the node must stop
     */
    public @Nullable String apply(Batch next, ChunkInput.Parts staged, long logMillis, boolean aloneInTransaction)
            throws SQLException {
        // A savepoint makes SQLite copy every changed page, so use one only if earlier writes must survive a rejection.
        if (!aloneInTransaction) {
            statements.run("SAVEPOINT paxos_batch");
        }
        String problem = tryApply(next, staged, logMillis);
        if (problem == null) {
            endBatch(logMillis);
        } else {
            LOG.error("rejecting the batch on top of batch {}: {}", batch, problem);
            statements.run(aloneInTransaction ? "ROLLBACK" : "ROLLBACK TO paxos_batch");
            if (aloneInTransaction) {
                statements.run("BEGIN IMMEDIATE");
            }
            reloadSchema();
        }
        if (!aloneInTransaction) {
            statements.run("RELEASE paxos_batch");
        }
        return problem;
    }

    /**
     * Begins a transaction, and applies effects before it is known whether their batch takes effect. {@link
     * #finishAhead} or {@link #rollBackAhead} must follow; after an exception, only the latter may.
     *
     * @param parts all parts of the batch; it may block until a part has arrived
     * @param cancelled whether to interrupt the running statement
     */
    public void applyAhead(ChunkInput.Parts parts, BooleanSupplier cancelled) throws SQLException, IOException {
        undatedReceipts.clear();
        statements.run("BEGIN IMMEDIATE");
        ProgressHandler.setHandler(statements.connection(), INSTRUCTIONS, new ProgressHandler() {
            @Override
            protected int progress() {
                return cancelled.getAsBoolean() ? 1 : 0;
            }
        });
        try {
            applyEffects(CodedInputStream.newInstance(new ChunkInput(parts)), 0, undatedReceipts::add);
        } finally {
            ProgressHandler.clearHandler(statements.connection());
        }
    }

    /** Completes the batch that was applied ahead, with the log time of its last command. It is not committed yet. */
    public void finishAhead(long logMillis) throws SQLException {
        for (long caller : undatedReceipts) {
            statements.run(
                    "UPDATE paxos_receipt SET millis = ? WHERE caller = ?", Cells.of(logMillis), Cells.of(caller));
        }
        endBatch(logMillis);
    }

    /** Ends the transaction of {@link #applyAhead} without any effect. */
    public void rollBackAhead() throws SQLException {
        try {
            statements.runOnce("ROLLBACK");
        } catch (SQLException e) {
            if (!Connections.isRolledBackAlready(e)) { // An interruption or a full disk ends the transaction.
                throw e;
            }
        }
        reloadSchema();
    }

    /**
     * Deletes old receipts although no batch arrives, because they may hold deleted values. The log time is estimated
     * from the newest receipt and the time since the last batch, so a wrong clock cannot expire a receipt early.
     */
    public void expireReceipts(long nowNanos) throws SQLException {
        statements.run(
                "DELETE FROM paxos_receipt WHERE millis < (SELECT max(millis) FROM paxos_receipt) + ?",
                Cells.of(TimeUnit.NANOSECONDS.toMillis(nowNanos - appliedNanos) - RECEIPT_MILLIS));
    }

    private void endBatch(long logMillis) throws SQLException {
        appliedNanos = System.nanoTime();
        statements.run("UPDATE paxos_format SET batch = ?", Cells.of(++batch));
        if (mayHaveChunks) {
            statements.run("DELETE FROM paxos_chunk");
            mayHaveChunks = false;
        }
        if (logMillis >= nextCleanupMillis) {
            nextCleanupMillis = logMillis + CLEANUP_MILLIS;
            statements.run("DELETE FROM paxos_receipt WHERE millis < ?", Cells.of(logMillis - RECEIPT_MILLIS));
        }
    }

    /** Makes the connection forget the schema of a batch that was rolled back. */
    private void reloadSchema() throws SQLException {
        hidesTriggers = true; // This makes useStoredSchema reload the schema.
        useStoredSchema();
    }

    private @Nullable String tryApply(Batch next, ChunkInput.Parts staged, long logMillis) throws SQLException {
        try {
            CodedInputStream in = next.getChunks() == 0
                    ? next.getEffects().newCodedInput()
                    : CodedInputStream.newInstance(new ChunkInput(index -> part(next, staged, index)));
            applyEffects(in, logMillis, caller -> {});
            return null;
        } catch (ChunkInput.ReadFailed e) {
            throw e.error();
        } catch (IOException e) {
            return "its effects are malformed: " + e.getMessage();
        } catch (SQLException e) {
            if (!Connections.isStatementError(e)) {
                throw e;
            } else if (next.getEngine().equals(engine)) {
                return Connections.briefMessage(e);
            }
            throw new IllegalStateException(
                    "the leader executed batch " + (batch + 1) + " with SQLite " + next.getEngine()
                            + ", but this member's SQLite " + engine + " cannot apply it (details in the member's log)"
                            + ". Start this member with the same version of sqlite-jdbc as the others",
                    e);
        }
    }

    private @Nullable ByteString part(Batch next, ChunkInput.Parts staged, int index) throws SQLException, IOException {
        if (index >= next.getChunks()) {
            return index == next.getChunks() ? next.getEffects() : null;
        }
        ByteString chunk = staged.get(index);
        chunk = chunk != null ? chunk : storedChunk(next.getId(), index);
        if (chunk == null) {
            throw new IOException("chunk " + index + " is missing");
        }
        return chunk;
    }

    private void applyEffects(CodedInputStream in, long logMillis, LongConsumer receiptStored)
            throws SQLException, IOException {
        TableShape table = null;
        while (!in.isAtEnd()) {
            Effect effect = in.readMessage(Effect.parser(), ExtensionRegistryLite.getEmptyRegistry());
            in.resetSizeCounter();
            switch (effect.getKindCase()) {
                case TABLE -> table = shape(effect.getTable());
                case PUT, DELETE -> {
                    if (table == null) {
                        throw new IOException("a row has no table");
                    }
                    write(table, effect);
                }
                case STATEMENT -> {
                    table = null;
                    runSchemaStatement(effect.getStatement());
                }
                case EDIT -> {
                    table = null;
                    useStoredSchema();
                    editor.apply(effect.getEdit());
                }
                case SEQUENCES -> replaceSequences(effect.getSequences());
                case RECEIPT -> {
                    store(effect.getReceipt(), logMillis);
                    receiptStored.accept(effect.getReceipt().getCaller());
                }
                case MIGRATION -> store(effect.getMigration());
                case KIND_NOT_SET -> throw new IOException("an effect has no kind");
            }
        }
    }

    private TableShape shape(String name) throws SQLException, IOException {
        if (!ready) {
            hidesTriggers = editor.hide("type = 'trigger'", List.of());
            ready = true;
        }
        TableShape shape = shapes.get(name);
        if (shape == null) {
            if (ParsedStatement.isReserved(name)) {
                throw new IOException("the table " + name + " belongs to the library");
            }
            shape = new TableShape(statements, name);
            shapes.put(name, shape);
        }
        return shape;
    }

    /**
     * Writes a row. An image has every value, so no default ever runs. But SQLite compiles the defaults of NOT NULL
     * columns into a REPLACE, and fails if one names an unknown function or collation. They are then hidden.
     */
    private void write(TableShape table, Effect effect) throws SQLException {
        try {
            run(table, effect);
        } catch (SQLException e) {
            // Any other error must keep rejecting the batch: stored logs contain such batches, and continue from the
            // state without them. For the same reason, the defaults of other tables stay visible.
            if (!Connections.isStatementError(e) || Connections.isDeterministic(e)) {
                throw e;
            }
            hidesTriggers = true;
            withoutDefaults.add(table.name());
            editor.hideTriggersAndComputedDefaults(withoutDefaults);
            run(table, effect);
        }
    }

    private void run(TableShape table, Effect effect) throws SQLException {
        Row row = effect.hasPut() ? effect.getPut() : effect.getDelete();
        List<Cell> cells = row.getCellsList();
        String sql = effect.hasPut() ? table.put(cells) : table.delete(cells);
        long before = hidesTriggers ? statements.database().total_changes() : 0;
        statements.get(sql).run(cells);
        if (hidesTriggers) {
            long changed = statements.database().total_changes() - before;
            if (changed > 1 || (effect.hasPut() && changed == 0)) {
                throw new IllegalStateException(
                        "a trigger on " + table.name() + " ran while a batch was applied. Nothing"
                                + " of the batch was committed. Check that no other program writes to the database, and restart"
                                + " the member");
            }
        }
        if (row.getSerializedSize() > CACHED_BYTES_MAX) {
            statements.forget(sql);
        }
    }

    private void runSchemaStatement(String sql) throws SQLException, IOException {
        if (!sql.startsWith("PRAGMA main.user_version=")
                && !sql.startsWith("PRAGMA main.application_id=")
                && !SCHEMA_VERBS.contains(firstWord(sql))) {
            throw new IOException("this changes no schema (" + SqlText.shown(sql) + ")");
        }
        useStoredSchema();
        statements.runOnce(sql);
    }

    private static String firstWord(String sql) {
        List<SqlText> parsed = SqlText.statements(sql);
        return parsed.isEmpty() ? "" : parsed.get(0).verb();
    }

    /**
     * Makes the connection see the triggers again, and clears the caches that depend on the schema. The triggers are
     * hidden while rows are written, but a schema change must see them.
     */
    private void useStoredSchema() throws SQLException {
        if (hidesTriggers) {
            editor.reload();
        }
        statements.clear();
        shapes.clear();
        withoutDefaults.clear();
        hidesTriggers = false;
        ready = false;
        schemaChanged = true;
    }

    private void replaceSequences(String json) throws SQLException {
        // Skip an empty list of AUTOINCREMENT counters if this member has no sqlite_sequence. With the older command
        // format 1, members could differ after the last AUTOINCREMENT table was dropped: some kept an empty
        // sqlite_sequence, and others had none.
        if (!json.equals("[]") || new Catalog(statements).hasSequences()) {
            statements.run("DELETE FROM main.sqlite_sequence");
            statements.run(
                    "INSERT INTO main.sqlite_sequence(rowid, name, seq)"
                            + " SELECT value ->> 0, value ->> 1, value ->> 2 FROM temp.json_each(?)",
                    Cells.of(json));
        }
    }

    private void store(Receipt receipt, long logMillis) throws SQLException {
        statements.run(
                "REPLACE INTO paxos_receipt VALUES(?,?,?,?)",
                Cells.of(receipt.getCaller()),
                Cells.of(receipt.getTransaction()),
                Cells.of(logMillis),
                Cell.newBuilder().setBlob(receipt.getResponse().toByteString()).build());
    }

    private void store(Migrate migration) throws SQLException {
        statements.run(
                "INSERT INTO paxos_migration(id, statements) VALUES(?,?)",
                Cells.of(migration.getId()),
                Cell.newBuilder()
                        .setBlob(migration.toBuilder().clearId().build().toByteString())
                        .build());
    }
}
