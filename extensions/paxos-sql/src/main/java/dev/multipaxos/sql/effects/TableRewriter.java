package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.SqlText;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Makes the hidden rowids of a table equal on all members, because command format 1 let them differ. A rowid
 * is hidden if the table has no INTEGER PRIMARY KEY. While the rows are rewritten, the connection sees only a plain
 * table with the same stored columns, so no foreign key, constraint or generated column can interfere. The indexes are
 * rebuilt afterwards.
 */
final class TableRewriter {
    private final StatementCache statements;
    private final SchemaEditor editor;
    private final Cell name;
    private final String qualified;
    private final List<String> stored = new ArrayList<>(); // the quoted names of the columns that are not virtual
    private final Map<Long, String> keyOrder = new TreeMap<>(); // by position in the primary key
    private final Set<String> foldedNames = new HashSet<>();

    TableRewriter(StatementCache statements, String table) throws SQLException {
        this.statements = statements;
        editor = new SchemaEditor(statements);
        name = Cells.of(table);
        qualified = "main." + SqlText.quoted(table);
        for (Row column : statements.rows("SELECT name, pk, hidden FROM temp.pragma_table_xinfo(?, 'main')", name)) {
            String quoted = SqlText.quoted(column.getCells(0).getText());
            foldedNames.add(SqlText.folded(column.getCells(0).getText()));
            if (column.getCells(1).getInteger() > 0) {
                keyOrder.put(column.getCells(1).getInteger(), quoted + " COLLATE BINARY");
            }
            if (column.getCells(2).getInteger() != 2) {
                stored.add(quoted);
            }
        }
    }

    /**
     * Numbers the rows in the order of their primary key, if the table has a hidden rowid. If the table has columns
     * named rowid, _rowid_ and oid, no statement can address the real rowid, which format 2 needs. Such a table
     * therefore becomes a WITHOUT ROWID table.
     */
    void run() throws SQLException {
        // The index of a primary key includes the rowid, as column -1, only if the rowid is hidden.
        String hiddenRowid = "SELECT 1 FROM temp.pragma_index_list(?, 'main') AS i, pragma_index_xinfo(i.name, 'main')"
                + " WHERE origin = 'pk' AND cid = -1";
        if (!statements.value(hiddenRowid, name).hasInteger()) {
            return;
        }
        statements.runOnce("CREATE TEMP TABLE paxos_copy(" + plainColumns() + ")");
        statements.runOnce("INSERT INTO temp.paxos_copy SELECT " + String.join(",", stored) + " FROM " + qualified
                + " ORDER BY " + String.join(",", keyOrder.values()));
        String layout = "(" + plainColumns() + ")";
        if (foldedNames.containsAll(List.of("rowid", "_rowid_", "oid"))) {
            // Empty the table first, so that dropping it runs no foreign key action.
            replaceRows(layout, "WHERE false");
            recreateWithoutRowid();
            layout = "(" + plainColumns() + ", PRIMARY KEY" + plainKey() + ") WITHOUT ROWID";
        }
        replaceRows(layout, "ORDER BY rowid");
        statements.runOnce("DROP TABLE temp.paxos_copy");
    }

    private String plainColumns() {
        return IntStream.range(0, stored.size()).mapToObj(i -> "c" + i).collect(Collectors.joining(","));
    }

    private String plainKey() throws SQLException {
        StringJoiner key = new StringJoiner(",", "(", ")");
        for (Row part : statements.rows(
                "SELECT name, coll, \"desc\" FROM temp.pragma_index_xinfo(?, 'main') WHERE key", name)) {
            key.add("c" + stored.indexOf(SqlText.quoted(part.getCells(0).getText()))
                    + " COLLATE " + SqlText.quoted(part.getCells(1).getText())
                    + (part.getCells(2).getInteger() == 0 ? "" : " DESC"));
        }
        return key.toString();
    }

    /**
     * Replaces the table's rows with rows of the copy.
     *
     * @param layout the definition of the plain table, after its name
     * @param selection the end of the query on the copy
     */
    private void replaceRows(String layout, String selection) throws SQLException {
        Row substitute = statements
                .rows(
                        "SELECT rowid, type, name, tbl_name, rootpage, ? FROM main.sqlite_schema"
                                + " WHERE type = 'table' AND name = ?",
                        Cells.of("CREATE TABLE " + SqlText.quoted(name.getText()) + layout),
                        name)
                .get(0);
        editor.hide("true", List.of(substitute));
        statements.runOnce("DELETE FROM " + qualified);
        statements.runOnce("INSERT INTO " + qualified + " SELECT * FROM temp.paxos_copy " + selection);
        editor.reload();
        statements.runOnce("REINDEX " + qualified);
    }

    private void recreateWithoutRowid() throws SQLException {
        List<Row> definitions = statements.rows(
                "SELECT sql FROM main.sqlite_schema WHERE tbl_name = ? AND sql NOT NULL ORDER BY type = 'index', rowid",
                name);
        statements.runOnce("DROP TABLE " + qualified);
        SqlText table =
                SqlText.statements(definitions.get(0).getCells(0).getText()).get(0);
        // Cut the definition at its last token: a trailing SQL comment could swallow the appended clause.
        SqlText.Token last = table.tokens().get(table.tokens().size() - 1);
        statements.runOnce(
                table.text().substring(0, last.offset()) + (last.isOther(")") ? ")" : "STRICT,") + " WITHOUT ROWID");
        for (Row index : definitions.subList(1, definitions.size())) {
            statements.runOnce(index.getCells(0).getText());
        }
    }
}
