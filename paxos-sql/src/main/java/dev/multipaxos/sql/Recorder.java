package dev.multipaxos.sql;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.sqlite.Function;

/** Hears of each row that changes, from triggers on every table, and keeps them while a transaction is rehearsed. */
final class Recorder extends Function {
    static final String NAME = Schema.RESERVED + "report";
    static final int CELLS_AT_A_TIME = 96; // SQLite's functions take 100 arguments, three of which are others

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
     * A row that has changed.
     *
     * @param table the number of its table
     * @param before all its values before; empty if it was not there
     * @param after all its values now; empty if it is gone
     */
    record ChangedRow(int table, List<Cell> before, List<Cell> after) {}

    private final List<ChangedRow> rows = new ArrayList<>();
    private List<Cell> cells = new ArrayList<>(); // of the row that is being reported
    private @Nullable Effort effort; // of the transaction that is rehearsed; null between two

    void begin(Effort of) {
        rows.clear();
        cells.clear();
        effort = of;
    }

    /** {@return what changed since {@link #begin}, in that order} */
    List<ChangedRow> end() {
        effort = null;
        List<ChangedRow> changed = List.copyOf(rows);
        backTo(0); // the rows must not stay in the heap until the next transaction
        return changed;
    }

    int count() {
        return rows.size();
    }

    /** A statement has failed, and SQLite has taken back what it did. */
    void backTo(int count) {
        rows.subList(count, rows.size()).clear();
        cells.clear();
    }

    @Override
    protected void xFunc() throws SQLException {
        if (effort == null) {
            return;
        }
        int arguments = args();
        for (int i = 3; i < arguments; i++) {
            Cell value = cell(i);
            effort.add(value);
            cells.add(value);
        }
        if (value_int(2) == 0) {
            return; // more of this row follows
        }
        effort.heap().addChangedRow();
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
                yield Cells.of(bytes == null ? new byte[0] : bytes); // the driver has null for no bytes
            }
            default -> Cells.NULL;
        };
    }
}
