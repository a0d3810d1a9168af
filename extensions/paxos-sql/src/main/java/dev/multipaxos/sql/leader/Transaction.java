package dev.multipaxos.sql.leader;

import dev.multipaxos.sql.effects.DrawnValues;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.History;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A transaction that waits for the write lock or holds it. Guarded by the mutex of the {@link Sequencer}. */
final class Transaction {
    final Write first;

    /** The completed steps, kept while the transaction may have to be run again in the next batch. */
    final History history = new History();

    final DrawnValues drawn = new DrawnValues();

    /** The term in which this member received the first step. */
    final long term;

    int completedSteps;
    long lastActiveNanos;

    /** When the transaction first got the lock. Any thread may read this. */
    volatile long grantedNanos;

    /** The text of the first statement; empty until there is one. Any thread may read this. */
    volatile String firstSql = "";

    /** Whether another transaction has waited while this one held the lock. Any thread may read this. */
    volatile boolean hasBlockedOthers;

    /** Whether the log has named this transaction as the one that blocks writers. Any thread may set this. */
    volatile boolean isLoggedAsBlocker;

    /** The application's thread that sent the latest step; 0 if it is unknown. */
    long thread;

    /** Whether the transaction may move to a snapshot: its caller allows that, and it has only run queries. */
    boolean onlyReads;

    /** Whether a call would fail or wait for its own thread, unless this holder of the lock moves to a snapshot. */
    boolean mustMove;

    /** Whether the latest step was a commit that violated a deferred foreign key. */
    boolean commitFailed;

    /**
     * Whether the transaction was suspended: rolled back, to be replayed in the next batch. It is then first in the
     * queue for the lock, and its wait does not time out.
     */
    boolean wasSuspended;

    /** Whether the rows that the transaction has read were current; null until it has been idle for too long. */
    @Nullable
    CompletableFuture<Boolean> readCurrentRows;

    /** The step that has not been responded to; null while the caller is idle. */
    @Nullable
    Step pending;

    Transaction(Step step) {
        this.first = step.write.toBuilder().clearStatements().build();
        this.term = step.term;
        this.pending = step;
        this.onlyReads = first.getMayUseSnapshot() && step.write.getStatementsCount() > 0;
        observe(step);
    }

    /** Records a step that the transaction has received, wherever the transaction runs. */
    void observe(Step step) {
        thread = step.write.getThread();
        onlyReads = onlyReads && step.onlyReads();
        if (firstSql.isEmpty() && step.write.getStatementsCount() > 0) {
            firstSql = step.write.getStatements(0).getSql();
        }
    }

    /**
     * {@return whether a step is the next one of this transaction} After the term, the numbers do not show that,
     * because the caller may have replayed the transaction and written on another leader. Only the caller can rule that
     * out, with {@code may_use_snapshot}.
     */
    boolean isContinuedBy(Step step) {
        return number() == step.write.getTransaction()
                && completedSteps == step.write.getStep()
                && (term == step.term || step.write.getMayUseSnapshot());
    }

    /** {@return whether the transaction waits for the lock with a query that could also run on a snapshot} */
    boolean canLeaveQueue() {
        return onlyReads && !wasSuspended && pending != null && pending.isOneQuery();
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
