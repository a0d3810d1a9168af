package dev.multipaxos.runtime.host.workers;

import dev.multipaxos.runtime.base.loop.NodeThread;
import dev.multipaxos.runtime.calls.CommandCheck;
import dev.multipaxos.runtime.state.execution.ApplicationCode;
import dev.multipaxos.runtime.state.execution.SnapshotRestorer;
import dev.multipaxos.runtime.state.store.QueryThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The worker pools that a host's groups share.
 *
 * @param apply opens groups and runs their state machines
 * @param catalog runs the state machine of the catalog; this separate pool keeps a hung application state machine from
 *     delaying the catalog
 * @param check decodes commands before they enter a log
 * @param catchUp reads the journal for lagging members
 * @param transfer sends and fetches snapshots
 * @param smallSnapshots writes the snapshots that are small enough to be stored in the journal instead of a file; this
 *     separate pool keeps a large snapshot from delaying small ones
 * @param largeSnapshots writes the other snapshots, and closes and deletes stores
 * @param queries run queries on views
 */
public record WorkerPools(
        WorkerPool apply,
        WorkerPool catalog,
        WorkerPool check,
        WorkerPool catchUp,
        WorkerPool transfer,
        WorkerPool smallSnapshots,
        WorkerPool largeSnapshots,
        QueryThreads queries) {

    private static final int APPLY_THREADS_MAX = 1_024;

    /** The number of threads for the state machines that do not wait. */
    private static final int APPLY_THREADS =
            Math.max(2, Math.min(16, Runtime.getRuntime().availableProcessors()));

    /**
     * Creates the pools. If an apply thread hangs during shutdown, the data directory stays locked as long as that
     * thread might access stored data. The thread might do so while it opens a group or restores a snapshot. If any
     * state machine has its own store, the thread might do so at any time.
     *
     * @param opener the class that opens groups
     */
    public WorkerPools(boolean hasStores, Class<?> opener) {
        this(
                new WorkerPool(
                        "apply",
                        true,
                        thread -> hasStores
                                || ApplicationCode.isIn(thread, opener)
                                || ApplicationCode.isIn(thread, SnapshotRestorer.class)),
                new WorkerPool("catalog", false),
                new WorkerPool("check", true),
                new WorkerPool("catchup", false),
                new WorkerPool("transfer", false),
                new WorkerPool("snapshot", true),
                new WorkerPool("snapshot-large", true),
                new QueryThreads());
    }

    public List<WorkerPool> all() {
        return List.of(apply, catalog, check, catchUp, transfer, smallSnapshots, largeSnapshots);
    }

    /** Queues the tasks that the loop has scheduled. */
    public void push() {
        apply.push();
        catalog.push();
        check.push();
        catchUp.push();
        transfer.push();
    }

    /** Runs the tasks with which stopped groups release their resources. Called after the threads have ended. */
    public void drain() {
        push();
        List.of(apply, check, catchUp).forEach(WorkerPool::discardTasks);
        for (WorkerPool pool : List.of(transfer, smallSnapshots, largeSnapshots)) {
            while (pool.hasWork()) {
                pool.work();
            }
        }
    }

    /** Gives the state machines further threads if some wait. Only the loop may call this. */
    public void onTick(long nowNanos) {
        apply.onTick(nowNanos);
    }

    /** {@return how many state machines can wait before no thread is left for the others} */
    public int applyThreadsMax() {
        return apply.threadsMax(APPLY_THREADS);
    }

    /**
     * {@return the first threads, not started}
     *
     * @param startLater starts a thread that is added later
     */
    public List<Thread> threads(int host, Consumer<Throwable> failed, Consumer<Thread> startLater) {
        apply.growBy(new PoolThreads(
                APPLY_THREADS,
                APPLY_THREADS_MAX,
                number -> startLater.accept(new NodeThread("paxos-" + host + "-apply-" + number, apply, failed))));
        List<Thread> threads = new ArrayList<>();
        for (WorkerPool workerPool : all()) {
            int count = workerPool.equals(apply) ? APPLY_THREADS : workerPool.equals(check) ? 2 : 1;
            for (int i = 1; i <= count; i++) {
                String name = "paxos-" + host + "-" + workerPool.name() + (count == 1 ? "" : "-" + i);
                Thread thread = new NodeThread(name, workerPool, failed);
                threads.add(
                        workerPool.equals(check) ? new Thread(null, thread, name, CommandCheck.STACK_BYTES) : thread);
            }
        }
        return threads;
    }
}
