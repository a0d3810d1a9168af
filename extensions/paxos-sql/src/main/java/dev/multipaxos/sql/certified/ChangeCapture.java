package dev.multipaxos.sql.certified;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.sqlite.Cells;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.sqlite.Function;

/** Collects the rows that change during a transaction's trial run. Triggers on every table report the rows. */
final class ChangeCapture extends Function {
    static final String NAME = Schema.RESERVED + "report";
    static final int CELLS_AT_A_TIME = 96; // SQLite functions accept 100 arguments, and three carry metadata.

    enum Change {
        INSERT,
        UPDATE,
        DELETE;

        boolean hasBefore() {
            return this != INSERT;
        }

        boolean hasAfter() {
            return this != DELETE;
        }
    }

    /**
     * A changed row.
     * @param table the index of its table
     * @param before all values before the change; empty for an insertion
     * @param after all values after the change; empty for a deletion
     */
    record ChangedRow(int table, List<Cell> before, List<Cell> after) {}

    private final List<ChangedRow> rows = new ArrayList<>();
    private List<Cell> cells = new ArrayList<>(); // the values of the row that is being reported
    private @Nullable WorkLimit workLimit; // the limits of the current trial run; null if there is none

    void begin(WorkLimit of) {
        rows.clear();
        cells.clear();
        workLimit = of;
    }

    /** {@return the rows that changed since {@link #begin}, in order of change} */
    List<ChangedRow> end() {
        workLimit = null;
        List<ChangedRow> changed = List.copyOf(rows);
        backTo(0); // the rows must not stay in the heap until the next transaction
        return changed;
    }

    int count() {
        return rows.size();
    }

    /**
     * Keeps only the first {@code count} rows, for example after SQLite has rolled back a failed statement.
     */
    void backTo(int count) {
        rows.subList(count, rows.size()).clear();
        cells.clear();
    }

    @Override
    protected void xFunc() throws SQLException {
        if (workLimit == null) {
            return;
        }
        int arguments = args();
        for (int i = 3; i < arguments; i++) {
            Cell value = cell(i);
            workLimit.add(value);
            cells.add(value);
        }
        if (value_int(2) == 0) {
            return; // More values of this row follow.
        }
        workLimit.heap().addChangedRow();
        int before = value_int(1);
        rows.add(new ChangedRow(value_int(0), cells.subList(0, before), cells.subList(before, cells.size())));
        cells = new ArrayList<>();
    }

    private Cell cell(int argument) throws SQLException {
        return switch (value_type(argument)) {
            case 1 -> Cells.of(value_long(argument));
            case 2 -> Cells.of(value_double(argument));
            case 3 -> Cells.of(value_text(argument));
            case 4 -> {
                byte[] bytes = value_blob(argument);
                yield Cells.of(bytes == null ? new byte[0] : bytes); // The driver returns null for an empty blob.
            }
            default -> Cells.NULL;
        };
    }
}
