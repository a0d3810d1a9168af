package dev.multipaxos.sql.effects;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Effect;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Prepared;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.SqlText;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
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

    private final StatementCache statements;
    private final List<Tracked> byId = new ArrayList<>();
    private final Map<String, Tracked> byDefinition = new HashMap<>();
    private final List<Tracked> changed = new ArrayList<>();
    private long bytes;

    /** One definition of a table, and its keys that have changed since the last flush. */
    private static final class Tracked {
        final TableShape shape;
        final Map<String, String> triggers;
        final boolean isSequenced;
        final @Nullable String versions; // the temporary table of row versions; see CaptureTriggers
        long[] rowids = new long[0];
        int rowidCount;
        Set<ByteString> keys = Set.of();
        boolean isChanged;

        Tracked(TableShape shape, Map<String, String> triggers, boolean isSequenced, @Nullable String versions) {
            this.versions = versions;
            this.shape = shape;
            this.triggers = triggers;
            this.isSequenced = isSequenced;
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
                ByteString encoded = key.build().toByteString();
                key.clear();
                Tracked table = marked(value_int(0), 0);
                table.keys = table.keys.isEmpty() ? new LinkedHashSet<>() : table.keys;
                bytes += table.keys.add(encoded) ? KEY_BYTES + encoded.size() : 0;
            }
        }
    }

    private Tracked marked(int id, int moreBytes) throws SQLException {
        bytes += moreBytes;
        if (isOverflowing()) {
            throw new SQLException("too many changed rows");
        }
        Tracked table = byId.get(id);
        if (!table.isChanged) {
            table.isChanged = true;
            changed.add(table);
        }
        return table;
    }

    private static void markRowid(Tracked table, long rowid) {
        if (table.rowidCount == table.rowids.length) {
            table.rowids = Arrays.copyOf(table.rowids, table.rowidCount + table.rowidCount / 2 + 8);
        }
        table.rowids[table.rowidCount++] = rowid;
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
                statements.runOnce("CREATE TEMP TABLE IF NOT EXISTS " + table.versions + "("
                        + String.join(",", table.shape.columns()) + ")");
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
                    TableShape shape = new TableShape(statements, entry.name());
                    table = new Tracked(
                            shape,
                            CaptureTriggers.of(statements, shape, byId.size()),
                            SqlText.folded(definition).contains("autoincrement"),
                            CaptureTriggers.versionsTable(statements, shape, byId.size()));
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
                String marks = CaptureTriggers.markAll(statements, table.shape, byId.indexOf(table));
                forEachRow(marks, row -> {});
            }
        }
    }

    private interface RowAction {
        void accept(Row row) throws SQLException;
    }

    private void forEachRow(String query, RowAction action) throws SQLException {
        Prepared rows = statements.get(query);
        try {
            for (boolean more = rows.start(List.of()); more; more = rows.next()) {
                action.accept(rows.row());
            }
        } finally {
            rows.reset();
        }
    }

    /** Forgets the keys of a table that has been dropped, and returns the names of the other changed tables. */
    List<String> dropped(String name) throws SQLException {
        for (Iterator<Tracked> tables = changed.iterator(); tables.hasNext(); ) {
            Tracked table = tables.next();
            if (SqlText.folded(table.shape.name()).equals(name)) {
                clearVersions(table);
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
            appendEarlierVersions(table, log);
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

    private void appendEarlierVersions(Tracked table, EffectLog log) throws SQLException {
        if (table.versions != null) {
            forEachRow("SELECT * FROM temp." + table.versions, version -> {
                List<Cell> key = table.shape.keyOf(version);
                if (!version.equals(statements.get(table.shape.select(key)).first(key))) {
                    log.append(Effect.newBuilder().setPut(version).build());
                }
            });
            clearVersions(table);
        }
    }

    private void clearVersions(Tracked table) throws SQLException {
        if (table.versions != null) {
            statements.run("DELETE FROM temp." + table.versions);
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
    }
}
