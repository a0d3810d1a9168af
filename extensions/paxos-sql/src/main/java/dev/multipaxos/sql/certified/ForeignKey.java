package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.SqlText;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A foreign key, as SQLite describes it.
 *
 * @param position the key's index among those of the child table, in order of declaration
 * @param columns its columns in the child table
 * @param links those columns with the parent's; empty if the parent table or a unique index on its columns is missing
 * @param referencesRowid whether the parent's column is the rowid
 */
record ForeignKey(
        String child,
        int position,
        String parent,
        boolean parentExists,
        List<Column> columns,
        List<Link> links,
        boolean referencesRowid,
        String onUpdate,
        String onDelete) {

    /**
     * A column of a table.
     *
     * @param defaultValue the SQL text of its default; empty if there is none
     * @param keyPosition its position in the primary key, from 1; 0 if it is not in the key
     */
    record Column(String name, String type, String defaultValue, long keyPosition) {

        /** {@return a name that is equal for columns which convert values alike when they are compared} */
        String affinity() {
            String folded = SqlText.folded(type);
            if (folded.contains("int")) {
                return "numeric";
            } else if (Stream.of("char", "clob", "text").anyMatch(folded::contains)) {
                return "text";
            } else if (folded.isEmpty() || folded.contains("blob")) {
                return "blob";
            }
            return folded.equals("any") ? "any" : "numeric"; // The meaning of ANY depends on STRICT.
        }
    }

    /** A column of the child table, and the column that it references. */
    record Link(Column child, Column parent) {}

    /** {@return whether a column and the one that it references may convert values differently} */
    boolean mixesAffinities() {
        return !referencesRowid
                && links.stream()
                        .anyMatch(link ->
                                !link.child().affinity().equals(link.parent().affinity()));
    }

    boolean references(String table) {
        return SqlText.folded(parent).equals(SqlText.folded(table));
    }

    /** {@return all foreign keys in the order in which SQLite processes them, which is the last declared first} */
    static List<ForeignKey> readAll(StatementCache statements) throws SQLException {
        List<ForeignKey> keys = new ArrayList<>();
        for (Row table :
                statements.rows("SELECT name FROM main.sqlite_schema WHERE type = 'table' ORDER BY rowid DESC")) {
            String child = text(table, 0);
            Map<Long, List<Row>> byId = new LinkedHashMap<>();
            for (Row row : pragma(statements, "foreign_key_list", child)) {
                byId.computeIfAbsent(row.getCells(0).getInteger(), _ -> new ArrayList<>())
                        .add(row);
            }
            int position = byId.size();
            for (List<Row> rows : byId.values()) {
                keys.add(read(statements, child, --position, rows));
            }
        }
        return keys;
    }

    private static ForeignKey read(StatementCache statements, String child, int position, List<Row> rows)
            throws SQLException {
        Row first = rows.getFirst();
        String parent = text(first, 2);
        List<Column> childColumns = columns(statements, child);
        List<Column> keyColumns =
                rows.stream().map(row -> named(childColumns, text(row, 3))).toList();
        List<Column> parentColumns = columns(statements, parent);
        List<Column> primaryKey = parentColumns.stream()
                .filter(column -> column.keyPosition() > 0)
                .sorted(Comparator.comparingLong(Column::keyPosition))
                .toList();
        List<Link> links = new ArrayList<>();
        if (!parentColumns.isEmpty() && hasParentIndexes(statements, child)) {
            for (Row row : rows) {
                Column referenced =
                        row.getCells(4).hasText() ? named(parentColumns, text(row, 4)) : primaryKey.get(links.size());
                links.add(new Link(keyColumns.get(links.size()), referenced));
            }
        }
        boolean referencesRowid = links.size() == 1
                && links.getFirst().parent().keyPosition() > 0
                && pragma(statements, "index_list", parent).stream()
                        .noneMatch(index -> text(index, 3).equals("pk"));
        return new ForeignKey(
                child,
                position,
                parent,
                !parentColumns.isEmpty(),
                keyColumns,
                List.copyOf(links),
                referencesRowid,
                text(first, 5),
                text(first, 6));
    }

    private static boolean hasParentIndexes(StatementCache statements, String child) throws SQLException {
        try {
            statements.runOnce("EXPLAIN PRAGMA main.foreign_key_check(" + SqlText.quoted(child) + ")");
            return true;
        } catch (SQLException e) {
            if (!Connections.message(e).startsWith("foreign key mismatch")) {
                throw e;
            }
            return false;
        }
    }

    private static List<Column> columns(StatementCache statements, String table) throws SQLException {
        return pragma(statements, "table_xinfo", table).stream()
                .map(row -> new Column(
                        text(row, 1),
                        text(row, 2),
                        text(row, 4),
                        row.getCells(5).getInteger()))
                .toList();
    }

    private static Column named(List<Column> columns, String name) {
        return columns.stream()
                .filter(column -> SqlText.folded(column.name()).equals(SqlText.folded(name)))
                .findFirst()
                .orElseThrow();
    }

    /** {@return the rows of a pragma about a table} It is not cached, because it reads the schema when prepared. */
    static List<Row> pragma(StatementCache statements, String name, String table) throws SQLException {
        String sql = "PRAGMA main." + name + "(" + SqlText.quoted(table) + ")";
        try {
            return statements.rows(sql);
        } finally {
            statements.forget(sql);
        }
    }

    private static String text(Row row, int column) {
        return row.getCells(column).getText();
    }
}
