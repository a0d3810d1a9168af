package dev.multipaxos.sql.effects;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.multipaxos.sql.effects.CaptureTriggers.Stage;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Effect;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.SqlText;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.sqlite.Function;
import org.sqlite.core.Codes;

/**
 * Collects the keys of changed rows from the {@link CaptureTriggers}, and turns those keys into effects: the row
 * changes that the leader replicates to the members.
 */
final class ChangeTracker {
    private static final long BYTES_MAX = Runtime.getRuntime().maxMemory() / 8;
    private static final long BYTES_TO_FLUSH = 1 << 20;
    private static final int ROWID_BYTES = 16; // allows for the growth of the array
    private static final int KEY_BYTES = 120; // the heap overhead of an encoded key
    private static final Stage[] STAGES = Stage.values();

    private final StatementCache statements;
    private final List<Tracked> byId = new ArrayList<>();
    private final Map<String, Tracked> byDefinition = new HashMap<>();
    private final List<Tracked> changed = new ArrayList<>();
    private final List<Tracked> replacing = new ArrayList<>(); // where the running statement may have used REPLACE
    private long bytes;
    private long statement; // the number of the running statement
    private boolean replacesAnywhere; // whether that statement may use REPLACE in any table

    /** One definition of a table, and its keys that have changed since the last flush. */
    private static final class Tracked {
        final TableShape shape;
        final Map<String, String> triggers;
        final boolean isSequenced;
        final boolean hasReplaceClause;
        final Set<String> parents = new HashSet<>(); // the tables whose foreign key actions change this one; folded
        final @Nullable RowVersions versions; // null without a unique index
        long[] rowids = new long[0];
        int rowidCount;
        Set<ByteString> keys = Set.of();
        boolean isChanged;
        long changedBy; // the last statement that has reported a row
        long replacedBy; // the last statement that has put this table into the list `replacing`

        // The writes that the statement `replacedBy` has started and not completed.
        long openInserts;
        long openUpdates;
        boolean isInterrupted;

        Tracked(StatementCache statements, Catalog.Entry table, int id) throws SQLException {
            Cell name = Cells.of(table.name());
            boolean hasUniqueIndex = statements
                    .value("SELECT 1 FROM temp.pragma_index_list(?, 'main') WHERE \"unique\"", name)
                    .hasInteger();
            shape = new TableShape(statements, table.name());
            triggers = CaptureTriggers.of(shape, id, hasUniqueIndex);
            versions = hasUniqueIndex ? new RowVersions(statements, shape, id) : null;
            isSequenced = table.mentions("autoincrement");
            hasReplaceClause = table.replaces();
            for (Row parent : statements.rows(
                    "SELECT \"table\" FROM temp.pragma_foreign_key_list(?, 'main')"
                            + " WHERE on_update <> 'NO ACTION' OR on_delete <> 'NO ACTION'",
                    name)) {
                parents.add(SqlText.folded(parent.getCells(0).getText()));
            }
        }
    }

    ChangeTracker(StatementCache statements) throws SQLException {
        this.statements = statements;
        Function.create(statements.connection(), CaptureTriggers.MARK_ROWID, new Function() {
            @Override
            protected void xFunc() throws SQLException {
                markRowid(marked(value_int(0), ROWID_BYTES), value_long(1));
            }
        });
        Function.create(statements.connection(), CaptureTriggers.MARK_KEY, new KeyFunction());
        Function.create(statements.connection(), CaptureTriggers.MARK_STAGE, new Function() {
            @Override
            protected void xFunc() throws SQLException {
                Tracked table = byId.get(value_int(0));
                if (replacesAnywhere || table.hasReplaceClause) {
                    onStage(table, STAGES[value_int(1)]);
                    result(1);
                }
            }
        });
    }

    /**
     * {@return whether the last statement has changed a table that contains the largest possible rowid} SQLite chooses
     * further rowids of such a table at random.
     */
    boolean hasChangedTableWithLastRowid() throws SQLException {
        for (Tracked table : byDefinition.values()) {
            if (table.changedBy == statement && table.shape.hasRowid()) {
                String query = "SELECT max(" + table.shape.key().get(0) + ") FROM " + table.shape.qualified();
                if (statements.value(query).getInteger() == Long.MAX_VALUE) {
                    return true;
                }
            }
        }
        return false;
    }

    private final class KeyFunction extends Function {
        private final Row.Builder key = Row.newBuilder();

