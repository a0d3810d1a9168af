package dev.multipaxos.sql.leader;

import dev.multipaxos.Consistency;
import dev.multipaxos.service.ClusterDisks;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Upgrade;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.store.DatabaseFiles;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.Threads;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Executes the cluster's transactions while this member leads, and proposes their changes in batches, one batch at a
 * time. Safety does not depend on leadership: each batch is executed on top of an earlier batch, its base, and takes
 * effect only if the base is still the last applied batch.
 *
 * <p>Transactions are executed under one mutex, either by the thread {@code paxos-sql-leader} or by a local caller that
 * would otherwise wait for that thread. SQLite has one writer, so the apply thread, which applies the replicated log,
 * takes over the database for each slot that writes. If the sequencer is building a batch at that moment, that batch is
 * discarded. This happens only if another member's batch was chosen.
 */
public final class Sequencer implements AutoCloseable {
    private static final OneLineLog LOG = OneLineLog.of(Sequencer.class);
    private static final long BUSY_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long IDLE_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** A transaction that others have waited for is reported once it has held the lock for this long. */
    private static final long BLOCKING_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * The state of the member's database.
     *
     * @param file the current file
     * @param engine the version of SQLite
     * @param batch the number of the last applied batch; negative before the upgrade to format 2
     */
    public record Database(Path file, String engine, long batch) {
        boolean isUpgraded() {
            return batch >= 0;
        }
    }

    private final ReentrantLock mutex = new ReentrantLock();
    private final ConcurrentLinkedQueue<Step> inbox = new ConcurrentLinkedQueue<>();
    private final Set<Long> transferring = ConcurrentHashMap.newKeySet(); // callers
    private final Thread thread = new Thread(this::run, "paxos-sql-leader");
    private final BatchLimits limits = new BatchLimits();
    private final StallClock stalls = new StallClock(System::nanoTime);
    private final LockQueue queue;
    private final SnapshotTransactions snapshots;
    private final BatchBuilder builder;

    private volatile @Nullable Cluster cluster;
    private volatile @Nullable BackgroundApply background;
    private volatile @Nullable Database database;
    private volatile boolean applying; // whether the apply thread has the database, or is waiting for it
    private volatile boolean sleepsLong;
    private volatile boolean hasWork;
    private volatile long caughtUpTerm; // the last term in which this member has applied all earlier leaders' batches
    private volatile boolean closed;

    // The mutex guards the following fields.
    private long term; // the term of the lock and its queue; 0 while this member does not lead
    private CompletableFuture<?> inFlight = CompletableFuture.completedFuture(true);
    private boolean holderAbandoned; // whether the inbox has a step that abandons the running transaction
    private long tickNanos = System.nanoTime();

    public Sequencer(DatabaseFiles files, Timeouts timeouts) {
        queue = new LockQueue(timeouts);
        snapshots = new SnapshotTransactions(queue, timeouts);
        builder = new BatchBuilder(
                files,
                timeouts,
                limits,
                queue,
                snapshots,
                this::mustYield,
                this::serveOthers,
                this::isLastBatch,
                this::disks,
                this::propose);
        thread.setDaemon(true);
    }

    /** Sets the source of each caller's channel to this member's snapshots. Call this before {@link #start}. */
    public void readOn(LongFunction<Endpoint.Channel> local) {
        snapshots.readOn(local);
    }

    /** Starts to serve, once the node is running. */
    public void start(Cluster running, BackgroundApply ofMember) {
        background = ofMember;
        cluster = stalls.watching(running);
        thread.start();
    }

    /**
     * Queues a step for execution.
     *
     * @param mayWork whether the calling thread may execute the step itself, which avoids two thread switches
     */
    public void submit(Step step, boolean mayWork) {
        Cluster node = cluster;
        step.term = node == null ? 0 : node.link().term();
        step.stalls = stalls;
        inbox.add(step);
        if (closed) {
            rejectInbox();
        } else if (mayWork && mutex.tryLock()) {
            boolean leftWork;
            try {
                leftWork = drive(step);
            } finally {
                mutex.unlock();
            }
            if (leftWork || sleepsLong) {
                LockSupport.unpark(thread);
            }
        } else {
            LockSupport.unpark(thread);
        }
    }

