package dev.multipaxos.sql.leader;

import dev.multipaxos.sql.effects.EffectLog;
import dev.multipaxos.sql.effects.RecordedTransaction;
import dev.multipaxos.sql.effects.Workspace;
import dev.multipaxos.sql.proto.SqlProto.Effect;
import dev.multipaxos.sql.proto.SqlProto.Receipt;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.sqlite.SqlFailure;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The transactions that the leader has executed on top of the last applied batch. Guarded by the mutex of the {@link
 * Sequencer}.
 */
final class OpenBatch {
    /**
     * How long the batch's other transactions may keep running after the time for joining has ended. One that is still
     * running then is suspended: it is rolled back, and replayed in the next batch.
     */
    private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(80);

    /** The last step of a transaction, with the response that it gets once the batch is chosen. */
    record Finished(Step step, Response response) {}

    final long base;
    final EffectLog log;
    final List<Finished> finished = new ArrayList<>();
    final long startNanos = System.nanoTime();
    long workNanos; // the time spent on executing the transactions, without the waits for their callers

    private final Workspace workspace;
    private final long joinNanos;
    private final long joinBytes;
    private final boolean foreignKeysOff;
    private final Set<Long> callers = new HashSet<>();
    private long firstFinishNanos;
    private boolean closed; // whether the batch refuses further transactions
    private String sequences;
    private boolean shipsSequences;

    OpenBatch(Workspace workspace, Path directory, BatchLimits limits, Transaction first) throws SQLException {
        this.workspace = workspace;
        this.joinNanos = limits.joinNanos();
        this.joinBytes = limits.joinBytes();
        this.foreignKeysOff = first.first.getSettings().getForeignKeysOff();
        this.base = workspace.begin(foreignKeysOff, first.changesSchema());
        this.log = new EffectLog(directory);
        this.sequences = RecordedTransaction.sequences(workspace);
    }

    /**
     * {@return whether a transaction can run after those in this batch} A caller can have only one transaction in a
     * batch, because that transaction's receipt is not in the database yet.
     */
    boolean accepts(Transaction next) {
        return !finished.isEmpty()
                && !closed
                && workspace.isOpen()
                && !workspace.isSchemaChanged()
                && next.pending != null
                && !next.wasSuspended
                && !next.first.hasMigration()
                && next.first.getSettings().getForeignKeysOff() == foreignKeysOff
                && !callers.contains(next.caller())
                && log.size() < joinBytes
                && System.nanoTime() - firstFinishNanos < joinNanos;
    }

    /** {@return whether transactions have waited too long for this batch to be proposed} */
    boolean isOverdue() {
        return !finished.isEmpty() && System.nanoTime() - firstFinishNanos > joinNanos + GRACE_NANOS;
    }

    /**
     * Finishes recording a transaction's effects.
     *
     * @throws SqlFailure if it cannot commit
     */
    void commit(RecordedTransaction recorded) throws SQLException {
        String now = recorded.hasWritten() ? sequences(workspace) : sequences;
        recorded.finish();
        shipsSequences |= !now.isEmpty() && (recorded.hasChangedSequencedTable() || !now.equals(sequences));
        sequences = now;
    }

    private static String sequences(Workspace workspace) {
        try {
            return RecordedTransaction.sequences(workspace);
        } catch (SQLException e) {
            throw SqlFailure.of(e, "SELECT * FROM sqlite_sequence").rolledBack();
        }
    }

    /**
     * Records a finished transaction, whose response is held until the batch is chosen. If the step asks to commit, or
     * asks for the outcome of an earlier commit, this also appends a receipt.
     */
    void add(Transaction transaction, Step step, Response response) {
        Write write = step.write;
        if (finished.isEmpty()) {
            firstFinishNanos = System.nanoTime();
        }
        finished.add(new Finished(step, response.toBuilder().setBatch(base + 1).build()));
        callers.add(write.getCaller());
        closed |= transaction.first.hasMigration();
        if (write.getEnd() != Write.End.ROLLBACK && write.getEnd() != Write.End.NONE) {
            log.append(Effect.newBuilder()
                    .setReceipt(Receipt.newBuilder()
                            .setCaller(write.getCaller())
                            .setTransaction(write.getTransaction())
                            .setResponse(response))
                    .build());
        }
    }

    /**
     * Ends the batch with the leader's copy of sqlite_sequence, if needed. That table holds the AUTOINCREMENT counters.
     * Applying the rows can produce different counters than executing the statements did, so members overwrite the
     * table with this copy.
     */
    void seal() {
        if (shipsSequences) {
            log.append(Effect.newBuilder().setSequences(sequences).build());
        }
    }

    /** Gives all finished transactions the same response. */
    void respond(Response response) {
        finished.forEach(one -> one.step().respond(response));
    }
}
