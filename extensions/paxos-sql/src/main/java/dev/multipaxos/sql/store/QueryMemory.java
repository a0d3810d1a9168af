package dev.multipaxos.sql.store;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.sqlite.Prepared;
import dev.multipaxos.sql.text.SqlText;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;

/**
 * Computes the native memory that a query keeps between two pages of its result. The largest row that it has returned
 * stands for the rows that it holds.
 */
final class QueryMemory {
    private static final long STATEMENT_BYTES = 16 << 10;
    private static final long INSTRUCTION_BYTES = 128;
    private static final long TEMPORARY_TABLE_BYTES = 2 << 20; // SQLite's default page cache
    private static final long RUN_BYTES_MIN = 1 << 20; // A sorter's runs are as large as the page cache, or this.
    private static final long LARGE_ROW_BYTES = 16 << 10;

    private QueryMemory() {}

    static long ofPragma(long rowBytes) {
        return STATEMENT_BYTES + rowBytes;
    }

    static long of(ReadingConnection connection, String query, List<Cell> arguments, long rowBytes, long cacheBytes)
            throws SQLException {
        long runBytes = Math.max(RUN_BYTES_MIN, cacheBytes);
        long bytes = STATEMENT_BYTES + rowBytes;
        boolean sorts = false;
        try (Prepared program = connection.ownQuery("EXPLAIN " + query)) {
            for (boolean more = program.start(arguments); more; more = program.next()) {
                String opcode = program.row().getCells(1).getText();
                sorts |= opcode.equals("SorterOpen");
                bytes += switch (opcode) {
                    case "SorterOpen" -> runBytes;
                    case "OpenEphemeral", "OpenAutoindex" -> TEMPORARY_TABLE_BYTES;
                    default -> INSTRUCTION_BYTES;
                };
            }
        }
        if (!sorts || rowBytes < LARGE_ROW_BYTES) {
            return bytes;
        }
        // While a sorter merges, it keeps one row of each run, in a buffer of up to twice the row's size.
        long rowsPerRun = Math.max(1, runBytes / rowBytes);
        long runsMax = ReadMemory.LIMIT_BYTES / (2 * rowBytes) + 1;
        return bytes + 2 * rowBytes * (countRows(connection, query, arguments, runsMax * rowsPerRun) / rowsPerRun);
    }

    private static long countRows(ReadingConnection connection, String query, List<Cell> arguments, long limit)
            throws SQLException {
        SqlText text = SqlText.statements(query).get(0);
        String rows = "SELECT 1 FROM (" + text.text().substring(0, text.end()) + ") LIMIT " + limit;
        try (Prepared count = connection.ownQuery("SELECT count(*) FROM (" + rows + ")")) {
            return Objects.requireNonNull(count.first(arguments)).getCells(0).getInteger();
        }
    }
}
