package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.HeapBudget;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.sqlite.SqlLimits;

/** Limits the size of the rows that a statement or batch returns, because the leader holds them all in its heap. */
public final class ResultBudget {
    private final HeapBudget heap = new HeapBudget();
    private final boolean withCommit;
    private long bytes;

    /**
     * Creates a budget.
     *
     * @param withCommit whether the rows are returned together with the commit, and are therefore replicated
     */
    public ResultBudget(boolean withCommit) {
        this.withCommit = withCommit;
    }

    HeapBudget heap() {
        return heap;
    }

    void add(Row row) {
        bytes += row.getSerializedSize();
        int limit = withCommit ? SqlLimits.RECEIPT_BYTES : SqlLimits.RESULT_BYTES;
        if (bytes > limit) {
            throw new SqlFailure(
                    Failure.Kind.TOO_LARGE,
                    (withCommit ? "the batch" : "a statement in a read-write transaction") + " returns more than "
                            + limit
                            + " bytes of rows: fetch fewer at a time, or read them outside the transaction, where results"
                            + " are streamed");
        }
    }
}
