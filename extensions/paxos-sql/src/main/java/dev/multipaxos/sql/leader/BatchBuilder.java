package dev.multipaxos.sql.leader;

import dev.multipaxos.service.ClusterDisks;
import dev.multipaxos.sql.effects.DatabaseSize;
import dev.multipaxos.sql.effects.RecordedTransaction;
import dev.multipaxos.sql.effects.Workspace;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Receipt;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.History;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.store.DatabaseFiles;
import dev.multipaxos.util.OneLineLog;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Grants the write lock to one transaction at a time, and collects the finished transactions in a batch, which is
 * replicated as a unit. Guarded by the mutex of the {@link Sequencer}.
 *
 * <p>The response {@code LOST} tells the caller that the leader no longer has the transaction, so the caller may replay
 * it. A batch is <i>shared</i> if the lock holder has joined it behind finished transactions, which are waiting to
 * commit. To avoid delaying those transactions, the lock holder may be <i>suspended</i>: it is rolled back, and
 * replayed in the next batch ({@link StepRunner}).
 */
final class BatchBuilder {
    private static final OneLineLog LOG = OneLineLog.of(BatchBuilder.class);

    /**
     * How long the lock holder may be idle while finished transactions in its batch wait to commit. The holder is then
     * suspended, so that the batch can be proposed.
     */
    private static final long SHARED_IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** The transaction that holds the lock. */
    private record Holder(Transaction transaction, StepRunner runner, DiskGuard space) {}

    private final DatabaseFiles files;
    private final Timeouts timeouts;
    private final BatchLimits limits;
    private final LockQueue queue;
    private final SnapshotTransactions snapshots;
    private final BooleanSupplier preempted;
    private final Runnable whileBusy;
    private final LongFunction<CompletableFuture<Boolean>> isLastBatch;
    private final Supplier<ClusterDisks> disks;
    private final Consumer<OpenBatch> complete;

    private @Nullable Workspace workspace;
    private @Nullable OpenBatch batch;
    private volatile @Nullable Holder holder;

    /**
     * Creates a builder.
     *
     * @param preempted whether the running transaction must stop, for example because the apply thread needs the
     *     database
     * @param whileBusy runs regularly while SQLite works for the holder of the lock
     * @param isLastBatch checks with a linearizable read that a batch is still the latest chosen one
     * @param complete receives each closed batch that has a finished transaction, to propose it
     */
    BatchBuilder(
            DatabaseFiles files,
            Timeouts timeouts,
            BatchLimits limits,
            LockQueue queue,
            SnapshotTransactions snapshots,
            BooleanSupplier preempted,
            Runnable whileBusy,
            LongFunction<CompletableFuture<Boolean>> isLastBatch,
            Supplier<ClusterDisks> disks,
            Consumer<OpenBatch> complete) {
        this.files = files;
        this.timeouts = timeouts;
        this.limits = limits;
        this.queue = queue;
        this.snapshots = snapshots;
        this.preempted = preempted;
        this.whileBusy = whileBusy;
        this.isLastBatch = isLastBatch;
        this.disks = disks;
        this.complete = complete;
    }

    /** {@return whether a SQLite write transaction is open} */
    boolean isOpen() {
        return batch != null;
    }

    /** {@return whether {@link #advance} has work that does not depend on a timeout} */
    boolean hasReadyWork() {
        return holder != null ? holder.transaction().pending != null : batch != null || queue.next() != null;
    }

    boolean isFromHolder(Step step) {
        return holder != null && holder.transaction().caller() == step.write.getCaller();
    }

    /** {@return whether a step of the holder's caller rolls the holder back} */
    boolean abandonsHolder(Step step) {
        return holder != null
                && step.write.getEnd() == Write.End.ABANDON
                && step.write.getTransaction() >= holder.transaction().number();
    }

