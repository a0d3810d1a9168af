package dev.multipaxos.sql.jdbc;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.proto.SqlProto;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.session.Cursor;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.Pragmas;
import java.sql.BatchUpdateException;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientConnectionException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** One execution of a JDBC statement or batch: builds the requests, sends them, and pairs statements with results. */
final class Execution {
    /** SQL text with a value for each parameter. */
    record Call(Script script, List<Cell> arguments) {}

    private final JdbcConnection connection;
    private final JdbcStatement owner;
    private final KeyRequest keys;
    private final long timeoutMillis;
    private final List<Script.Part> parts = new ArrayList<>(1);
    private final List<SqlProto.Statement> requests = new ArrayList<>(1);
    private boolean discardsRows;
    private String lastSql = ""; // the SQL to send for the last element of parts

    Execution(JdbcConnection connection, JdbcStatement owner, KeyRequest keys, int timeoutSeconds) {
        this.connection = connection;
        this.owner = owner;
        this.keys = keys;
        this.timeoutMillis = TimeUnit.SECONDS.toMillis(timeoutSeconds);
    }

    /** Runs all statements of a call. The rows of a single query are streamed. */
    List<Outcome> run(Call call, int fetchSize) throws SQLException {
        add(call);
        return send(fetchSize);
    }

    List<Outcome> runDiscardingRows(Call call) throws SQLException {
        discardsRows = true;
        return run(call, 0);
    }

    /** Runs calls in order, until one fails. */
    List<Outcome> runBatch(List<Call> calls) throws BatchUpdateException {
        discardsRows = true;
        try {
            for (Call call : calls) {
                add(call);
            }
            return send(0);
        } catch (SQLException e) {
            List<Cursor> completed = e.getCause() instanceof SqlFailure failure
                    ? failure.completed().stream().map(Cursor::of).toList()
                    : List.of();
            BatchUpdateException failed = new BatchUpdateException(
                    e.getMessage(), e.getSQLState(), e.getErrorCode(), counts(calls, outcomes(completed)), e);
            failed.setNextException(e);
            throw failed;
        }
    }

    /** {@return the number of changed rows for each call whose statements all have an outcome} */
    static long[] counts(List<Call> calls, List<Outcome> outcomes) {
        long[] counts = new long[calls.size()];
        int from = 0;
        for (int i = 0; i < counts.length; i++) {
            int to = from + calls.get(i).script().parts().size();
            if (to > outcomes.size()) {
                return Arrays.copyOf(counts, i);
            }
            counts[i] = Outcome.changedRows(outcomes.subList(from, to));
            from = to;
        }
        return counts;
    }

    @SuppressWarnings("ReferenceEquality")
    private void add(Call call) throws SQLException {
        int from = 0;
        for (Script.Part part : call.script().parts()) {
            if (parts.isEmpty() || parts.get(parts.size() - 1) != part) {
                lastSql = connection.keyColumns().sql(part, keys);
            }
            if (part.kind() == ParsedStatement.Kind.SETTING && parts.isEmpty()) {
                warnIfIneffective(ParsedStatement.of(part.sql()));
            } else if (!part.warning().isEmpty()) {
                warn(part.warning());
            }
            parts.add(part);
            requests.add(SqlProto.Statement.newBuilder()
                    .setSql(lastSql)
                    .addAllArguments(call.arguments().subList(from, from + part.parameters()))
                    .setAnyResult(true)
                    .setDiscardRows(discardsRows && !keys.appliesTo(part))
                    .setTimeoutMillis(timeoutMillis)
                    .build());
            from += part.parameters();
        }
    }

    /** As in SQLite, the pragma is no error here. Migration tools rely on that. */
    private void warnIfIneffective(ParsedStatement pragma) throws SQLException {
        if (pragma.name().equals(Pragmas.FOREIGN_KEYS)
                && !pragma.value().isEmpty()
                && connection.session().local(session -> !session.isAutoCommit() || session.isInTransaction())) {
            warn("PRAGMA foreign_keys has no effect in a transaction: run it in auto-commit mode, or use the setting"
                    + " foreignKeys");
        }
    }

    /** Frameworks ask either the statement or its connection, so both get the warning. */
    private void warn(String message) {
        owner.warn(message);
        connection.warn("01S02", message);
    }

    private List<Outcome> send(int fetchSize) throws SQLException {
        boolean keepsSchema = false;
        long startNanos = System.nanoTime();
        try {
            List<Outcome> outcomes = requests.size() == 1
                    ? List.of(outcome(
                            parts.get(0),
                            connection.session().call(owner, session -> session.execute(requests.get(0), fetchSize))))
                    : outcomes(connection.session().call(owner, this::executeAll));
            keepsSchema = true;
            for (Script.Part part : parts) {
                keepsSchema &= part.kind().changesRows() || part.kind() == ParsedStatement.Kind.QUERY;
            }
            return outcomes;
        } catch (SQLTransientConnectionException e) {
            // No member has reported the query timeout. The SQLSTATE stays, because the transaction is over.
            boolean timedOut =
                    timeoutMillis > 0 && TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) > timeoutMillis;
            throw timedOut ? new SQLTimeoutException(e.getMessage(), e.getSQLState(), e.getCause()) : e;
        } finally {
            if (!keepsSchema) {
                connection.keyColumns().forget();
            }
        }
    }

    private List<Cursor> executeAll(Session session) {
        boolean mayCommit =
                session.isAutoCommit() || parts.stream().anyMatch(part -> part.kind() == ParsedStatement.Kind.COMMIT);
        try {
            return session.executeAll(requests);
        } catch (PaxosException e) {
            // Report an unknown outcome. The session may have sent the statements in several requests, and the
            // exception describes only the last request. The earlier requests may have committed.
            if (mayCommit && !e.mayHaveBeenApplied()) {
                throw new PaxosException.OutcomeUnknown("some of the " + requests.size()
                        + " statements may have committed before this failure: " + e.getMessage());
            }
            throw e;
        }
    }

    private List<Outcome> outcomes(List<Cursor> results) {
        List<Outcome> outcomes = new ArrayList<>(results.size());
        for (int i = 0; i < results.size(); i++) {
            outcomes.add(outcome(parts.get(i), results.get(i)));
        }
        return outcomes;
    }

    private Outcome outcome(Script.Part part, Cursor cursor) {
        boolean returnsKeys = keys.appliesTo(part);
        return new Outcome(
                part,
                cursor,
                returnsKeys,
                !discardsRows && !returnsKeys && cursor.head().getColumnsCount() > 0);
    }
}
