package dev.multipaxos.sql.leader;

import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.History;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
import org.jspecify.annotations.Nullable;

/** A transaction that waits for the write lock or holds it. Guarded by the mutex of the {@link Sequencer}. */
final class Transaction {
    final Write first;

    /** The completed steps (requests), kept while the transaction may have to be run again in the next batch. */
    final History history = new History();

    int completedSteps;
    long lastActiveNanos;

    /**
     * Whether the transaction was suspended: rolled back, to be replayed in the next batch. It is then first in the
     * queue for the lock, and its wait does not time out.
     */
    boolean wasSuspended;

    /** The step that has not been responded to; null while the caller is idle. */
    @Nullable
    Step pending;

    Transaction(Step step) {
        this.first = step.write.toBuilder().clearStatements().build();
        this.pending = step;
    }

    long caller() {
        return first.getCaller();
    }

    long number() {
        return first.getTransaction();
    }

    /** {@return whether the pending step changes the schema} */
    boolean changesSchema() {
        try {
            return pending != null
                    && pending.write.getStatementsCount() > 0
                    && ParsedStatement.of(pending.write.getStatements(0).getSql())
                            .kind()
                            .changesSchema();
        } catch (SqlFailure e) {
            return false; // The failure is reported when the statement runs.
        }
    }
}
