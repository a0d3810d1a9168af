package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.SqlText;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/**
 * Describes a table's key and the layout of its row images. Also builds the SQL that reads, writes and deletes the
 * table's rows. A row's image is the values of its stored columns, with the rowid if there is one. The leader and all
 * members derive the same shape.
 */
final class TableShape {
    private static final List<String> ROWID_NAMES = List.of("rowid", "_rowid_", "oid");

    private final String name;
    private final List<String> columns = new ArrayList<>(); // the quoted names of the values of a row image
    private final List<String> key = new ArrayList<>(); // the quoted names of the values that address a row
    private final List<String> collations = new ArrayList<>(); // a COLLATE clause for each part of the key
    private final List<String> order = new ArrayList<>();
    private final boolean hasRowid;
    private final String select;
    private final String put;
    private final String delete;

    /**
     * Reads the shape of a table.
     *
     * @throws SQLException with the code SQLITE_ERROR if the table does not exist or its rows cannot be addressed
     */
    TableShape(StatementCache statements, String name) throws SQLException {
        this.name = name;
        Cell table = Cells.of(name);
        Set<String> taken = new HashSet<>();
        String primaryKey = null;
        for (Row row : statements.rows("SELECT name, pk, hidden FROM temp.pragma_table_xinfo(?, 'main')", table)) {
            String column = row.getCells(0).getText();
            taken.add(SqlText.folded(column));
            primaryKey = row.getCells(1).getInteger() > 0 ? column : primaryKey;
            if (row.getCells(2).getInteger() == 0) {
                columns.add(SqlText.quoted(column));
            }
        }
        if (taken.isEmpty()) {
            throw new SQLiteException("no such table: " + name, SQLiteErrorCode.SQLITE_ERROR);
        }
        // For a table without rowid, this pragma describes the primary key.
        for (Row row : statements.rows(
                "SELECT name, coll, \"desc\" FROM temp.pragma_index_xinfo(?, 'main') WHERE key", table)) {
            key.add(SqlText.quoted(row.getCells(0).getText()));
            collations.add(" COLLATE " + SqlText.quoted(row.getCells(1).getText()));
            order.add(key.get(order.size())
                    + collations.get(order.size())
                    + (row.getCells(2).getInteger() == 0 ? "" : " DESC"));
        }
        hasRowid = key.isEmpty();
        boolean hasHiddenRowid = hasRowid
                && (primaryKey == null
                        || statements
                                .value("SELECT 1 FROM temp.pragma_index_list(?, 'main') WHERE origin = 'pk'", table)
                                .hasInteger());
        if (hasHiddenRowid) {
            key.add(rowidName(taken));
            columns.add(0, key.get(0));
        } else if (hasRowid && primaryKey != null) {
            key.add(SqlText.quoted(primaryKey));
        }
        if (hasRowid) {
            collations.add("");
        }
        select = selectAll() + where(Collections.nCopies(key.size(), "?"));
        put = putWith(Collections.nCopies(columns.size(), "?"));
        delete = "DELETE FROM " + qualified() + where(Collections.nCopies(key.size(), "?"));
    }

    private String rowidName(Set<String> taken) throws SQLException {
        return ROWID_NAMES.stream()
                .filter(rowid -> !taken.contains(rowid))
                .findFirst()
                .orElseThrow(() -> new SQLiteException(
                        "the rows of " + name + " cannot be replicated, because its columns rowid, _rowid_ and oid hide"
                                + " the rowid: rename one of them, or add an INTEGER PRIMARY KEY",
                        SQLiteErrorCode.SQLITE_ERROR));
    }

    String name() {
        return name;
    }

    String qualified() {
        return "main." + SqlText.quoted(name);
    }

    /** {@return the quoted names of the values of a row image} */
    List<String> columns() {
        return columns;
    }

    List<Cell> keyOf(Row image) {
        return key.stream().map(name -> image.getCells(columns.indexOf(name))).toList();
    }

    List<String> key() {
        return key;
    }

    /** {@return the terms of an ORDER BY clause for the order in which the rows are stored} */
    String keyOrder() {
        return hasRowid ? key.get(0) : String.join(",", order);
    }

    boolean hasRowid() {
        return hasRowid;
    }

    /** {@return a query for the images of all rows} */
    String selectAll() {
        return "SELECT " + String.join(",", columns) + " FROM " + qualified();
    }

    /** {@return a query for the image of the row with this key} */
    String select(List<Cell> values) {
        return hasRawText(values) ? selectAll() + where(parameters(values)) : select;
    }

    /** {@return a statement that writes this image, and deletes any rows that conflict with it} */
    String put(List<Cell> values) {
        return hasRawText(values) ? putWith(parameters(values)) : put;
    }

    String delete(List<Cell> values) {
        return hasRawText(values) ? "DELETE FROM " + qualified() + where(parameters(values)) : delete;
    }

    private String putWith(List<String> parameters) {
        return "REPLACE INTO " + qualified() + "(" + String.join(",", columns) + ") VALUES("
                + String.join(",", parameters) + ")";
    }

    private String where(List<String> parameters) {
        return " WHERE "
                + and(IntStream.range(0, Math.min(key.size(), parameters.size()))
                        .mapToObj(i -> key.get(i) + "=" + parameters.get(i) + collations.get(i))
                        .toList());
    }

    /** Joins conditions as a balanced tree, because SQLite limits the depth of an expression. */
    static String and(List<String> conditions) {
        int half = conditions.size() / 2;
        return half == 0
                ? String.join("", conditions)
                : "(" + and(conditions.subList(0, half)) + " AND " + and(conditions.subList(half, conditions.size()))
                        + ")";
    }

    private static boolean hasRawText(List<Cell> values) {
        for (Cell value : values) {
            if (value.hasRawText()) {
                return true;
            }
        }
        return false;
    }

    private static List<String> parameters(List<Cell> values) {
        return values.stream()
                .map(value -> value.hasRawText() ? "+CAST(? AS TEXT)" : "?")
                .toList();
    }
}