        @Override
        protected void xFunc() throws SQLException {
            for (int i = 2, count = args(); i < count; i++) {
                int type = value_type(i);
                key.addCells(
                        switch (type) {
                            case Codes.SQLITE_INTEGER -> Cells.of(value_long(i));
                            case Codes.SQLITE_FLOAT -> Cells.of(value_double(i));
                            case Codes.SQLITE_NULL -> Cells.NULL;
                            default -> Cells.ofBytes(value_blob(i), type == Codes.SQLITE_TEXT);
                        });
            }
            if (value_int(1) == 1) {
                Row complete = key.build();
                key.clear();
                markKey(marked(value_int(0), 0), complete);
            }
        }
    }

    private Tracked marked(int id, int moreBytes) throws SQLException {
        bytes += moreBytes;
        if (isOverflowing()) {
            throw new SQLException("too many changed rows");
        }
        Tracked table = byId.get(id);
        table.changedBy = statement;
        markChanged(table);
        return table;
    }

    private void markChanged(Tracked table) {
        if (!table.isChanged) {
            table.isChanged = true;
            changed.add(table);
        }
    }

    private void markKey(Tracked table, Row key) {
        ByteString encoded = key.toByteString();
        table.keys = table.keys.isEmpty() ? new LinkedHashSet<>() : table.keys;
        bytes += table.keys.add(encoded) ? KEY_BYTES + encoded.size() : 0;
    }

    private static void markRowid(Tracked table, long rowid) {
        if (table.rowidCount == table.rowids.length) {
            table.rowids = Arrays.copyOf(table.rowids, table.rowidCount + table.rowidCount / 2 + 8);
        }
        table.rowids[table.rowidCount++] = rowid;
    }

    /**
     * Prepares for a statement that may change rows.
     *
     * @param replacesAnywhere whether REPLACE may apply even to tables whose definitions do not ask for it
     */
    void beginStatement(boolean replacesAnywhere) {
        this.replacesAnywhere = replacesAnywhere;
        statement++;
        replacing.clear();
    }

    private void onStage(Tracked table, Stage stage) {
        if (table.replacedBy != statement) {
            table.replacedBy = statement;
            table.openInserts = 0;
            table.openUpdates = 0;
            replacing.add(table);
        }
        switch (stage) {
            case BEFORE_INSERT -> table.openInserts++;
            case BEFORE_UPDATE -> table.openUpdates++;
            case AFTER_INSERT -> table.openInserts--;
            case AFTER_UPDATE -> table.openUpdates--;
        }
        if (stage == Stage.AFTER_INSERT || stage == Stage.AFTER_UPDATE) {
            Objects.requireNonNull(table.versions).onAdded();
            markChanged(table);
        }
    }

    /**
     * {@return whether a foreign key action may have interrupted a write of the last statement, after REPLACE had
     * deleted rows} A table that is already {@linkplain #copyInterruptedTables copied} does not count.
     *
     * @param failed whether the statement has failed. Only a failure can interrupt an insert
     */
    boolean hasInterruptedWrite(boolean failed) {
        boolean any = false;
        for (Tracked table : replacing) {
            table.isInterrupted = (table.openUpdates > 0 || (failed && table.openInserts > 0))
                    && !Objects.requireNonNull(table.versions).hasWholeTable()
                    && changed.stream()
                            .anyMatch(child -> child.changedBy == statement
                                    && child.parents.contains(SqlText.folded(table.shape.name())));
            any |= table.isInterrupted;
        }
        return any;
    }

    /** Copies the tables that {@link #hasInterruptedWrite} has found. The next flush compares them with the copies. */
    void copyInterruptedTables() throws SQLException {
        for (Tracked table : replacing) {
            if (table.isInterrupted) {
                Objects.requireNonNull(table.versions).addWholeTable();
                markChanged(table);
            }
        }
    }

    /** {@return whether one statement has changed more rows than the heap can track} */
    boolean isOverflowing() {
        return bytes > BYTES_MAX;
    }

    boolean isLarge() {
        return bytes > BYTES_TO_FLUSH;
    }

    /** Creates and drops triggers so that they match the schema. */
    void install(Catalog catalog) throws SQLException {
        Map<String, String> missing = new LinkedHashMap<>();
        for (Tracked table : tables(catalog)) {
            missing.putAll(table.triggers);
            if (table.versions != null) {
                table.versions.create();
            }
        }
        for (Row row : statements.rows("SELECT name FROM temp.sqlite_schema WHERE type = 'trigger'")) {
            if (missing.remove(row.getCells(0).getText()) == null) {
                drop(row);
            }
        }
        for (String trigger : missing.values()) {
            statements.runOnce(trigger);
        }
    }

