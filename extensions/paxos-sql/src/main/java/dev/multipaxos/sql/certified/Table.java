package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.text.SqlText;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * An application table.
 * @param index the table's index in the schema
 * @param name the name as originally written
 * @param columns the names of the stored columns, in order
 * @param key the indexes of the primary key's columns, in key order
 * @param hasNumberKey whether the primary key is a single integer
 * @param isSequenced whether the table assigns keys by AUTOINCREMENT, which never reuses a key
 * @param followers the indexes of the tables that change automatically when a row of this table is deleted; may include
 *     this table
 */
record Table(
        int index,
        String name,
        List<String> columns,
        List<Integer> key,
        boolean hasNumberKey,
        boolean isSequenced,
        List<Integer> followers) {

    String selectRow() {
        return "SELECT " + list(columns) + " FROM " + quoted() + whereKey();
    }

    /**
     * {@return a query for a limited number of rows in key order} If the key is a number, the query takes a start key.
     */
    String selectFrom(int rows) {
        String from = hasNumberKey() ? " WHERE " + SqlText.quoted(columns.get(key.get(0))) + ">=?" : "";
        return "SELECT " + list(columns) + " FROM " + quoted() + from + orderByKey() + " LIMIT " + rows;
    }

    /** {@return a query for the lowest and the highest key} */
    String selectRange() {
        String name = SqlText.quoted(columns.get(key.get(0)));
        return "SELECT (SELECT min(" + name + ") FROM " + quoted() + "), (SELECT max(" + name + ") FROM " + quoted()
                + ")";
    }

    /** {@return a query for all rows, in the order of their keys} */
    String selectAll() {
        return "SELECT " + list(columns) + " FROM " + quoted() + orderByKey();
    }

    private String orderByKey() {
        return " ORDER BY " + list(key.stream().map(columns::get).toList());
    }

    String insert() {
        // OR ABORT overrides a clause such as ON CONFLICT REPLACE in the table's definition. That clause already took
        // effect when the transaction ran on one member, before its changed rows were proposed.
        return "INSERT OR ABORT INTO " + quoted() + "(" + list(columns) + ") VALUES(" + "?,".repeat(columns.size() - 1)
                + "?)";
    }

    String update(List<Integer> changed) {
        return "UPDATE OR ABORT " + quoted() + " SET "
                + changed.stream()
                        .map(column -> SqlText.quoted(columns.get(column)) + "=?")
                        .collect(Collectors.joining(","))
                + whereKey();
    }

    String delete() {
        return "DELETE FROM " + quoted() + whereKey();
    }

    private String whereKey() {
        return " WHERE "
                + key.stream()
                        .map(column -> SqlText.quoted(columns.get(column)) + "=?")
                        .collect(Collectors.joining(" AND "));
    }

    /** {@return temporary triggers that pass each changed row to the {@link ChangeCapture}} */
    List<String> triggers() {
        List<String> triggers = new ArrayList<>();
        for (ChangeCapture.Change change : ChangeCapture.Change.values()) {
            List<String> values = new ArrayList<>();
            if (change.hasBefore()) {
                columns.forEach(column -> values.add("old." + SqlText.quoted(column)));
            }
            if (change.hasAfter()) {
                columns.forEach(column -> values.add("new." + SqlText.quoted(column)));
            }
            StringBuilder body = new StringBuilder();
            for (int from = 0; from < values.size(); from += ChangeCapture.CELLS_AT_A_TIME) {
                int to = Math.min(values.size(), from + ChangeCapture.CELLS_AT_A_TIME);
                body.append("SELECT ")
                        .append(ChangeCapture.NAME)
                        .append('(')
                        .append(index)
                        .append(',')
                        .append(change.hasBefore() ? columns.size() : 0)
                        .append(',')
                        .append(to == values.size() ? 1 : 0)
                        .append(',')
                        .append(String.join(",", values.subList(from, to)))
                        .append("); ");
            }
            triggers.add("CREATE TEMP TRIGGER " + trigger(change) + " AFTER " + change + " ON main." + quoted()
                    + " BEGIN " + body + "END");
        }
        return triggers;
    }

    String trigger(ChangeCapture.Change change) {
        return Schema.RESERVED + index + "_" + change;
    }

    private String quoted() {
        return SqlText.quoted(name);
    }

    private static String list(List<String> columns) {
        return columns.stream().map(SqlText::quoted).collect(Collectors.joining(","));
    }

    /** {@return a human-readable description of a row, with its key and the table name} */
    String describe(Row rowKey) {
        return "the row "
                + rowKey.getCellsList().stream()
                        .map(cell -> Cells.describe(Cells.value(cell)))
                        .collect(Collectors.joining(", "))
                + " of " + name;
    }
}