    /**
     * Attaches a step to the transaction that it continues, or queues a new transaction for a first step. A step gets
     * its response immediately if it is stale, is out of sequence, or abandons its transaction.
     */
    void accept(Step step) {
        if (snapshots.accept(step)) {
            return;
        }
        Write write = step.write;
        Transaction known = queue.of(write.getCaller());
        if (known != null && known.number() > write.getTransaction()) {
            // Reject a stale step: the caller has already begun a later transaction.
            step.respond(Step.LOST);
            return;
        }
        if (known != null
                && known.pending == null
                && known.isContinuedBy(step)
                && write.getEnd() != Write.End.ABANDON) {
            known.pending = step;
            known.observe(step);
            return;
        } else if (known != null) {
            abort(known, Step.LOST);
        }
        if (write.getEnd() == Write.End.ABANDON) {
            step.respond(Response.getDefaultInstance());
        } else if (write.getStep() == 0) {
            Transaction added = new Transaction(step);
            queue.add(added);
            checkWait(added, true, System.nanoTime());
        } else {
            step.respond(queue.responseToUnknown(write));
        }
    }

    /** Counts a transfer as activity, unless finished transactions are waiting for the holder. */
    void onTransfer(long caller) {
        if (holder != null
                && holder.transaction().caller() == caller
                && !holder.runner().shares()) {
            holder.transaction().lastActiveNanos = System.nanoTime();
        }
    }

    /** {@return the transaction that holds the lock; null if there is none} Any thread may call this. */
    @Nullable
    Transaction holding() {
        Holder current = holder;
        return current == null ? null : current.transaction();
    }

    /**
     * Ends the waits for the lock that have lasted too long, and releases idle snapshots.
     *
     * @param canUpgrade see {@link LockQueue#failure}
     */
    void expire(boolean canUpgrade, long term) {
        long nowNanos = System.nanoTime();
        queue.waiting().forEach(waiter -> checkWait(waiter, canUpgrade, nowNanos));
        snapshots.expire(holding(), term);
    }

    /** Fails a wait that is over, unless a transaction that has only read can move to a snapshot instead. */
    private void checkWait(Transaction waiter, boolean canUpgrade, long nowNanos) {
        Step step = waiter.pending;
        if (step == null || waiter.wasSuspended) {
            return;
        } else if (step.isCallerSilent() && !step.isCancelled()) {
            // It would hold the lock until its timeout. If its caller returns, it replays.
            queue.end(waiter, Step.LOST);
            return;
        }
        Transaction next = queue.next();
        Transaction blocker = holder == null && next != null && next.wasSuspended ? next : holding();
        if (blocker != null) {
            blocker.hasBlockedOthers = true;
        }
        long waitedMillis = TimeUnit.NANOSECONDS.toMillis(nowNanos - step.waitingSinceNanos);
        long patienceMillis = step.write.getPatienceMillis();
        SqlFailure failure = queue.failure(step, waitedMillis, canUpgrade);
        boolean isOverdue = failure != null || (patienceMillis > 0 && waitedMillis > patienceMillis);
        boolean mustEnd = isOverdue || (blocker != null && blocker.sharesThreadWith(waiter));
        if (mustEnd && !step.isCancelled() && snapshots.endWait(waiter, blocker)) {
            if (isOverdue && waiter.pending != null) {
                queue.preferWriters(nowNanos);
            }
        } else if (failure != null) {
            queue.end(waiter, failure.rolledBack().toResponse());
        }
    }

    /**
     * Does one unit of work: grants the lock, runs the holder's next step, evicts an idle holder, or closes the batch.
     *
     * @param own the step that this thread has submitted, if it is an application thread; null on the sequencer's
     *     thread. The sequencer's thread runs any step. An application thread runs another caller's step only in a
     *     shared batch, where the step's running time is limited
     * @return false if there is nothing to do now
     */
    boolean advance(Path file, @Nullable Step own) {
        Holder current = holder;
        Transaction next = current != null ? current.transaction() : queue.next();
        long startNanos = System.nanoTime();
        try {
            if (current != null) {
                return advanceHolder(current, own);
            } else if (batch != null && (next == null || !batch.accepts(next))) {
                close();
            } else if (next == null || (own != null && batch == null && !own.equals(next.pending))) {
                return false;
            } else {
                begin(next, file);
            }
        } catch (SQLException | RuntimeException | OutOfMemoryError | StackOverflowError e) {
            // Fail the transaction, and discard the batch and its connection. Nothing has been committed, so the member
            // can continue with a new connection.
            LOG.warn("cannot execute a transaction on {}", file, e);
            String why = e instanceof SQLException error ? Connections.briefMessage(error) : e.toString();
            if (next != null && next.equals(queue.of(next.caller()))) {
                holder = null;
                queue.end(
                        next,
                        new SqlFailure(Failure.Kind.FAILED, "the leader cannot execute the transaction: " + why)
                                .rolledBack()
                                .toResponse());
            }
            discard();
        } finally {
            if (batch != null) {
                batch.workNanos += System.nanoTime() - startNanos;
            }
        }
        return true;
    }

