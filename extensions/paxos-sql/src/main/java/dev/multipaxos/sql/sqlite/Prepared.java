package dev.multipaxos.sql.sqlite;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.text.SqlText;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;
import org.sqlite.core.Codes;
import org.sqlite.core.CoreStatement;
import org.sqlite.core.DB;

/**
 * A prepared statement that exchanges {@link Cell}s with SQLite. It uses the low-level interface of sqlite-jdbc (the
 * driver), which reads text as the bytes that are stored, and costs less per call than JDBC.
 */
public final class Prepared implements AutoCloseable {
    private static final Object[] NO_ARGUMENTS = {};

    private final String sql;
    private final PreparedStatement statement;
    private final CoreStatement core;
    private final DB database;
    private final int parameters;
    private @Nullable Result head;
    private @Nullable Result describedHead;

    public Prepared(Connection connection, String sql) throws SQLException {
        this(connection.prepareStatement(sql), sql);
    }

    /** Takes over a statement that the driver has prepared from a text. */
    public Prepared(PreparedStatement statement, String sql) throws SQLException {
        this.sql = sql;
        this.statement = statement;
        this.core = (CoreStatement) statement;
        this.database = core.getDatabase();
        this.parameters = statement.getParameterMetaData().getParameterCount();
    }

    /**
     * Checks that a caller's arguments and expectations fit this statement, before it runs.
     *
     * @return a result with the columns and without rows
     * @throws SqlFailure if they do not fit
     */
    public Result check(Statement request) throws SQLException {
        Result columns = head(request.getAnyResult());
        String problem = null;
        if (request.getDescribeOnly()) {
            return columns;
        } else if (parameters != request.getArgumentsCount()) {
            problem = "the statement has " + parameters + " parameters, but " + request.getArgumentsCount()
                    + " arguments were given";
        } else if (!request.getAnyResult() && request.getQuery() != (columns.getColumnsCount() > 0)) {
            problem = request.getQuery()
                    ? "the statement returns no rows: use update(…), or add RETURNING"
                    : "the statement returns rows: use query(…)";
        }
        if (problem != null) {
            throw new SqlFailure(Failure.Kind.FAILED, problem + " (" + SqlText.shown(request.getSql()) + ")");
        }
        return columns;
    }

    private Result head(boolean described) throws SQLException {
        Result known = described ? describedHead : head;
        if (known != null) {
            return known;
        }
        Result result = core.pointer.<Result, SQLException>safeRun((db, pointer) -> {
            Result.Builder columns = Result.newBuilder();
            for (int i = 0, count = db.column_count(pointer); i < count; i++) {
                columns.addColumns(db.column_name(pointer, i));
                if (described) {
                    columns.addDeclaredTypes(Objects.requireNonNullElse(db.column_decltype(pointer, i), ""));
                    columns.addTables(Objects.requireNonNullElse(db.column_table_name(pointer, i), ""));
                }
            }
            return columns.build();
        });
        if (described) {
            describedHead = result;
        } else {
            head = result;
        }
        return result;
    }

    /**
     * Runs the statement up to its first row. An argument of the kind {@code raw_text} (text that is not valid UTF-8)
     * is bound as a blob, so the statement must cast it to text.
     *
     * @return whether there is a row; the caller must then read all rows or call {@link #reset}
     */
    public boolean start(List<Cell> arguments) throws SQLException {
        if (arguments.size() != parameters) {
            throw new SQLiteException(
                    arguments.size() + " values do not fit " + SqlText.shown(sql), SQLiteErrorCode.SQLITE_ERROR);
        }
        @Nullable Object[] values = parameters == 0 ? NO_ARGUMENTS : new Object[parameters];
        for (int i = 0; i < parameters; i++) {
            Cell cell = arguments.get(i);
            values[i] = cell.hasRawText() ? cell.getRawText().toByteArray() : Cells.value(cell);
        }
        try {
            return database.execute(core, values);
        } catch (SQLException e) {
            reset();
            throw e;
        }
    }

    /** Runs the statement to its end. */
    public void run(List<Cell> arguments) throws SQLException {
        boolean more = start(arguments);
        while (more) {
            more = next();
        }
    }

    /** {@return the first row; null if there is none} */
    public @Nullable Row first(List<Cell> arguments) throws SQLException {
        if (!start(arguments)) {
            return null;
        }
        try {
            return row();
        } finally {
            reset();
        }
    }

    /** {@return whether there is another row} */
    public boolean next() throws SQLException {
        int code = core.pointer.safeRunInt(DB::step);
        if (code == Codes.SQLITE_ROW) {
            return true;
        }
        try {
            if (code != Codes.SQLITE_DONE) {
                database.throwex(code);
            }
            return false;
        } finally {
            reset();
        }
    }

    /** {@return the current row} */
    public Row row() throws SQLException {
        return row(null);
    }

    /**
     * {@return the current row}
     *
     * @param heap the budget against which each value is counted before the next value is read; null for no limit
     * @throws SqlFailure if the row does not fit
     */
    public Row row(@Nullable HeapBudget heap) throws SQLException {
        return core.pointer.<Row, SQLException>safeRun((db, pointer) -> {
            Row.Builder row = Row.newBuilder();
            for (int i = 0, count = db.column_count(pointer); i < count; i++) {
                int type = db.column_type(pointer, i);
                Cell cell = switch (type) {
                    case Codes.SQLITE_INTEGER -> Cells.of(db.column_long(pointer, i));
                    case Codes.SQLITE_FLOAT -> Cells.of(db.column_double(pointer, i));
                    case Codes.SQLITE_NULL -> Cells.NULL;
                    default -> Cells.ofBytes(db.column_blob(pointer, i), type == Codes.SQLITE_TEXT);
                };
                if (heap != null) {
                    heap.addValue(cell);
                }
                row.addCells(cell);
            }
            return row.build();
        });
    }

    /** Ends the current run. */
    public void reset() throws SQLException {
        if (isUsable()) {
            core.pointer.safeRunInt(DB::reset);
        }
    }

    /** Ends the current run and frees its arguments. {@return whether the statement can run again} */
    public boolean recycle() throws SQLException {
        if (isUsable()) {
            reset();
            statement.clearParameters();
        }
        return isUsable();
    }

    /** {@return false once the statement is closed, which the driver does after most errors} */
    boolean isUsable() {
        return !core.pointer.isClosed();
    }

    @Override
    public void close() throws SQLException {
        if (isUsable()) {
            reset();
            statement.close();
        }
    }
}
