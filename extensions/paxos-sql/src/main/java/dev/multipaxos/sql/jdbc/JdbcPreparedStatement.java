package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.sqlite.Cells;
import java.sql.ParameterMetaData;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A statement with parameters. Preparing does not contact the cluster; the members cache compiled statements. */
final class JdbcPreparedStatement extends ParameterSetters {
    private final Script script;
    private final KeyRequest keys;
    private final Cell[] arguments;

    JdbcPreparedStatement(JdbcConnection connection, Script script, KeyRequest keys) {
        super(connection);
        this.script = script;
        this.keys = keys;
        this.arguments = new Cell[script.parameters()];
        Arrays.fill(arguments, Cells.NULL);
    }

    @Override
    void set(int parameter, Cell value) throws SQLException {
        checkOpen();
        SqlErrors.checkIndex("parameter", parameter, arguments.length);
        arguments[parameter - 1] = value;
    }

    @Override
    Execution.Call parse(String sql) throws SQLException {
        throw SqlErrors.of("HY000", "a prepared statement cannot execute other SQL text: use createStatement()");
    }

    private Execution.Call call() {
        return new Execution.Call(script, List.of(arguments));
    }

    @Override
    public boolean execute() throws SQLException {
        return run(call(), keys);
    }

    @Override
    public ResultSet executeQuery() throws SQLException {
        return runQuery(call());
    }

    @Override
    public int executeUpdate() throws SQLException {
        return toInt(executeLargeUpdate());
    }

    @Override
    public long executeLargeUpdate() throws SQLException {
        return runUpdate(call(), keys);
    }

    @Override
    public void addBatch() throws SQLException {
        addToBatch(call());
    }

    @Override
    public long[] executeLargeBatch() throws SQLException {
        return runBatch(keys);
    }

    @Override
    public void clearParameters() throws SQLException {
        checkOpen();
        Arrays.fill(arguments, Cells.NULL);
    }

    @Override
    public ParameterMetaData getParameterMetaData() throws SQLException {
        checkOpen();
        return new JdbcParameterMetaData(Arrays.asList(arguments));
    }

    @Override
    public @Nullable ResultSetMetaData getMetaData() throws SQLException {
        ResultSet open = getResultSet();
        if (open != null && !open.isClosed()) {
            return open.getMetaData();
        }
        for (Script.Part part : script.parts()) {
            if (part.mayReturnRows()) {
                SqlProto.Statement describe = SqlProto.Statement.newBuilder()
                        .setSql(part.sql())
                        .addAllArguments(Collections.nCopies(part.parameters(), Cells.NULL))
                        .setAnyResult(true)
                        .setDescribeOnly(true)
                        .build();
                Result head = connection
                        .session()
                        .call(this, session -> session.execute(describe, 0).toResult());
                return new JdbcResultSetMetaData(connection, head, part.sql(), () -> null);
            }
        }
        return null;
    }

    @Override
    public String toString() {
        return script.parts().stream().map(Script.Part::sql).collect(Collectors.joining("; "));
    }
}
