package dev.multipaxos.sql.jdbc;

import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.session.Cursor;
import dev.multipaxos.sql.session.LastRowid;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.text.ParsedStatement;
import java.util.List;

/**
 * The result of one statement.
 *
 * @param returnsKeys whether the statement's rows are generated keys
 * @param hasRows whether the caller receives a result set rather than an update count
 */
record Outcome(Script.Part part, Cursor cursor, boolean returnsKeys, boolean hasRows) {
    /** The column label under which sqlite-jdbc returns a generated key. */
    static final String ROWID_LABEL = "last_insert_rowid()";

    long changedRows() {
        return part.kind().changesRows() ? cursor.head().getChanged() : 0;
    }

    static long changedRows(List<Outcome> outcomes) {
        long sum = 0;
        for (Outcome outcome : outcomes) {
            sum += outcome.changedRows();
        }
        return sum;
    }

    /**
     * {@return the generated keys of all statements} If the caller has not asked for keys, the result has the last
     * rowid of each INSERT, because applications written for sqlite-jdbc rely on that. The caller must hold the
     * session's lock, because this method reads rowids.
     */
    static Result generatedKeys(List<Outcome> outcomes) {
        Result.Builder keys = Result.newBuilder().addColumns(ROWID_LABEL);
        for (Outcome outcome : outcomes) {
            Result result = outcome.cursor().head();
            LastRowid rowid = outcome.cursor().rowid();
            if (outcome.returnsKeys()) {
                if (keys.getRowsCount() == 0 && result.getColumnsCount() > 0) {
                    keys = result.toBuilder();
                } else if (keys.getColumnsCount() == result.getColumnsCount()) {
                    keys.addAllRows(result.getRowsList());
                }
            } else if (outcome.part().kind() == ParsedStatement.Kind.INSERT
                    && result.getChanged() > 0
                    && rowid != null) {
                keys.addRows(Row.newBuilder().addCells(Cells.of(rowid.read())));
            }
        }
        return keys.build();
    }
}
