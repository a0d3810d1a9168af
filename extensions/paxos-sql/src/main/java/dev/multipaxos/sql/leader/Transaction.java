package dev.multipaxos.sql.leader;

import dev.multipaxos.sql.effects.DrawnValues;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.History;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.SqlText;
import org.jspecify.annotations.Nullable;

/** A transaction that waits for the write lock or holds it. Guarded by the mutex of the {@link Sequencer}. */
final class Transaction {
    final Write first;

    /** The completed steps, kept while the transaction may have to be run again in the next batch. */
    final History history = new History();

    final DrawnValues drawn = new DrawnValues();

    /** The fingerprint of the first statement, if the transaction may move to a snapshot. */
    final long openingQuery;

    int completedSteps;
    long lastActiveNanos;

    /** When the transaction first got the lock. */
    long grantedNanos;

    /** The application's thread that sent the latest step; 0 if it is unknown. */
    long thread;

    /** Whether the transaction may move to a snapshot: its caller allows that, and it has only run queries. */
    boolean onlyReads;

    /** Whether one of those queries may be volatile. */
    boolean hasVolatileQuery;

    /** Whether the opening query has been known to lead to writes at some time during this transaction. */
    boolean expectsWrite;

    /** Whether the transaction is on a snapshot, and this member has lost the leadership since it began. */
    boolean outlivesLeadership;

    /** Whether the latest step was a commit that violated a deferred foreign key. */
    boolean commitFailed;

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
        this.onlyReads = first.getMayUseSnapshot() && step.write.getStatementsCount() > 0;
        this.openingQuery =
                onlyReads ? SqlText.fingerprint(step.write.getStatements(0).getSql()) : 0;
    }

    /** {@return how long ago the transaction got the lock} */
    long heldNanos() {
        return System.nanoTime() - grantedNanos;
    }

    boolean sharesThreadWith(Transaction other) {
        return thread != 0 && thread == other.thread;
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
