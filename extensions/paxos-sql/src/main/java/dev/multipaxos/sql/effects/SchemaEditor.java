package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.SchemaEdit;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.StatementCache;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/**
 * Edits {@code sqlite_schema} inside an open transaction. SQLite works from a parsed copy of that table, and reads the
 * table again only if another connection changes the schema version. A connection can therefore be given a schema of
 * its own, such as one without triggers, while the file keeps the real one.
 */
public final class SchemaEditor {
    private final StatementCache statements;

    public SchemaEditor(StatementCache statements) {
        this.statements = statements;
    }

    /**
     * Makes this connection ignore schema objects until {@link #reload}.
     *
     * @param condition selects the rows of {@code sqlite_schema} to ignore
     * @param substitutes rows to see in their place
     * @return whether any object is ignored
     */
    public boolean hide(String condition, List<Row> substitutes) throws SQLException {
        List<Row> hidden = statements.rows(
                "SELECT rowid, type, name, tbl_name, rootpage, sql FROM main.sqlite_schema WHERE " + condition);
        if (hidden.isEmpty()) {
            return false;
        }
        statements.runOnce("PRAGMA writable_schema=ON");
        statements.runOnce("DELETE FROM main.sqlite_schema WHERE " + condition);
        for (Row substitute : substitutes) {
            put(substitute);
        }
        reload();
        statements.runOnce("PRAGMA writable_schema=ON");
        for (Row row : hidden) {
            put(row);
        }
        statements.runOnce("PRAGMA writable_schema=OFF");
        statements.clear();
        return true;
    }

    /** Makes this connection ignore all triggers, and some tables' {@link ComputedDefaults}, until {@link #reload}. */
    void hideTriggersAndComputedDefaults(Set<String> names) throws SQLException {
        String tables = names.stream()
                .map(name -> "'" + name.replace("'", "''") + "'")
                .collect(Collectors.joining(",", "type = 'table' AND name COLLATE NOCASE IN (", ")"));
        List<Row> substitutes = new ArrayList<>();
        for (Row table : statements.rows(
                "SELECT rowid, type, name, tbl_name, rootpage, sql FROM main.sqlite_schema WHERE " + tables)) {
            String plain = ComputedDefaults.removeFrom(table.getCells(5).getText());
            substitutes.add(table.toBuilder().setCells(5, Cells.of(plain)).build());
        }
        hide("type = 'trigger' OR " + tables, substitutes);
    }

    private void put(Row row) throws SQLException {
        statements
                .get("REPLACE INTO main.sqlite_schema(rowid, type, name, tbl_name, rootpage, sql) VALUES(?,?,?,?,?,?)")
                .run(row.getCellsList());
    }

    /** Makes this connection parse the schema that the file has now. */
    public void reload() throws SQLException {
        statements.clear();
        statements.runOnce("PRAGMA writable_schema=RESET");
        statements.runOnce("SELECT 1 FROM main.sqlite_schema LIMIT 1");
    }

    /** Applies an ALTER TABLE that changes no rows, by editing {@code sqlite_schema} as SQLite's manual describes. */
    void apply(SchemaEdit edit) throws SQLException {
        long version = statements.value("PRAGMA main.schema_version").getInteger();
        statements.runOnce("PRAGMA writable_schema=ON");
        for (SchemaEdit.Change change : edit.getChangesList()) {
            statements.run(
                    "UPDATE main.sqlite_schema SET name = ?, tbl_name = ?, sql = ? WHERE type = ? AND name = ?",
                    Cells.of(change.getName()),
                    Cells.of(change.getTable()),
                    change.hasSql() ? Cells.of(change.getSql()) : Cells.NULL,
                    Cells.of(change.getType()),
                    Cells.of(change.getOldName()));
            if (statements.database().changes() != 1) {
                throw new SQLiteException(
                        "no such " + change.getType() + ": " + change.getOldName(), SQLiteErrorCode.SQLITE_ERROR);
            }
        }
        statements.runOnce("PRAGMA main.schema_version=" + (version + 1));
        reload();
    }
}
