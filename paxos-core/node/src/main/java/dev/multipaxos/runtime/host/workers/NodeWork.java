package dev.multipaxos.runtime.host.workers;

import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.group.GroupAssembly;
import dev.multipaxos.spi.StorageException;

/** Schedules a node's jobs on the host's shared threads whenever the jobs have work. */
public final class NodeWork {

    /** A state machine begins no further turn after this time, and the thread moves on to the next group. */
    private static final long SHARE_NANOS = 1_000_000;

    private final TimeSource time;
    private final PooledGroup pooledGroup;
    private final GroupAssembly node;
    private final WorkerPool.Task apply;
    private final WorkerPool.Task check;
    private final WorkerPool.Task catchUp;
    private final WorkerPool.Task transfer;
    private final Deadlines.Timer transferTimer; // The turn in which it runs ends with afterTurn.
    private volatile boolean stopped;
    private volatile boolean isSnapshotQueued;
    private volatile long transferDueNanos = Long.MAX_VALUE;

    public NodeWork(
            WorkerPools pools,
            TimeSource time,
            PooledGroup pooledGroup,
            GroupAssembly node,
            WorkerPool applying,
            WorkerPool checking) {
        this.time = time;
        this.pooledGroup = pooledGroup;
        this.node = node;
        this.transferTimer = node.deadlines().timer(nowNanos -> {});
        this.apply = applying.task(pooledGroup, this::apply);
        this.check = checking.task(pooledGroup, this::check);
        this.catchUp = pools.catchUp().task(pooledGroup, this::catchUp);
        this.transfer = pools.transfer().task(pooledGroup, this::transfer);
    }

    /** Schedules the work that one iteration of the node's event loop has produced. Only the loop may call this. */
    public void afterTurn(long nowNanos) {

        if (node.apply().hasTasks()) {
            apply.scheduleAfterPush();
        }
        if (node.check().hasWork()) {
            check.scheduleAfterPush();
        }
        if (node.reader().hasWork()) {
            catchUp.scheduleAfterPush();
        }
        long dueNanos = transferDueNanos;
        if (dueNanos != Long.MAX_VALUE) { // After an overdue run, the job publishes its next deadline without an event.
            transferTimer.at(dueNanos <= nowNanos ? nowNanos + Deadlines.POLL_NANOS : dueNanos);
        }
        // A node that is rebuilding lost slots may have a local snapshot that it failed to read earlier. The transfer
        // job tries to read that snapshot again.
        if (node.transfers().hasTasks()
                || dueNanos <= nowNanos
                || node.driver().replica().isRebuilding()) {
            transfer.scheduleAfterPush();
        }
    }

    /** Schedules the state machine, which has been given slots outside a turn. Only the loop may call this. */
    public void scheduleApply() {
        apply.scheduleAfterPush();
    }

    /** Stops starting new work, and releases the resources held by transfers. Any thread may call this. */
    public void stop() {
        stopped = true;
        transfer.scheduleNow();
    }

    private void apply() {
        long startNanos = time.nanoTime();
        try {
            while (!stopped && node.apply().hasWork()) {
                node.apply().work(Integer.MAX_VALUE);
                if (time.nanoTime() - startNanos >= SHARE_NANOS) {
                    apply.scheduleNow();
                    break;
                }
            }
        } catch (RuntimeException | Error e) {
            stopped = true; // Stop immediately, because a slot is only partly applied.
            throw e;
        } finally {
            scheduleSnapshot(); // Even after a failure, a captured snapshot must be released.
        }
    }

    private void check() {
        node.check().workOff();
        if (!stopped && node.check().hasWork()) {
            check.scheduleNow();
        }
    }

    private void scheduleSnapshot() {
        if (!isSnapshotQueued && node.snapshotJob().hasWork()) {

            isSnapshotQueued = true;
            pooledGroup.snapshotPool().task(pooledGroup, this::writeSnapshot).scheduleNow();
        }
    }

    private void writeSnapshot() {
        isSnapshotQueued = false;
        node.snapshotJob().writeNext();
    }

    private void catchUp() throws StorageException {
        if (node.reader().serveNext()) {
            catchUp.scheduleNow();
        }
        if (node.transfers().hasTasks()) {
            transfer.scheduleNow();
        }
    }

    private void transfer() {
        if (stopped) {
            node.transfers().ended();
            return;
        }
        node.transfers().work();
        if (node.transfers().hasLocalWork()) {
            transfer.scheduleNow();
        }
        long due = node.transfers().dueNanos();
        boolean isSooner = due < transferDueNanos;
        transferDueNanos = due;
        if (isSooner) {
            pooledGroup.requestTurn();
        }
    }
}
