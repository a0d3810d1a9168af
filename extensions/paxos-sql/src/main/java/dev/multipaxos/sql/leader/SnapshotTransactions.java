package dev.multipaxos.sql.leader;

import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.store.Readers;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Moves transactions that have only read from the write lock and its queue to snapshots, when their {@linkplain
 * ReaderTimeouts timeout} has expired, and serves them there. Guarded by the mutex of the {@link Sequencer}.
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

    /** How long a holder that is expected to write gets no snapshot. Most have written by then. */
    private static final long WRITE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private record Moved(Transaction transaction, SnapshotRunner runner) {}

    private final LockQueue queue;
    private final Timeouts timeouts;
    private final ReaderTimeouts readerTimeouts = new ReaderTimeouts();
    private final Map<Long, Moved> byCaller = new HashMap<>();
    private final ThreadPoolExecutor executor;
    private volatile @Nullable LongFunction<Endpoint.Channel> channels;
    private @Nullable Moved leaving; // the holder of the lock, with the snapshot that it may move to
    private Set<String> volatileViews = Set.of();
    private boolean serving;
    private long servingSinceNanos;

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

    /** Records whether the leader has caught up. Waits before that do not count, because snapshots wait too. */
    void setServing(boolean now) {
        if (now && !serving) {
            servingSinceNanos = System.nanoTime();
        }
        serving = now;
    }

    /** Learns from a step that a transaction has received, wherever the transaction runs. */
    void observe(Transaction transaction, Step step) {
        transaction.thread = step.write.getThread();
        if (transaction.onlyReads && !step.onlyReads()) {
            transaction.onlyReads = false;
            readerTimeouts.onWrite(transaction);
        } else if (transaction.onlyReads) {
            transaction.hasVolatileQuery |= step.mayBeVolatile(volatileViews);
        }
    }

    /** Sets the names of the views that may be volatile, in lower case. */
    void setVolatileViews(Set<String> names) {
        volatileViews = names;
    }

    /** Learns from a transaction that ends while it holds the lock. */
    void onRelease(Transaction holder) {
        Transaction next = queue.next();
        if (holder.onlyReads && next != null && next.pending != null) {
            long nowNanos = System.nanoTime();
            readerTimeouts.onNeedlessWait(holder, Math.min(holder.heldNanos(), nowNanos - next.pending.arrivalNanos));
        }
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
        } else if (transaction.number() < write.getTransaction()
                || transaction.completedSteps != write.getStep()
                || (transaction.outlivesLeadership && !write.getMayUseSnapshot())) { // It may have run elsewhere too.
            end(moved);
            return false;
        }
        observe(transaction, step);
        if (step.isOneQuery()) {
            run(moved, step);
        } else {
            end(moved);
            boolean ends = write.getStatementsCount() == 0 && write.getEnd() != Write.End.NONE;
            step.respond(ends ? Response.getDefaultInstance() : Step.LOST);
        }
        return true;
    }

    /** Moves a transaction that waits for the lock, if it has waited for too long or the holder is slow. */
    void moveIfOverdue(Transaction waiter, @Nullable Transaction holder, long nowNanos) {
        Step step = waiter.pending;
        if (!serving
                || !waiter.onlyReads
                || waiter.wasSuspended
                || step == null
                || !step.isOneQuery()
                || step.isCancelled()) {
            return;
        }
        long waitedNanos = Math.min(nowNanos - step.arrivalNanos, nowNanos - servingSinceNanos);
        boolean blocksOwnThread = holder != null && holder.sharesThreadWith(waiter);
        long timeoutNanos = readerTimeouts.nanos(waiter, blocksOwnThread);
        if (Math.max(waitedNanos, holder == null ? 0 : holder.heldNanos()) >= timeoutNanos
                || queue.isLockTimeoutOver(step, nowNanos)) {
            readerTimeouts.onNeedlessWait(waiter, waitedNanos);
            queue.remove(waiter);
            Moved moved = open(waiter);
            byCaller.put(waiter.caller(), moved);
            waiter.pending = null;
            run(moved, step);
        }
    }

    /**
     * Moves the holder of the lock, if it has only read and has kept another transaction waiting for too long. An
     * earlier call starts to open the snapshot. No batch is applied while the transaction holds the lock, so the
     * snapshot has the state that it has read.
     *
     * @param holder a transaction that is between two steps, and does not share its batch
     * @param idleTimeoutPassed whether the transaction has been idle for longer than {@link Timeouts#idle}
     * @return whether the transaction has moved, and must release the lock
     */
    boolean moveIfInTheWay(Transaction holder, boolean idleTimeoutPassed) {
        if (!holder.onlyReads) {
            return false;
        }
        long timeoutNanos = readerTimeouts.nanos(holder, queue.hasThreadOf(holder));
        boolean isInTheWay = queue.next() != null && (idleTimeoutPassed || holder.heldNanos() >= timeoutNanos);
        if (isInTheWay && move(holder)) {
            onRelease(holder);
            if (idleTimeoutPassed) {
                readerTimeouts.onIdleTimeout(holder);
            }
            return true;
        }
        Moved moved = leaving;
        if (isInTheWay && !idleTimeoutPassed && moved != null && moved.runner().hasFailed()) {
            stopLeaving(); // The next attempt may succeed.
        }
        if (isInTheWay || !holder.expectsWrite || holder.heldNanos() > WRITE_NANOS) {
            runnerOf(holder);
        }
        return false;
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

    /** Moves the holder of the lock if it has only read and its snapshot is open, and returns whether it did. */
    private boolean move(Transaction holder) {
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
        return true;
    }

    /** Moves a holder that is losing the lock to another leader if that is possible, and returns whether it is. */
    boolean takeOver(Transaction holder) {
        if (!move(holder)) {
            return false;
        }
        holder.outlivesLeadership = true;
        Step step = holder.pending;
        holder.pending = null;
        if (step != null && !accept(step)) {
            step.respond(Step.LOST);
        }
        return true;
    }

    /** Records that this member does not lead. */
    void onDeposed() {
        byCaller.values().forEach(moved -> moved.transaction().outlivesLeadership = true);
    }

    /** {@return whether the holder of the lock is about to move} */
    boolean isOpeningFor(Transaction holder) {
        return leaving != null
                && leaving.transaction().equals(holder)
                && holder.onlyReads
                && queue.next() != null
                && !leaving.runner().hasFailed();
    }

    /** Stops cancelled queries, and releases the snapshots that are idle or no longer needed. */
    void expire(@Nullable Transaction holder) {
        if (leaving != null && !(leaving.transaction().equals(holder) && leaving.transaction().onlyReads)) {
            stopLeaving();
        }
        long nowNanos = System.nanoTime();
        for (Moved moved : List.copyOf(byCaller.values())) {
            // A caller that has continued on another leader does not end its snapshot here.
            long limitNanos =
                    moved.transaction().outlivesLeadership ? timeouts.idle().toNanos() : Readers.IDLE_NANOS;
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
