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
    private static final int ROW_BYTES = 100;
    private static final int STEP_BYTES = 400; // for the objects that record a changed row
    // The heap that parsing needs for each space or punctuation character in a statement.
    private static final int SEPARATOR_BYTES = 160;

    private final long maxBytes;
    private final int maxValueBytes;
    private long bytes;

    public HeapBudget() {
        this(HEAP_BYTES, SQLITE_VALUE_BYTES);
    }

    public HeapBudget(long heapBytes, int valueBytes) {
        maxBytes = heapBytes / 4;
        maxValueBytes = (int) Math.min(valueBytes, heapBytes / 16); // reading a value copies it twice
    }

    /** Makes SQLite reject a value that is too large, before the driver copies it to the heap. */
    public void limitValues(Connection connection) throws SQLException {
        ((SQLiteConnection) connection).setLimit(SQLiteLimits.SQLITE_LIMIT_LENGTH, maxValueBytes);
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
        if (separators * SEPARATOR_BYTES > maxBytes) {
            throw SqlFailure.refused("a statement of " + sql.length()
                    + " characters is too long for this member's heap (-Xmx): split it, or pass values as arguments");
        }
    }

    public void add(Cell value) throws SQLException {
        add(CELL_BYTES
                + (value.hasText()
                        ? 2L * value.getText().length()
                        : value.getBlob().size()));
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
        if (isSpent()) {
            throw new SqlFailure(Failure.Kind.TOO_LARGE, rowsTooLarge());
        }
    }

    public void addColumnName(String name) throws SQLException {
        add(CELL_BYTES + 2L * name.length());
    }

    public void addRow() throws SQLException {
        add(ROW_BYTES);
    }

    public void addChangedRow() throws SQLException {
        add(STEP_BYTES);
    }

    private void add(long more) throws SQLException {
        bytes += more;
        if (isSpent()) {
            throw new SQLException(rowsTooLarge());
        }
    }

    public boolean isSpent() {
        return bytes > maxBytes;
    }

    public String rowsTooLarge() {
        return "the rows need more than " + maxBytes
                + " bytes, a quarter of this member's heap (-Xmx). Read or change fewer rows at a time";
    }

    public String valueTooLarge() {
        return "a value or row is larger than " + maxValueBytes
                + " bytes, the most that this member loads into its heap in one piece: use smaller values";
    }
}
