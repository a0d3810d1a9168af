package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.SqlException;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.HeapBudget;
import dev.multipaxos.sql.text.SqlText;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * The result of a statement.
 * @param sql the statement
 * @param changed the number of changed rows; 0 if the statement returns rows
 * @param columns the names of the result columns; empty if the statement is not a query
 * @param rows the returned rows
 */
record Outcome(String sql, long changed, List<String> columns, List<List<Cell>> rows) {

    /** Counts each value of a result, and throws when there are too many. */
    interface ValueCounter {
        void add(Cell value) throws SQLException;
    }

    /**
     * Runs a statement to its end.
     *
     * @param heap counts the memory of the rows and column names
     * @param values counts each value before the next one is read
     */
    static Outcome of(
            String sql, PreparedStatement statement, List<Cell> arguments, HeapBudget heap, ValueCounter values)
            throws SQLException {
        int wanted = statement.getParameterMetaData().getParameterCount();
        if (wanted != arguments.size()) {
            throw new SqlException.Failed(
                    "the statement has " + wanted + " parameters, but " + arguments.size() + " arguments were given ("
                            + SqlText.shown(sql) + ")",
                    null);
        }
        Cells.bind(statement, arguments);
        if (!statement.execute()) {
            return new Outcome(sql, statement.getLargeUpdateCount(), List.of(), List.of());
        }
        try (ResultSet found = statement.getResultSet()) {
            ResultSetMetaData described = found.getMetaData();
            List<String> columns = new ArrayList<>();
            for (int column = 1; column <= described.getColumnCount(); column++) {
                String name = described.getColumnLabel(column);
                heap.addColumnName(name);
                columns.add(name);
            }
            List<List<Cell>> rows = new ArrayList<>();
            while (found.next()) {
                heap.addRow();
                List<Cell> row = new ArrayList<>(columns.size());
                for (int column = 1; column <= columns.size(); column++) {
                    Cell value = Cells.read(found, column);
                    values.add(value);
                    row.add(value);
                }
                rows.add(row);
            }
            return new Outcome(sql, 0, columns, rows);
        }
    }

    boolean givesRows() {
        return !columns.isEmpty();
    }

    /** Checks that the statement returns rows if and only if the caller expects rows. */
    Outcome checked(boolean wantsRows) {
        if (wantsRows != givesRows()) {
            String what = givesRows()
                    ? "the statement returns rows: use query(…)"
                    : "the statement returns no rows: use update(…), or add RETURNING";
            throw new SqlException.Failed(what + " (" + SqlText.shown(sql) + ")", null);
        }
        return this;
    }

    Result toResult() {
        Result.Builder result = Result.newBuilder().setChanged(changed).addAllColumns(columns);
        rows.forEach(cells -> result.addRows(Row.newBuilder().addAllCells(cells)));
        return result.build();
    }
}