    /** Notes that a caller is transferring a part of a large step or response, so that it does not count as idle. */
    public void onTransfer(long caller) {
        transferring.add(caller);
    }

    /**
     * {@return a description of the transaction that blocks writers; empty if none does} Its statement is the user's
     * data, and is only logged. Any thread may call this.
     */
    public Optional<String> blocker() {
        Transaction holder = builder.holding();
        if (holder == null || !holder.hasBlockedOthers || holder.heldNanos() < BLOCKING_NANOS) {
            return Optional.empty();
        }
        if (!holder.isLoggedAsBlocker) {
            holder.isLoggedAsBlocker = true;
            String sql = holder.firstSql;
            LOG.warn(
                    "a SQL transaction blocks other writers; {}",
                    sql.isEmpty() ? "it has run no statement" : "its first statement: " + SqlText.withoutValues(sql));
        }
        return Optional.of(
                "a SQL transaction has held the write lock for " + TimeUnit.NANOSECONDS.toSeconds(holder.heldNanos())
                        + " s, and blocks other writers (the member's log has its first statement)");
    }

    private void run() {
        while (!closed) {
            mutex.lock();
            try {
                drive(null);
                Database current = database;
                sleepsLong = !hasWork && current != null && current.isUpgraded();
            } catch (RuntimeException | Error e) {
                LOG.error("the SQL leader has failed, and continues with the next transactions", e);
                builder.discard();
            } finally {
                mutex.unlock();
            }
            LockSupport.parkNanos(sleepsLong ? IDLE_TICK_NANOS : BUSY_TICK_NANOS);
        }
    }

    /**
     * Works until nothing is left to do, or until the calling thread's own step has its response.
     *
     * @return whether work remains, for which the calling thread must wake the sequencer's thread
     */
    private boolean drive(@Nullable Step own) {
        Cluster node = cluster;
        if (node == null || closed) {
            return false;
        }
        hasWork = true;
        try {
            while (true) {
                long currentTerm = node.link().term();
                if (term != currentTerm) {
                    term = currentTerm;
                    builder.onTermEnded(term);
                }
                holderAbandoned = false;
                for (Step step = inbox.poll(); step != null; step = inbox.poll()) {
                    builder.accept(step);
                }
                if (!transferring.isEmpty()) {
                    transferring.removeIf(caller -> {
                        builder.onTransfer(caller);
                        return true;
                    });
                }
                Database current = database;
                if (current == null || term == 0) {
                    builder.onTermEnded(term);
                    return false;
                }
                if (ticks()) {
                    builder.expire(current.isUpgraded() || node.link().isEnabled(), term);
                }
                if (!mayExecute(node)) {
                    return false;
                } else if (own != null && own.response().isDone()) {
                    return builder.hasReadyWork();
                } else if (!builder.advance(Objects.requireNonNull(database).file(), own)) {
                    return own != null && builder.hasReadyWork();
                }
            }
        } finally {
            hasWork = builder.isOpen() || queue.next() != null;
        }
    }

    /** {@return whether periodic work is due} The result is true at most once per {@link #BUSY_TICK_NANOS}. */
    private boolean ticks() {
        long nowNanos = System.nanoTime();
        boolean due = nowNanos - tickNanos > BUSY_TICK_NANOS;
        tickNanos = due ? nowNanos : tickNanos;
        return due;
    }

    /** {@return whether the running transaction must give up the database} It is polled while a statement runs. */
    private boolean mustYield() {
        return applying
                || closed
                || holderAbandoned
                || Objects.requireNonNull(cluster).link().term() != term;
    }

    /** Accepts the steps of other callers and ends overdue waits, so that a long statement or commit delays neither. */
    private void serveOthers() {
        if (ticks()) {
            for (Iterator<Step> steps = inbox.iterator(); steps.hasNext(); ) {
                Step step = steps.next();
                if (!builder.isFromHolder(step)) {
                    steps.remove();
                    builder.accept(step);
                } else {
                    holderAbandoned |= builder.abandonsHolder(step);
                }
            }
            builder.expire(true, term);
        }
    }

