package dev.multipaxos.sql;

import dev.multipaxos.sql.SqlStateMachine.Rehearsed;
import dev.multipaxos.sql.proto.SqlProto.Answer;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Rehearse;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Runs a client's batch on a member, and converts its outcome to and from a response. */
final class Batches {
    private static final int ANSWER_BYTES = 1 << 20;

    private Batches() {}

    /** Runs a batch speculatively. Any failure is returned in the response. */
    static Answer rehearse(SqlStateMachine machine, Rehearse batch) {
        Rehearsed<List<Result>> rehearsed =
                machine.rehearse(batch.getReadOnly(), sql -> run((SpeculativeTransaction) sql, batch));
        Throwable thrown = rehearsed.thrown();
        if (thrown != null) {
            return Answer.newBuilder().setFailure(failure(thrown)).build();
        }
        dev.multipaxos.sql.proto.SqlProto.Rehearsed.Builder answer =
                dev.multipaxos.sql.proto.SqlProto.Rehearsed.newBuilder();
        if (rehearsed.result() != null) {
            answer.addAllResults(rehearsed.result());
        }
        if (rehearsed.commit() != null) {
            answer.setCommit(rehearsed.commit());
        }
        return Answer.newBuilder().setRehearsed(answer).build();
    }

    private static List<Result> run(SpeculativeTransaction sql, Rehearse batch) {
        List<Result> results = new ArrayList<>();
        long bytes = 0;
        for (Statement statement : batch.getStatementsList()) {
            Outcome outcome = sql.run(statement.getSql(), statement.getArgumentsList(), Function.identity());
            Result.Builder result =
                    Result.newBuilder().setChanged(outcome.changed()).addAllColumns(outcome.columns());
            for (List<Cell> cells : outcome.rows()) {
                Row row = Row.newBuilder().addAllCells(cells).build();
                bytes += row.getSerializedSize();
                if (bytes > ANSWER_BYTES) {
                    throw new SqlException.Refused("the batch returns more than " + ANSWER_BYTES
                            + " bytes of rows: fetch fewer at a time, with LIMIT and WHERE id > the last id");
                }
                result.addRows(row);
            }
            check(statement, outcome, results.size());
            results.add(result.build());
        }
        return results;
    }

    private static void check(Statement statement, Outcome outcome, int index) {
        boolean gives = outcome.checked(statement.getQuery()).givesRows();
        long rows = gives ? outcome.rows().size() : outcome.changed();
        if (statement.hasExpectedRows() && statement.getExpectedRows() != rows) {
            throw new SqlException.UnexpectedRows("statement " + (index + 1) + " " + (gives ? "found " : "changed ")
                    + rows + " rows, but was expected to " + (gives ? "find " : "change ") + statement.getExpectedRows()
                    + ": nothing has taken effect (" + SqlText.shown(statement.getSql()) + ")");
        }
    }

    private static Failure failure(Throwable thrown) {
        Failure.Kind kind = thrown instanceof SqlException.Constraint
                ? Failure.Kind.CONSTRAINT
                : thrown instanceof SqlException.Refused
                        ? Failure.Kind.REFUSED
                        : thrown instanceof SqlException.UnexpectedRows
                                ? Failure.Kind.UNEXPECTED_ROWS
                                : Failure.Kind.FAILED;
        String message = thrown instanceof SqlException ? thrown.getMessage() : thrown.toString();
        return Failure.newBuilder()
                .setKind(kind)
                .setMessage(String.valueOf(message))
                .build();
    }

    /** {@return the exception that the client throws for a failure} */
    static SqlException exception(Failure failure) {
        return switch (failure.getKind()) {
            case CONSTRAINT -> new SqlException.Constraint(failure.getMessage(), null);
            case REFUSED -> new SqlException.Refused(failure.getMessage());
            case UNEXPECTED_ROWS -> new SqlException.UnexpectedRows(failure.getMessage());
            case FAILED, UNRECOGNIZED -> new SqlException.Failed(failure.getMessage(), null);
        };
    }

    static List<SqlResult> results(List<Result> results) {
        return results.stream()
                .map(result -> new SqlResult(
                        result.getChanged(),
                        result.getRowsList().stream()
                                .map(row -> new SqlRow(result.getColumnsList(), Cells.values(row.getCellsList())))
                                .toList()))
                .toList();
    }
}
