package dev.multipaxos.sql.leader;

import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.SqlText;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The transactions that wait for the write lock, in order of arrival. Guarded by the mutex of the {@link Sequencer}.
 */
final class LockQueue {
    private static final int REMEMBERED = 1_024;
    private static final long UPGRADE_WAIT_MILLIS = 5_000;

    /** The response for a transaction that was rolled back between two of its steps. */
    private record Ended(long transaction, Response response) {}

    private final Timeouts timeouts;
    private final Deque<Transaction> waiting = new ArrayDeque<>();
    private final Map<Long, Transaction> byCaller = new HashMap<>(); // includes the holder of the lock
    private final Map<Long, Ended> ended = new LinkedHashMap<>();

    LockQueue(Timeouts timeouts) {
        this.timeouts = timeouts;
    }

    @Nullable
    Transaction of(long caller) {
        return byCaller.get(caller);
    }

    @Nullable
    Transaction next() {
        return waiting.peek();
    }

    List<Transaction> waiting() {
        return List.copyOf(waiting);
    }

    void add(Transaction transaction) {
        byCaller.put(transaction.caller(), transaction);
        waiting.add(transaction);
    }

    /** Removes the next transaction from the queue, because it gets the lock. */
    void grant() {
        waiting.remove();
    }

    /** Requeues a transaction that had to give up the lock. It goes first in the queue, so it is replayed next. */
    void suspend(Transaction transaction) {
        transaction.wasSuspended = true;
        waiting.addFirst(transaction);
    }

    /** Forgets the holder of the lock, once its last step has been added to the batch that will be replicated. */
    void finished(Transaction holder) {
        byCaller.remove(holder.caller());
    }

    /** Forgets a transaction without responding to it. */
    void remove(Transaction transaction) {
        byCaller.remove(transaction.caller());
        waiting.remove(transaction);
    }

    /**
     * Ends a transaction. The response goes to the step that is waiting for one. If no step is waiting and the response
     * is a failure, the response is kept for the caller's next step.
     */
    void end(Transaction transaction, Response response) {
        remove(transaction);
        if (transaction.pending != null) {
            transaction.pending.respond(response);
        } else if (response.hasFailure()) {
            ended.put(transaction.caller(), new Ended(transaction.number(), response));
            if (ended.size() > REMEMBERED) {
                ended.remove(ended.keySet().iterator().next());
            }
        }
    }

    /**
     * {@return the response to a step whose transaction neither holds the lock nor waits for it} If the failure that
     * ended the transaction is still recorded, the response is that failure. Otherwise it is {@link Step#LOST}, which
     * allows the caller to replay the transaction.
     */
    Response responseToUnknown(Write write) {
        Ended known = ended.get(write.getCaller());
        return known != null && known.transaction() == write.getTransaction() ? known.response() : Step.LOST;
    }

    /** Ends all waiting transactions with LOST, so that their callers retry on the current leader. */
    void clear() {
        while (!waiting.isEmpty()) {
            end(waiting.peek(), Step.LOST);
        }
    }

    /**
     * Puts the transactions that need the lock before those that could read a snapshot, and starts their timeouts
     * again. They would otherwise fail because of the time that they have spent behind a reader.
     */
    void preferWriters(long nowNanos) {
        List<Transaction> readers =
                waiting.stream().filter(Transaction::canLeaveQueue).toList();
        waiting.removeIf(Transaction::canLeaveQueue);
        for (Transaction writer : waiting) {
            if (writer.pending != null) {
                writer.pending.waitingSinceNanos = nowNanos;
            }
        }
        waiting.addAll(readers);
    }

    /**
     * {@return why a step can wait for the lock no longer; null if it can}
     *
     * @param canUpgrade false if the database has format 1, and the feature level in the log is too low for the switch
     *     to format 2. Only that format has a write lock, so a transaction then fails after a limited wait
     */
    @Nullable
    SqlFailure failure(Step step, long waitedMillis, boolean canUpgrade) {
        Write write = step.write;
        Statement last = write.getStatementsCount() == 0
                ? Statement.newBuilder().setSql("BEGIN").build()
                : write.getStatements(write.getStatementsCount() - 1);
        long limit = write.getLockTimeoutMillis() > 0
                ? write.getLockTimeoutMillis()
                : timeouts.lock().toMillis();
        if (step.isCancelled()) {
            return SqlFailure.cancelled(last.getSql());
        } else if (!canUpgrade && waitedMillis > UPGRADE_WAIT_MILLIS) {
            return SqlFailure.notUpgraded();
        } else if (last.getTimeoutMillis() > 0 && waitedMillis > last.getTimeoutMillis()) {
            return new SqlFailure(
                    Failure.Kind.TIMEOUT,
                    "the query timeout of " + last.getTimeoutMillis() + " ms passed while the statement waited for the"
                            + " write lock (" + SqlText.shown(last.getSql()) + ")");
        } else if (waitedMillis > limit) {
            return new SqlFailure(
                    Failure.Kind.LOCK_TIMEOUT,
                    "the database is locked: other transactions held the write lock for " + limit + " ms (lockTimeout)."
                            + " Nothing has taken effect. Keep read-write transactions short, and do not start one"
                            + " while the same thread has another one open");
        }
        return null;
    }
}
