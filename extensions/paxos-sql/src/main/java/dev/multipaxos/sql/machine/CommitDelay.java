package dev.multipaxos.sql.machine;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.leader.Cluster;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits how often a follower commits its SQLite transaction. A commit writes every changed page to SQLite's
 * write-ahead log, and every slot changes the same four pages of the library's tables. A small slot that closely
 * follows a commit therefore leaves the transaction open for further slots, which then write those pages once. The
 * leader never delays a commit, because it executes the next transaction on another connection.
 *
 * <p>The slots are durable in the journal meanwhile, and a reader commits them before it begins. Owned by the apply
 * thread, except for {@link #start} and {@link #setNanos}.
 */
final class CommitDelay implements AutoCloseable {
    /** The time between two commits. A new leader's first transaction may wait this long for the database. */
    private static final long DEFAULT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** A batch that joins a transaction needs a savepoint, which costs a larger batch more than its own commit. */
    private static final int EFFECT_BYTES_MAX = 1 << 10;

    private final Runnable commit;
    private final ScheduledExecutorService timer = new ScheduledThreadPoolExecutor(
            1,
            task -> {
                Thread thread = new Thread(task, "paxos-sql-commit");
                thread.setDaemon(true);
                return thread;
            },
            new ThreadPoolExecutor.DiscardPolicy());

    private volatile @Nullable Cluster cluster; // null until the node runs
    private volatile long delayNanos = DEFAULT_NANOS;
    private long committedNanos = System.nanoTime();
    private boolean scheduled; // whether the timer will commit the open transaction

    /**
     * Creates a delay.
     *
     * @param commit commits the delayed slots; it is called on the apply thread, between two slots
     */
    CommitDelay(Runnable commit) {
        this.commit = commit;
    }

    /** Allows delays, once the node is running. */
    void start(Cluster node) {
        cluster = node;
    }

    void setNanos(long nanos) {
        delayNanos = nanos;
    }

    /**
     * {@return whether a batch may share a transaction with other slots} Reads cannot bypass such a batch, so it must
     * be quick. Its size does not show that: a few bytes can drop a table.
     */
    static boolean mayShare(Batch batch) {
        return batch.getQuick() && batch.getChunks() == 0 && batch.getEffects().size() <= EFFECT_BYTES_MAX;
    }

    /** {@return whether the transaction stays open after the slot that has just ended} If so, a commit is scheduled. */
    boolean tryDelay() {
        Cluster node = cluster;
        long remainingNanos = remainingNanos();
        if (node == null || node.link().isLeader() || remainingNanos <= 0) {
            return false;
        } else if (!scheduled) {
            scheduled = true;
            schedule(node, remainingNanos);
        }
        return true;
    }

    /** Reports that no transaction is open any more. */
    void onCommitted() {
        committedNanos = System.nanoTime();
        scheduled = false;
    }

    private long remainingNanos() {
        return delayNanos - (System.nanoTime() - committedNanos);
    }

    private void schedule(Cluster node, long nanos) {
        Future<?> unused = timer.schedule(() -> requestCommit(node), nanos, TimeUnit.NANOSECONDS);
    }

    private void requestCommit(Cluster node) {
        CompletableFuture<?> unused = node.read(Consistency.LOCAL, () -> {
                    if (remainingNanos() <= 0) { // Otherwise a later transaction is open, with its own timer.
                        commit.run();
                    }
                    return true;
                })
                .whenComplete((done, failure) -> {
                    if (failure != null && !(failure instanceof PaxosException.NodeStopped)) {
                        schedule(node, delayNanos);
                    }
                });
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
