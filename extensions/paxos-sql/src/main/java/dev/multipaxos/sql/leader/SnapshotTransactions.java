package dev.multipaxos.sql.leader;

import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.store.Readers;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Moves transactions that have only read from the write lock and its queue to snapshots, and serves them there. A
 * transaction moves only if a call would otherwise fail, or wait for its own thread. Guarded by the mutex of the {@link
 * Sequencer}.
 *
 * <p>The caller does not notice the move. A transaction that keeps reading is serialized at its snapshot, which was the
 * latest state at a moment of the transaction, so its commit needs no check. Any statement other than a query gets the
 * response LOST. The caller then replays the transaction with the lock, which fails if a result has changed.
 *
 * <p>A snapshot outlives the leadership of this member for a short time. So that the holder of the lock has one by
 * then, its snapshot is opened early.
 */
final class SnapshotTransactions implements AutoCloseable {
    private static final int THREADS = 32;

    /** How long a holder gets no snapshot in advance. Most transactions have written or ended by then. */
    private static final long WRITE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private record Moved(Transaction transaction, SnapshotRunner runner) {}

    private final LockQueue queue;
    private final Timeouts timeouts;
    private final Map<Long, Moved> byCaller = new HashMap<>();
    private final ThreadPoolExecutor executor;
    private volatile @Nullable LongFunction<Endpoint.Channel> channels;
    private @Nullable Moved leaving; // the holder of the lock, with the snapshot that it may move to

    SnapshotTransactions(LockQueue queue, Timeouts timeouts) {
        this.queue = queue;
        this.timeouts = timeouts;
        executor = new ThreadPoolExecutor(THREADS, THREADS, 30, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
            Thread thread = new Thread(task, "paxos-sql-snapshot-read");
            thread.setDaemon(true);
            return thread;
        });
        executor.allowCoreThreadTimeOut(true);
    }

    /** Sets the source of the channels that provide the snapshots. Any thread may call this. */
    void readOn(LongFunction<Endpoint.Channel> local) {
        channels = local;
    }

    /** {@return whether a step has been handled, because its caller has a transaction on a snapshot} */
    boolean accept(Step step) {
        Write write = step.write;
        Moved moved = byCaller.get(write.getCaller());
        if (moved == null) {
            return false;
        }
        Transaction transaction = moved.transaction();
        if (transaction.number() > write.getTransaction()) {
            step.respond(Step.LOST);
            return true;
        } else if (!transaction.isContinuedBy(step)) {
            end(moved);
            return false;
        }
        transaction.observe(step);
        if (step.isOneQuery()) {
            run(moved, step);
        } else {
            end(moved);
            boolean ends = write.getStatementsCount() == 0 && write.getEnd() != Write.End.NONE;
            step.respond(ends ? Response.getDefaultInstance() : Step.LOST);
        }
        return true;
    }

    /**
     * Ends a wait for the lock that must not continue. The waiting transaction moves if it can. Otherwise the
     * transaction that blocks it is made to move, if that one has only read.
     *
     * @param blocker the transaction that holds the lock or is about to get it back; null if there is none
     * @return whether one of them moves
     */
    boolean endWait(Transaction waiter, @Nullable Transaction blocker) {
        if (waiter.canLeaveQueue()) {
            Step step = Objects.requireNonNull(waiter.pending);
            queue.remove(waiter);
            Moved moved = open(waiter);
            byCaller.put(waiter.caller(), moved);
            waiter.pending = null;
            run(moved, step);
            return true;
        }
        return blocker != null && requestMove(blocker);
    }

    /** Makes the holder of the lock move if it has only read, and returns false if it cannot or was already told to. */
    boolean requestMove(Transaction holder) {
        if (!holder.onlyReads || holder.mustMove) {
            return false;
        }
        holder.mustMove = true;
        if (leaving != null && leaving.runner().hasFailed()) {
            stopLeaving(); // Another attempt may succeed.
        }
        return true;
    }

    /**
     * Starts to open the snapshot of the lock's holder if it may need one, and returns whether the holder must now give
     * up the lock. No batch is applied while a transaction holds the lock, so the snapshot has the state that it has
     * read.
     *
     * @param holder a transaction that does not share its batch
     */
    boolean prepareMove(Transaction holder) {
        return holder.onlyReads
                && (holder.mustMove || holder.heldNanos() > WRITE_NANOS)
                && runnerOf(holder).hasStarted()
                && holder.mustMove;
    }

    /** {@return the runner that the holder may move to} The first call starts to open its snapshot. */
    private SnapshotRunner runnerOf(Transaction holder) {
        Moved moved = leaving;
        if (moved == null || !moved.transaction().equals(holder)) {
            stopLeaving();
            moved = open(holder);
            leaving = moved;
        }
        return moved.runner();
    }

    /** {@return whether a holder has only read, and its snapshot is being opened} This starts that if necessary. */
    boolean awaitsSnapshot(Transaction holder) {
        if (!holder.onlyReads) {
            return false;
        }
        SnapshotRunner runner = runnerOf(holder);
        return !runner.hasFailed() && !runner.hasStarted();
    }

    /**
     * Moves a holder that is losing the lock, if it has only read and its snapshot is open. A query that was
     * interrupted runs again there.
     *
     * @return whether the transaction has moved
     */
    boolean takeOver(Transaction holder) {
        Moved moved = leaving;
        if (moved == null
                || !moved.transaction().equals(holder)
                || !holder.onlyReads
                || !moved.runner().hasStarted()) {
            return false;
        }
        leaving = null;
        queue.remove(holder);
        byCaller.put(holder.caller(), moved);
        Step step = holder.pending;
        holder.pending = null;
        if (step != null && !accept(step)) {
            step.respond(Step.LOST);
        }
        return true;
    }

    /** Stops cancelled queries, and releases the snapshots that are idle or no longer needed. */
    void expire(@Nullable Transaction holder, long term) {
        if (leaving != null && !(leaving.transaction().equals(holder) && leaving.transaction().onlyReads)) {
            stopLeaving();
        }
        long nowNanos = System.nanoTime();
        for (Moved moved : List.copyOf(byCaller.values())) {
            // A caller that has continued on another leader does not end its snapshot here.
            long limitNanos = moved.transaction().term == term
                    ? Readers.IDLE_NANOS
                    : timeouts.idle().toNanos();
            if (moved.runner().poll()) {
                moved.transaction().lastActiveNanos = nowNanos;
            } else if (nowNanos - moved.transaction().lastActiveNanos > limitNanos) {
                end(moved);
            }
        }
    }

    private Moved open(Transaction transaction) {
        Endpoint.Channel channel = Objects.requireNonNull(channels).apply(transaction.caller());
        return new Moved(
                transaction,
                new SnapshotRunner(channel, executor, transaction.first.getSettings(), timeouts.statement()));
    }

    private static void run(Moved moved, Step step) {
        moved.transaction().completedSteps++;
        moved.transaction().lastActiveNanos = System.nanoTime();
        moved.runner().run(step);
    }

    private void end(Moved moved) {
        byCaller.remove(moved.transaction().caller());
        moved.runner().close();
    }

    private void stopLeaving() {
        if (leaving != null) {
            leaving.runner().close();
            leaving = null;
        }
    }

    /** Releases all snapshots. Their callers replay their transactions on the current leader. */
    @Override
    public void close() {
        stopLeaving();
        List.copyOf(byCaller.values()).forEach(this::end);
        executor.shutdown();
    }
}
