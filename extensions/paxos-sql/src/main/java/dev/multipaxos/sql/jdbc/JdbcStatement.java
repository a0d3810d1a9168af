package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.session.Cursor;
import dev.multipaxos.sql.sqlite.Cells;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Executes SQL text and holds its results. One thread at a time uses a statement, except for {@link #cancel}. */
class JdbcStatement extends JdbcWrapper implements Statement {
    final JdbcConnection connection;
    private final List<Execution.Call> batch = new ArrayList<>();
    private final List<JdbcResultSet> resultSets = new ArrayList<>(1); // those opened by the last execution
    private List<Outcome> outcomes = List.of();
    private int current; // the current index in outcomes
    private @Nullable JdbcResultSet resultSet;
    private @Nullable SQLWarning warnings;
    private int fetchSize;
    private long maxRows;
    private int timeoutSeconds;
    private boolean poolable;
    private boolean closesOnCompletion;
    private volatile boolean closed;

    JdbcStatement(JdbcConnection connection, boolean poolable) {
        this.connection = connection;
        this.poolable = poolable;
    }

    final void checkOpen() throws SQLException {
        connection.session().checkOpen();
        if (closed) {
            throw SqlErrors.of("HY010", "the statement is closed");
        }
    }

    /** {@return the call for SQL text that is passed to a method of {@link Statement}} */
    Execution.Call parse(String sql) throws SQLException {
        Script script = Script.of(sql);
        return new Execution.Call(script, Collections.nCopies(script.parameters(), Cells.NULL));
    }

    final void warn(String message) {
        SQLWarning warning = new SQLWarning(message, "01S02");
        if (warnings == null) {
            warnings = warning;
        } else {
            warnings.setNextWarning(warning);
        }
    }

    private Execution begin(KeyRequest keys) throws SQLException {
        checkOpen();
        closeResultSets();
        warnings = null;
        outcomes = List.of();
        current = 0;
        return new Execution(connection, this, keys, timeoutSeconds);
    }

    final boolean run(Execution.Call call, KeyRequest keys) throws SQLException {
        int pageRows = maxRows > 0 && (fetchSize == 0 || maxRows < fetchSize) ? toInt(maxRows) : fetchSize;
        outcomes = begin(keys).run(call, pageRows);
        return openCurrent();
    }

    final ResultSet runQuery(Execution.Call call) throws SQLException {
        if (call.script().parts().stream().anyMatch(Script.Part::mayReturnRows)) {
            run(call, KeyRequest.NONE);
            while (resultSet == null && current < outcomes.size()) {
                getMoreResults();
            }
            if (resultSet != null) {
                return resultSet;
            }
        }
        throw SqlErrors.of("07005", "the statement returns no rows: use execute or executeUpdate");
    }

    final long runUpdate(Execution.Call call, KeyRequest keys) throws SQLException {
        outcomes = begin(keys).runDiscardingRows(call);
        return Outcome.changedRows(outcomes);
    }

    final void addToBatch(Execution.Call call) throws SQLException {
        checkOpen();
        batch.add(call);
    }

    final long[] runBatch(KeyRequest keys) throws SQLException {
        Execution execution = begin(keys);
        List<Execution.Call> calls = List.copyOf(batch);
        batch.clear();
        outcomes = execution.runBatch(calls);
        current = outcomes.size();
        return Execution.counts(calls, outcomes);
    }

    private boolean openCurrent() {
        resultSet = null;
        if (current < outcomes.size() && outcomes.get(current).hasRows()) {
            Outcome outcome = outcomes.get(current);
            resultSet = new JdbcResultSet(
                    connection, this, outcome.cursor(), outcome.part().sql(), maxRows);
            resultSets.add(resultSet);
        }
        return resultSet != null;
    }

    private void closeResultSets() throws SQLException {
        for (JdbcResultSet open : resultSets) {
            open.release();
        }
        resultSets.clear();
        resultSet = null;
    }

    final void onResultSetClosed() throws SQLException {
        if (closesOnCompletion && resultSets.stream().allMatch(JdbcResultSet::isClosed)) {
            close();
        }
    }

    final int fetchSize() {
        return fetchSize;
    }

    static int toInt(long count) {
        return (int) Math.min(count, Integer.MAX_VALUE);
    }

    @Override
    public ResultSet executeQuery(String sql) throws SQLException {
        return runQuery(parse(sql));
    }

    @Override
    public boolean execute(String sql) throws SQLException {
        return run(parse(sql), KeyRequest.NONE);
    }

    @Override
    public boolean execute(String sql, int keys) throws SQLException {
        return run(parse(sql), KeyRequest.of(keys));
    }

    @Override
    public boolean execute(String sql, int[] columns) throws SQLException {
        return run(parse(sql), KeyRequest.of(columns));
    }

    @Override
    public boolean execute(String sql, String[] columns) throws SQLException {
        return run(parse(sql), KeyRequest.of(columns));
    }

    @Override
    public int executeUpdate(String sql) throws SQLException {
        return toInt(executeLargeUpdate(sql));
    }

    @Override
    public int executeUpdate(String sql, int keys) throws SQLException {
        return toInt(executeLargeUpdate(sql, keys));
    }

    @Override
    public int executeUpdate(String sql, int[] columns) throws SQLException {
        return toInt(executeLargeUpdate(sql, columns));
    }

    @Override
    public int executeUpdate(String sql, String[] columns) throws SQLException {
        return toInt(executeLargeUpdate(sql, columns));
    }

    @Override
    public long executeLargeUpdate(String sql) throws SQLException {
        return runUpdate(parse(sql), KeyRequest.NONE);
    }

    @Override
    public long executeLargeUpdate(String sql, int keys) throws SQLException {
        return runUpdate(parse(sql), KeyRequest.of(keys));
    }

    @Override
    public long executeLargeUpdate(String sql, int[] columns) throws SQLException {
        return runUpdate(parse(sql), KeyRequest.of(columns));
    }

    @Override
    public long executeLargeUpdate(String sql, String[] columns) throws SQLException {
        return runUpdate(parse(sql), KeyRequest.of(columns));
    }

    @Override
    public void addBatch(String sql) throws SQLException {
        addToBatch(parse(sql));
    }

    @Override
    public void clearBatch() throws SQLException {
        checkOpen();
        batch.clear();
    }

    @Override
    public int[] executeBatch() throws SQLException {
        return Arrays.stream(executeLargeBatch()).mapToInt(JdbcStatement::toInt).toArray();
    }

    @Override
    public long[] executeLargeBatch() throws SQLException {
        return runBatch(KeyRequest.NONE);
    }

    @Override
    public @Nullable ResultSet getResultSet() throws SQLException {
        checkOpen();
        return resultSet;
    }

    @Override
    public int getUpdateCount() throws SQLException {
        return toInt(getLargeUpdateCount());
    }

    @Override
    public long getLargeUpdateCount() throws SQLException {
        checkOpen();
        return current < outcomes.size() && resultSet == null
                ? outcomes.get(current).changedRows()
                : -1;
    }

    @Override
    public boolean getMoreResults() throws SQLException {
        return getMoreResults(CLOSE_CURRENT_RESULT);
    }

    @Override
    public boolean getMoreResults(int mode) throws SQLException {
        checkOpen();
        if (mode < CLOSE_CURRENT_RESULT || mode > CLOSE_ALL_RESULTS) {
            throw SqlErrors.of("HY024", mode + " is not a mode of getMoreResults");
        } else if (mode == CLOSE_ALL_RESULTS) {
            closeResultSets();
        } else if (mode == CLOSE_CURRENT_RESULT && resultSet != null) {
            resultSet.release();
        }
        current = Math.min(current + 1, outcomes.size());
        return openCurrent();
    }

    @Override
    public ResultSet getGeneratedKeys() throws SQLException {
        checkOpen();
        Cursor rows = connection.session().local(session -> Cursor.of(Outcome.generatedKeys(outcomes)));
        JdbcResultSet keys = new JdbcResultSet(connection, this, rows, "", 0);
        resultSets.add(keys);
        return keys;
    }

    @Override
    public void cancel() throws SQLException {
        checkOpen();
        connection.session().cancel(this);
    }

    @Override
    public int getFetchSize() throws SQLException {
        checkOpen();
        return fetchSize;
    }

    @Override
    public void setFetchSize(int rows) throws SQLException {
        checkOpen();
        SqlErrors.checkNotNegative("fetch size", rows);
        fetchSize = rows;
    }

    @Override
    public int getMaxRows() throws SQLException {
        return toInt(getLargeMaxRows());
    }

    @Override
    public void setMaxRows(int rows) throws SQLException {
        setLargeMaxRows(rows);
    }

    @Override
    public long getLargeMaxRows() throws SQLException {
        checkOpen();
        return maxRows;
    }

    @Override
    public void setLargeMaxRows(long rows) throws SQLException {
        checkOpen();
        SqlErrors.checkNotNegative("maximum number of rows", rows);
        maxRows = rows;
    }

    @Override
    public int getQueryTimeout() throws SQLException {
        checkOpen();
        return timeoutSeconds;
    }

    @Override
    public void setQueryTimeout(int seconds) throws SQLException {
        checkOpen();
        SqlErrors.checkNotNegative("query timeout", seconds);
        timeoutSeconds = seconds;
    }

    @Override
    public int getMaxFieldSize() throws SQLException {
        checkOpen();
        return 0;
    }

    @Override
    public void setMaxFieldSize(int bytes) throws SQLException {
        checkOpen();
        SqlErrors.checkNotNegative("maximum field size", bytes);
        if (bytes > 0) {
            warn("the maximum field size is ignored: values are never truncated");
        }
    }

    @Override
    public void setEscapeProcessing(boolean on) throws SQLException {
        checkOpen(); // Like sqlite-jdbc, the driver passes the text to SQLite unchanged.
    }

    @Override
    public void setCursorName(String name) throws SQLException {
        throw SqlErrors.unsupported("named cursors");
    }

    @Override
    public int getFetchDirection() throws SQLException {
        checkOpen();
        return ResultSet.FETCH_FORWARD;
    }

    @Override
    public void setFetchDirection(int direction) throws SQLException {
        checkOpen();
        if (direction < ResultSet.FETCH_FORWARD || direction > ResultSet.FETCH_UNKNOWN) {
            throw SqlErrors.of("HY024", direction + " is not a fetch direction");
        }
    }

    @Override
    public int getResultSetType() {
        return ResultSet.TYPE_FORWARD_ONLY;
    }

    @Override
    public int getResultSetConcurrency() {
        return ResultSet.CONCUR_READ_ONLY;
    }

    @Override
    public int getResultSetHoldability() {
        return ResultSet.HOLD_CURSORS_OVER_COMMIT;
    }

    @Override
    public @Nullable SQLWarning getWarnings() throws SQLException {
        checkOpen();
        return warnings;
    }

    @Override
    public void clearWarnings() throws SQLException {
        checkOpen();
        warnings = null;
    }

    @Override
    public Connection getConnection() throws SQLException {
        checkOpen();
        return connection;
    }

    @Override
    public boolean isPoolable() throws SQLException {
        checkOpen();
        return poolable;
    }

    @Override
    public void setPoolable(boolean on) throws SQLException {
        checkOpen();
        poolable = on;
    }

    @Override
    public void closeOnCompletion() throws SQLException {
        checkOpen();
        closesOnCompletion = true;
    }

    @Override
    public boolean isCloseOnCompletion() throws SQLException {
        checkOpen();
        return closesOnCompletion;
    }

    @Override
    public boolean isClosed() {
        return closed || connection.isClosed();
    }

    @Override
    public void close() throws SQLException {
        closed = true;
        outcomes = List.of();
        closeResultSets();
    }
}
