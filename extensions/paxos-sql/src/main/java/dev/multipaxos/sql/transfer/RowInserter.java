package dev.multipaxos.sql.transfer;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Inserts rows into one table, several with each statement. */
final class RowInserter {
    private static final int ARGUMENTS = 500;
    private static final int BYTES = 64 << 10;

    private final String insert;
    private final CopyTarget target;
    private final StringBuilder values = new StringBuilder();
    private final List<Cell> arguments = new ArrayList<>();
    private long bytes;

    /**
     * Creates an inserter.
     *
     * @param insert the statement up to the keyword VALUES
     */
    RowInserter(String insert, CopyTarget target) {
        this.insert = insert;
        this.target = target;
    }

    void add(List<Cell> row) throws IOException {
        values.append(values.isEmpty() ? "(" : ",(");
        for (Cell cell : row) {
            // Text that is not valid UTF-8 is bound as a blob, which SQLite casts without changing its bytes.
            values.append(cell.hasRawText() ? "CAST(? AS TEXT)," : "?,");
            arguments.add(cell);
            bytes += cell.getSerializedSize();
        }
        values.setCharAt(values.length() - 1, ')');
        if (arguments.size() >= ARGUMENTS || bytes >= BYTES) {
            flush();
        }
    }

    void flush() throws IOException {
        if (!arguments.isEmpty()) {
            target.execute(insert + " VALUES" + values, List.copyOf(arguments));
            values.setLength(0);
            arguments.clear();
            bytes = 0;
        }
    }
}
