package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.session.Cursor;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The rows of a result. Further pages are fetched as the caller advances. */
final class JdbcResultSet extends ResultSetGetters {
    private final JdbcConnection connection;
    private final @Nullable JdbcStatement statement;
    private final Cursor cursor;
    private final String sql;
    private final long maxRows;
    private @Nullable Map<String, Integer> columnsByLabel;
    private @Nullable JdbcResultSetMetaData metaData;
    private @Nullable Row row;
    private @Nullable Row peeked;
    private long position; // the number of rows that next() has returned
    private int fetchSize;
    private boolean wasNull;
    private volatile boolean closed;

    /**
     * Creates a result set.
     *
     * @param statement null for the results of {@link DatabaseMetaData}
     * @param sql the statement that produced the rows; empty if the driver produced them
     * @param maxRows the most rows to return; 0 for all
     */
    JdbcResultSet(
            JdbcConnection connection, @Nullable JdbcStatement statement, Cursor cursor, String sql, long maxRows) {
        super(connection.settings().dates());
        this.connection = connection;
        this.statement = statement;
        this.cursor = cursor;
        this.sql = sql;
        this.maxRows = maxRows;
        this.fetchSize = statement == null ? 0 : statement.fetchSize();
    }

    private void checkOpen() throws SQLException {
        connection.session().checkOpen();
        if (closed) {
            throw SqlErrors.of("24000", "the result set is closed");
        }
    }

    /** {@return the row after the current one; null if there is none} */
    private @Nullable Row peek() throws SQLException {
        checkOpen();
        if (peeked == null && (maxRows == 0 || position < maxRows)) {
            peeked = cursor.needsFetch()
                    ? connection.session().call(statement == null ? this : statement, session -> cursor.next())
                    : cursor.next();
        }
        return peeked;
    }

    @Override
    Cell cell(int column) throws SQLException {
        checkOpen();
        if (row == null) {
            throw SqlErrors.of("24000", "the result set is not on a row: call next(), and check that it returns true");
        }
        SqlErrors.checkIndex("column", column, row.getCellsCount());
        Cell cell = row.getCells(column - 1);
        wasNull = CellReader.isNull(cell);
        return cell;
    }

    /**
     * {@return the row whose values determine the column types: the current row, or the first row if {@code next()} has
     * not been called yet}
     */
    private @Nullable Row sampleRow() {
        return position == 0 && cursor.head().getRowsCount() > 0 ? cursor.head().getRows(0) : row;
    }

    /** Closes this result set without notifying its statement. */
    void release() throws SQLException {
        if (!closed) {
            closed = true;
            if (cursor.hasMorePages() && !connection.isClosed()) {
                connection.session().run(session -> cursor.close());
            }
        }
    }

    @Override
    public boolean next() throws SQLException {
        row = null; // A failed fetch leaves no current row.
        row = peek();
        peeked = null;
        if (row != null) {
            position++;
        }
        return row != null;
    }

    @Override
    public int findColumn(String label) throws SQLException {
        checkOpen();
        List<String> labels = cursor.head().getColumnsList();
        if (columnsByLabel == null) {
            columnsByLabel = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
            for (int i = 0; i < labels.size(); i++) {
                columnsByLabel.putIfAbsent(labels.get(i), i + 1);
            }
            // Applications written for sqlite-jdbc read a generated key by the label "last_insert_rowid()".
            if (sql.isEmpty() && labels.size() == 1) {
                columnsByLabel.putIfAbsent(Outcome.ROWID_LABEL, 1);
            }
        }
        Integer column = columnsByLabel.get(String.valueOf(label));
        if (column == null) {
            throw SqlErrors.of("42S22", "the result has no column '" + label + "'. Its columns are " + labels);
        }
        return column;
    }

    @Override
    public ResultSetMetaData getMetaData() throws SQLException {
        checkOpen();
        if (metaData == null) {
            metaData = new JdbcResultSetMetaData(connection, cursor.head(), sql, this::sampleRow);
        }
        return metaData;
    }

    @Override
    public boolean wasNull() throws SQLException {
        checkOpen();
        return wasNull;
    }

    @Override
    public boolean isBeforeFirst() throws SQLException {
        checkOpen();
        return position == 0 && peek() != null;
    }

    @Override
    public boolean isAfterLast() throws SQLException {
        checkOpen();
        return position > 0 && row == null;
    }

    @Override
    public boolean isFirst() throws SQLException {
        return getRow() == 1;
    }

    @Override
    public boolean isLast() throws SQLException {
        checkOpen();
        return row != null && peek() == null;
    }

    @Override
    public int getRow() throws SQLException {
        checkOpen();
        return row == null ? 0 : (int) Math.min(position, Integer.MAX_VALUE);
    }

    @Override
    public void setFetchSize(int rows) throws SQLException {
        checkOpen();
        SqlErrors.checkNotNegative("fetch size", rows);
        fetchSize = rows;
        cursor.setFetchSize(rows);
    }

    @Override
    public int getFetchSize() throws SQLException {
        checkOpen();
        return fetchSize;
    }

    @Override
    public @Nullable Statement getStatement() throws SQLException {
        checkOpen();
        return statement;
    }

    @Override
    public @Nullable SQLWarning getWarnings() throws SQLException {
        checkOpen();
        return null;
    }

    @Override
    public void clearWarnings() throws SQLException {
        checkOpen();
    }

    @Override
    public boolean isClosed() {
        return closed || connection.isClosed();
    }

    @Override
    public void close() throws SQLException {
        if (!closed) {
            release();
            if (statement != null) {
                statement.onResultSetClosed();
            }
        }
    }
}