    private boolean advanceHolder(Holder current, @Nullable Step own) throws SQLException {
        Transaction transaction = current.transaction();
        Step step = transaction.pending;
        boolean shares = current.runner().shares();
        long idleNanos = System.nanoTime() - transaction.lastActiveNanos;
        if (step != null) {
            if (own != null && !own.equals(step) && !shares) {
                return false;
            }
            run(current, step);
        } else if (!shares) {
            return evict(current, idleNanos);
        } else if (idleNanos > SHARED_IDLE_NANOS) {
            suspend(current);
        } else {
            return false;
        }
        return true;
    }

    /** Takes the lock from a holder that is between two steps and delays others, and returns whether it did. */
    private boolean evict(Holder current, long idleNanos) throws SQLException {
        Transaction transaction = current.transaction();
        boolean isAwaited = queue.next() != null;
        Duration limit = isAwaited ? timeouts.idle() : timeouts.idleAlone();
        boolean timedOut = idleNanos > limit.toNanos();
        if (timedOut && isAwaited) {
            snapshots.requestMove(transaction);
        }
        if (snapshots.prepareMove(transaction)) {
            suspend(current);
            return true;
        } else if (!timedOut || (isAwaited && snapshots.awaitsSnapshot(transaction))) {
            return false;
        }
        if (!current.runner().recorded().hasWritten() || transaction.commitFailed) {
            abort(transaction, Step.LOST); // The caller replays it, and continues if the results are still the same.
            return true;
        }
        // IDLE ends the transaction without a replay, so it also confirms what the transaction has read.
        if (transaction.readCurrentRows == null) {
            transaction.readCurrentRows = isCurrent();
        }
        if (!transaction.readCurrentRows.isDone()) {
            return false;
        }
        abort(transaction, transaction.readCurrentRows.join() ? idle(limit, isAwaited) : Step.LOST);
        return true;
    }

    private static Response idle(Duration limit, boolean isAwaited) {
        return new SqlFailure(
                        Failure.Kind.IDLE,
                        "the transaction was rolled back, because it held the write lock for "
                                + limit.toMillis() + " ms without running a statement"
                                + (isAwaited
                                        ? ", and another transaction needed the lock"
                                                + " (SqlDatabase.Builder.idleLockTimeout)"
                                        : "")
                                + ". Do slow work outside the transaction")
                .rolledBack()
                .toResponse();
    }

    private void begin(Transaction transaction, Path file) throws SQLException {
        if (workspace == null) {
            if (files.isDetached(file)) { // A new connection could read an earlier copy.
                throw new SQLException(file + " was deleted or replaced, and is not written again yet");
            }
            workspace = new Workspace(file);
            workspace.whileBusy(() -> {
                if (holder != null) {
                    whileBusy.run();
                }
            });
        }
        if (batch == null) {
            batch = new OpenBatch(workspace, files.directory(), limits, transaction);
        }
        OpenBatch open = batch;
        Write first = transaction.first;
        Receipt receipt = workspace.receipt(first.getCaller(), first.getTransaction());
        if (receipt != null) {
            boolean same = receipt.getTransaction() == first.getTransaction();
            queue.end(
                    transaction,
                    same ? receipt.getResponse().toBuilder().setBatch(open.base).build() : Step.LOST);
            return;
        } else if (first.hasMigration()
                && workspace.isMigrated(first.getMigration().getId())) {
            queue.end(
                    transaction,
                    new SqlFailure(
                                    Failure.Kind.MIGRATED,
                                    "'" + first.getMigration().getId() + "' was already applied")
                            .rolledBack().toResponse().toBuilder()
                                    .setBatch(open.base)
                                    .build());
            return;
        }
        boolean shares = !open.finished.isEmpty();
        Holder current = new Holder(
                transaction,
                new StepRunner(
                        workspace,
                        new RecordedTransaction(
                                workspace,
                                open.log,
                                first.getSettings(),
                                first.hasMigration() ? first.getMigration() : null),
                        shares,
                        () -> {
                            whileBusy.run();
                            return preempted.getAsBoolean()
                                    || open.isOverdue()
                                    || (!shares && snapshots.prepareMove(transaction));
                        },
                        timeouts,
                        () -> files.directory().toFile().getUsableSpace()),
                new DiskGuard(disks, new DatabaseSize(workspace, file)));
        transaction.drawn.rewind(shares);
        workspace.drawFrom(transaction.drawn);
        queue.grant();
        if (!transaction.wasSuspended) {
            transaction.grantedNanos = System.nanoTime();
        }
        holder = current;
        if (transaction.wasSuspended) {
            resume(current);
        }
        transaction.lastActiveNanos = System.nanoTime();
    }