    /**
     * {@return whether transactions can be executed now} If necessary, this starts a prerequisite: catching up with the
     * batches of earlier leaders, or the upgrade to command format 2.
     */
    private boolean mayExecute(Cluster node) {
        if (closed || !inFlight.isDone()) {
            return false;
        } else if (caughtUpTerm != term) {
            builder.discard(); // A holder from an earlier term must not continue with the lock.
            long current = term;
            await(node.read(Consistency.LINEARIZABLE, () -> caughtUpTerm = current));
            return false;
        } else if (!builder.isOpen()) {
            Objects.requireNonNull(background).onLeaderIdle(queue.next() != null);
        }
        if (applying) {
            return false;
        }
        Database current = Objects.requireNonNull(database);
        if (!current.isUpgraded()) {
            if (node.link().isEnabled()) {
                Request upgrade = Request.newBuilder()
                        .setUpgrade(Upgrade.getDefaultInstance())
                        .build();
                await(node.propose(upgrade, Duration.ofDays(1)));
            }
            return false;
        }
        return true;
    }

    /**
     * Pauses execution, without blocking, until a future completes. If the future fails, execution resumes when the
     * sequencer's thread next wakes up.
     */
    private void await(CompletableFuture<?> future) {
        inFlight = future;
        CompletableFuture<?> unused = future.thenRun(() -> {
            if (!applying) { // While a slot is being applied, endApply wakes the thread instead.
                LockSupport.unpark(thread);
            }
        });
    }

    private CompletableFuture<Boolean> isLastBatch(long batch) {
        return Objects.requireNonNull(cluster)
                .read(
                        Consistency.LINEARIZABLE,
                        () -> Objects.requireNonNull(database).batch() == batch);
    }

    private ClusterDisks disks() {
        return Objects.requireNonNull(cluster).link().disks();
    }

    private void propose(OpenBatch batch) {
        BatchProposer proposer = new BatchProposer(
                Objects.requireNonNull(cluster),
                Objects.requireNonNull(database).engine(),
                limits,
                Objects.requireNonNull(background));
        stalls.allowNanos(2 * batch.workNanos); // Applying a batch takes about as long as executing it did.
        await(proposer.propose(batch).whenComplete((done, failure) -> stalls.allowNanos(0)));
    }

    /** Takes the database over for the apply thread, until {@link #endApply}. */
    public void beginApply() {
        applying = true;
        mutex.lock();
        try {
            if (builder.isOpen()) {
                builder.discard();
            }
        } finally {
            mutex.unlock();
        }
    }

    /** {@return whether the apply thread has the database} If it does not, all that it has applied is committed. */
    public boolean isApplying() {
        return applying;
    }

    /** Like {@link #beginApply}, but returns false instead of disturbing a transaction. */
    public boolean tryBeginApply() {
        if (!mutex.tryLock()) {
            return false;
        }
        try {
            applying = !builder.isOpen();
            return applying;
        } finally {
            mutex.unlock();
        }
    }

    /**
     * Closes the connection that executes transactions, because the schema or the file is changing. Call {@link
     * #beginApply} first.
     */
    public void disconnect() {
        mutex.lock();
        try {
            builder.discard();
        } finally {
            mutex.unlock();
        }
    }

    /** Returns the database from the apply thread to the sequencer, and records its new state. */
    public void endApply(Database now) {
        database = now;
        applying = false;
        if (hasWork) {
            LockSupport.unpark(thread);
        }
    }

    private void rejectInbox() {
        for (Step step = inbox.poll(); step != null; step = inbox.poll()) {
            step.respond(Step.LOST);
        }
    }

    @Override
    public void close() {
        closed = true;
        LockSupport.unpark(thread);
        mutex.lock();
        try {
            builder.discard();
            queue.clear();
            snapshots.close();
            rejectInbox();
        } finally {
            mutex.unlock();
        }
        Threads.join(thread);
    }
}