    /** Drops the triggers of a table, which would prevent some forms of ALTER TABLE. */
    void uninstall(String table) throws SQLException {
        for (Row row : statements.rows(
                "SELECT name FROM temp.sqlite_schema WHERE type = 'trigger' AND tbl_name = ? COLLATE NOCASE",
                Cells.of(table))) {
            drop(row);
        }
    }

    private void drop(Row trigger) throws SQLException {
        statements.runOnce(
                "DROP TRIGGER temp." + SqlText.quoted(trigger.getCells(0).getText()));
    }

    private List<Tracked> tables(Catalog catalog) throws SQLException {
        Map<String, String> indexes = new HashMap<>();
        for (Catalog.Entry entry : catalog.entries()) {
            if (entry.type().equals("index")) {
                indexes.merge(SqlText.folded(entry.table()), ";" + entry.sql(), String::concat);
            }
        }
        List<Tracked> tables = new ArrayList<>();
        for (Catalog.Entry entry : catalog.entries()) {
            if (entry.isApplicationTable()) {
                String definition = entry.sql() + indexes.get(SqlText.folded(entry.name()));
                Tracked table = byDefinition.get(definition);
                if (table == null) {
                    table = new Tracked(statements, entry, byId.size());
                    byId.add(table);
                    byDefinition.put(definition, table);
                }
                tables.add(table);
            }
        }
        return tables;
    }

    /** Treats all rows of a table as changed. */
    void markAll(Catalog catalog, String name) throws SQLException {
        for (Tracked table : tables(catalog)) {
            if (SqlText.folded(table.shape.name()).equals(name)) {
                statements.run(CaptureTriggers.markAll(table.shape, byId.indexOf(table)));
            }
        }
    }

    /** Forgets the keys of a table that has been dropped, and returns the names of the other changed tables. */
    List<String> dropped(String name) throws SQLException {
        for (Iterator<Tracked> tables = changed.iterator(); tables.hasNext(); ) {
            Tracked table = tables.next();
            if (SqlText.folded(table.shape.name()).equals(name)) {
                if (table.versions != null) {
                    table.versions.discard();
                }
                clear(table);
                tables.remove();
            }
        }
        return changed.stream().map(table -> table.shape.name()).toList();
    }

    /**
     * Appends an effect for each changed row, and forgets the keys. The effect is the row's current values, or its
     * deletion.
     *
     * @return whether a table with AUTOINCREMENT has changed
     */
    boolean flush(EffectLog log) throws SQLException {
        boolean sequenced = false;
        for (Tracked table : changed) {
            sequenced |= table.isSequenced;
            log.append(Effect.newBuilder().setTable(table.shape.name()).build());
            if (table.versions != null) {
                table.versions.flush(log, key -> mark(table, key));
            }
            Arrays.sort(table.rowids, 0, table.rowidCount);
            for (int i = 0; i < table.rowidCount; i++) {
                if (i == 0 || table.rowids[i] != table.rowids[i - 1]) {
                    append(table.shape, List.of(Cells.of(table.rowids[i])), log);
                }
            }
            for (ByteString key : table.keys) {
                append(table.shape, decoded(key), log);
            }
        }
        clear();
        return sequenced;
    }

    private void mark(Tracked table, List<Cell> key) {
        if (table.shape.hasRowid()) {
            markRowid(table, key.get(0).getInteger());
        } else {
            markKey(table, Row.newBuilder().addAllCells(key).build());
        }
    }

    private static List<Cell> decoded(ByteString key) {
        try {
            return Row.parseFrom(key).getCellsList();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a key that was just encoded cannot be decoded", e);
        }
    }

    private void append(TableShape shape, List<Cell> key, EffectLog log) throws SQLException {
        Row image = statements.get(shape.select(key)).first(key);
        log.append(
                image != null
                        ? Effect.newBuilder().setPut(image).build()
                        : Effect.newBuilder()
                                .setDelete(Row.newBuilder().addAllCells(key))
                                .build());
    }

    void clear() {
        changed.forEach(ChangeTracker::clear);
        changed.clear();
        bytes = 0;
    }

    private static void clear(Tracked table) {
        table.isChanged = false;
        table.rowidCount = 0;
        table.rowids = table.rowids.length > 1_024 ? new long[0] : table.rowids;
        table.keys = Set.of();
        if (table.versions != null) {
            table.versions.onEmptied();
        }
    }
}