    private void resume(Holder current) throws SQLException {
        Transaction transaction = current.transaction();
        try {
            List<Statement> replay = transaction.history.replay();
            if (!transaction.history.isComplete()
                    || current.space().checkStatements(replay) != null
                    || current.runner().run(replay, null).hasFailure()) {
                // The leader could not replay the transaction. Respond with LOST, so that the caller replays it and
                // reports any conflict.
                abort(transaction, Step.LOST);
            }
        } catch (StepRunner.Suspended e) {
            abort(transaction, Step.LOST);
        }
    }

    private void run(Holder current, Step step) throws SQLException {
        Transaction transaction = current.transaction();
        Write write = step.write;
        if (current.runner().shares()
                && write.getEnd() == Write.End.NONE
                && !transaction.history.hasRoomFor(write.getStatementsList())) {
            suspend(current); // After this step, the transaction would be too large to be replayed.
            return;
        }
        if (refuses(current, current.space().checkStatements(write.getStatementsList()))) {
            return;
        }
        Response.Builder response;
        try {
            response = write.getEnd() == Write.End.RESOLVE
                    ? History.lost().toResponse().toBuilder()
                    : current.runner().run(write.getStatementsList(), step);
        } catch (StepRunner.Suspended e) {
            suspend(current);
            return;
        }
        if (write.getEnd() != Write.End.NONE || response.getFailure().getRolledBack()) {
            finish(current, step, response);
        } else {
            if (current.runner().shares()) {
                remember(transaction, write, response);
            }
            completeStep(transaction, step, response.build());
        }
    }

    /** Ends the holder if the disks lack space. The failure gets no receipt, because that would take space too. */
    private boolean refuses(Holder current, @Nullable SqlFailure lackOfSpace) {
        if (lackOfSpace != null) {
            abort(current.transaction(), lackOfSpace.toResponse());
        }
        return lackOfSpace != null;
    }

    /** Responds to a step after which the transaction keeps the lock. */
    private void completeStep(Transaction transaction, Step step, Response response) {
        transaction.completedSteps++;
        transaction.drawn.onStepCompleted();
        transaction.pending = null;
        transaction.lastActiveNanos = System.nanoTime();
        transaction.commitFailed = step.write.getEnd() == Write.End.COMMIT;
        if (response.hasFailure()) {
            respondIfCurrent(step, response);
        } else {
            step.respond(response);
        }
    }

    /**
     * Sends a statement's failure if the open batch builds on the latest chosen batch, and sends LOST otherwise. The
     * caller may act on an error without ever committing, so a deposed leader must not report an error that is based on
     * outdated rows.
     */
    private void respondIfCurrent(Step step, Response failure) {
        CompletableFuture<?> unused = isCurrent().thenAccept(current -> step.respond(current ? failure : Step.LOST));
    }

    /** {@return whether the open batch is known to build on the latest chosen batch} The future never fails. */
    private CompletableFuture<Boolean> isCurrent() {
        return isLastBatch.apply(Objects.requireNonNull(batch).base).exceptionally(failure -> false);
    }

    /**
     * Adds a step's statements and results to the history that the leader replays after a suspension. The replay must
     * produce the same rowids, because the caller is not told about the replay and may already have used them. The
     * history therefore records all rowids, and the replay is checked against them.
     */
    private static void remember(Transaction transaction, Write write, Response.Builder response) {
        int executed = 0;
        int replayed = 0;
        for (Statement statement : write.getStatementsList()) {
            boolean isReplay = !statement.getSeen().isEmpty();
            Result result = isReplay ? Result.getDefaultInstance() : response.getResults(executed++);
            long rowid = isReplay ? response.getReplayedRowids(replayed++) : result.getLastRowid();
            transaction.history.add(statement.toBuilder().setSeenRowid(rowid).build(), result);
        }
    }

