package dev.multipaxos.sql.sqlite;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Row;
import java.sql.Connection;
import java.sql.SQLException;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteLimits;

/**
 * Bounds the heap that one transaction or query can use. The bound depends on this member's heap. It therefore never
 * applies to a command in the log, which must have the same result on every member. One thread uses an instance.
 */
public final class HeapBudget {
    private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();
    private static final int SQLITE_VALUE_BYTES = 1_000_000_000; // SQLite's default limit
    private static final int CELL_BYTES = 80; // for the objects around a value
    // The heap that parsing needs for each space or punctuation character in a statement.
    private static final int SEPARATOR_BYTES = 160;
    private static final long MAX_BYTES = HEAP_BYTES / 4;
    // Reading a value copies it twice.
    private static final int MAX_VALUE_BYTES = (int) Math.min(SQLITE_VALUE_BYTES, HEAP_BYTES / 16);

    private long bytes;

    /** Makes SQLite reject a value that is too large, before the driver copies it to the heap. */
    public void limitValues(Connection connection) throws SQLException {
        ((SQLiteConnection) connection).setLimit(SQLiteLimits.SQLITE_LIMIT_LENGTH, MAX_VALUE_BYTES);
    }

    /** Undoes {@link #limitValues}: restores the value size limit that is the same on every member. */
    public static void unlimitValues(Connection connection) throws SQLException {
        ((SQLiteConnection) connection).setLimit(SQLiteLimits.SQLITE_LIMIT_LENGTH, SQLITE_VALUE_BYTES);
    }

    /** Refuses a statement that has so many tokens that parsing it would exceed the budget. */
    public void checkStatement(String sql) {
        long separators = sql.chars()
                .filter(c -> c < 128 && !Character.isLetterOrDigit(c))
                .count();
        if (separators * SEPARATOR_BYTES > MAX_BYTES) {
            throw SqlFailure.refused("a statement of " + sql.length()
                    + " characters is too long for this member's heap (-Xmx): split it, or pass values as arguments");
        }
    }

    /**
     * Counts a row of a result.
     *
     * @throws SqlFailure if the rows no longer fit
     */
    public void add(Row row) {
        row.getCellsList().forEach(this::addValue);
    }

    /**
     * Counts a value of a result.
     *
     * @throws SqlFailure if the values no longer fit
     */
    public void addValue(Cell value) {
        bytes += 2L * CELL_BYTES + 2L * value.getSerializedSize();
        if (bytes > MAX_BYTES) {
            throw new SqlFailure(
                    Failure.Kind.TOO_LARGE,
                    "the rows need more than " + MAX_BYTES
                            + " bytes, a quarter of this member's heap (-Xmx). Read or change fewer rows at a time");
        }
    }

    public String valueTooLarge() {
        return "a value or row is larger than " + MAX_VALUE_BYTES
                + " bytes, the most that this member loads into its heap in one piece: use smaller values";
    }
}
