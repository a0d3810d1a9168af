package dev.multipaxos.sql;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.sqlite.ProgressHandler;

/**
 * Bounds what a transaction may do while the member executes no commands. It counts what SQLite does, and not time, so
 * that a busy machine refuses nothing that another one takes.
 */
final class Effort extends ProgressHandler {
    private static final int INSTRUCTIONS =
            10_000; // of SQLite's virtual machine, between two calls: a tenth of a millisecond or so
    private static final int CALLS_MAX = 2_000;
    private static final int STATEMENTS_MAX = 100_000;

    private static final long BYTES_MAX = 64 << 20; // of values that are in the heap until the transaction ends
    private static final int VALUE_BYTES = 40; // of an object, besides what is in it

    private int calls;
    private long bytes;
    private int statements;
    private boolean limited;

    Effort(Connection connection) throws SQLException {
        setHandler(connection, INSTRUCTIONS, this);
    }

    void limit(boolean begins) {
        limited = begins;
        calls = 0;
        bytes = 0;
        statements = 0;
    }

    /** Another statement begins. */
    void begin() {
        if (++statements > STATEMENTS_MAX) {
            throw new SqlException.Refused("a transaction may run " + STATEMENTS_MAX
                    + " statements at most, since the member executes no commands meanwhile: cut it into several");
        }
    }

    /** Values of a row have come out of SQLite. */
    void take(List<Cell> row) throws SQLException {
        for (Cell value : row) {
            bytes += VALUE_BYTES
                    + (value.hasText()
                            ? value.getText().length()
                            : value.getBlob().size());
        }
        if (bytes > BYTES_MAX) {
            throw new SQLException("more than " + BYTES_MAX + " bytes of rows");
        }
    }

    boolean isSpent() {
        return calls > CALLS_MAX || bytes > BYTES_MAX;
    }

    @Override
    protected int progress() {
        return limited && ++calls > CALLS_MAX ? 1 : 0;
    }
}