    private void finish(Holder current, Step step, Response.Builder response) throws SQLException {
        OpenBatch open = Objects.requireNonNull(batch);
        RecordedTransaction recorded = current.runner().recorded();
        Write.End end = step.write.getEnd();
        boolean commits = end == Write.End.AUTO_COMMIT
                ? !response.getFailure().getRolledBack()
                : end == Write.End.COMMIT && !response.hasFailure();
        if (commits) {
            try {
                if (recorded.hasWritten() && refuses(current, current.space().checkCommit(recorded.effectBytes()))) {
                    return;
                }
                open.commit(recorded);
            } catch (SqlFailure e) {
                if (e.kind() == Failure.Kind.CONSTRAINT && step.staysOpenAfterViolation()) {
                    refuseCommit(current, step, e.failure());
                    return;
                }
                response.setFailure(e.failure());
                commits = false;
            }
        }
        if (current.transaction().first.hasMigration()) {
            // Drop a migration's results: they would enlarge the receipt.
            response.clearResults();
        }
        if (!commits) {
            recorded.abort();
            response.clearResults().clearReplayedRowids();
            if (response.hasFailure()) {
                response.getFailureBuilder().setRolledBack(true);
            }
        }
        boolean onlyReads = !recorded.hasWritten() && open.log.size() == 0 && end != Write.End.RESOLVE;
        if (onlyReads && !current.runner().shares() && current.space().isExhausted()) {
            respondIfCurrent(step, response.build()); // No batch can be chosen, but a reader needs none.
        } else {
            open.add(current.transaction(), step, response.build());
        }
        queue.finished(current.transaction());
        holder = null;
    }

    /** Leaves a transaction open after its commit has violated a deferred foreign key, as SQLite does. */
    private void refuseCommit(Holder current, Step step, Failure violation) throws SQLException {
        if (current.runner().shares()) {
            suspend(current);
        } else {
            Failure.Builder failure = violation.toBuilder().setRolledBack(false);
            completeStep(
                    current.transaction(),
                    step,
                    Response.newBuilder().setFailure(failure).build());
        }
    }

    private void suspend(Holder current) throws SQLException {
        current.runner().recorded().abort();
        holder = null;
        if (current.runner().shares()) {
            queue.suspend(current.transaction());
        } else if (!snapshots.takeOver(current.transaction())) {
            // The transaction was preempted, and the leader has no history to replay, so the caller must retry.
            queue.end(current.transaction(), Step.LOST);
        }
        close();
    }

    private void abort(Transaction transaction, Response response) {
        Holder current = holder;
        queue.end(transaction, response);
        if (current != null && current.transaction().equals(transaction)) {
            release(current);
        }
    }

    private void release(Holder current) {
        holder = null;
        try {
            current.runner().recorded().abort();
        } catch (SQLException e) {
            LOG.warn("cannot roll a transaction back; its batch is executed again", e);
            discard();
        }
    }

    private void close() throws SQLException {
        OpenBatch closing = Objects.requireNonNull(batch);
        Workspace used = Objects.requireNonNull(workspace);
        closing.seal();
        used.rollback();
        batch = null;
        if (used.isSchemaChanged()) {
            discard();
        }
        if (closing.finished.isEmpty()) {
            closing.log.close();
        } else {
            complete.accept(closing);
        }
    }

    /**
     * Ends all transactions, except for readers that have a snapshot, and a holder whose snapshot is being opened.
     *
     * @param term the term that has followed; 0 if this member does not lead
     */
    void onTermEnded(long term) {
        if (holder == null || holder.runner().shares() || !snapshots.awaitsSnapshot(holder.transaction())) {
            discard();
        }
        queue.clear();
        snapshots.expire(holding(), term);
    }

    /** Drops the open batch and closes the connection. The batch's callers get LOST, and resend their transactions. */
    void discard() {
        if (holder != null && !snapshots.takeOver(holder.transaction())) {
            queue.end(holder.transaction(), Step.LOST);
        }
        holder = null;
        if (batch != null) {
            batch.respond(Step.LOST);
            batch.log.close();
            batch = null;
        }
        try {
            if (workspace != null) {
                workspace.close();
            }
        } catch (SQLException e) {
            LOG.warn("cannot close the connection that executes transactions", e);
        }
        workspace = null;
    }
}
