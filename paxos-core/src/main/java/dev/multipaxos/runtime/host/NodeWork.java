package dev.multipaxos.runtime.host;

import dev.multipaxos.runtime.HostedNode;
import dev.multipaxos.spi.StorageException;

/** Schedules a node's jobs on the host's shared threads whenever they have work. */
final class NodeWork {

    /** The time slice of one state machine. After it, the thread moves on to the next group. */
    private static final long SHARE_NANOS = 1_000_000;

    private static final int TASKS_AT_ONCE = 16;

    private final HostParts host;
    private final Tenant tenant;
    private final HostedNode<?, ?> node;
    private final Crew.Task apply;
    private final Crew.Task check;
    private final Crew.Task catchUp;
    private final Crew.Task transfer;
    private volatile boolean stopped;
    private volatile boolean isSnapshotQueued;
    private volatile long transferDueNanos = Long.MAX_VALUE;
    private volatile long executingSinceNanos; // 0 while the state machine is idle

    NodeWork(HostParts host, Tenant tenant, HostedNode<?, ?> node, Crew applying, Crew checking) {
        this.host = host;
        this.tenant = tenant;
        this.node = node;
        this.apply = applying.task(tenant, this::apply);
        this.check = checking.task(tenant, node.check()::workOff);
        this.catchUp = host.crews().catchUp().task(tenant, this::catchUp);
        this.transfer = host.crews().transfer().task(tenant, this::transfer);
    }

    /** Schedules the work that a turn has produced. Only the loop may call this. */
    void afterTurn(long nowNanos) {
        if (node.journal().hasWork()) {
            host.writers().say(node.journal());
        }
        if (node.apply().hasTasks()) {
            apply.say();
        }
        if (node.check().hasWork()) {
            check.say();
        }
        if (node.reader().hasWork()) {
            catchUp.say();
        }
        // A rebuilding node may have a snapshot that it failed to read earlier.
        if (node.transfers().hasTasks()
                || transferDueNanos <= nowNanos
                || node.replica().isRebuilding()) {
            transfer.say();
        }
    }

    /** {@return the nanoseconds until a transfer must be checked; {@link Long#MAX_VALUE} if never} */
    long dueInNanos(long nowNanos) {
        long due = transferDueNanos;
        return due == Long.MAX_VALUE ? due : due - nowNanos;
    }

    /**
     * {@return how long the state machine has been running without returning, in nanoseconds} Any thread may call this.
     */
    long executingNanos(long nowNanos) {
        long since = executingSinceNanos;
        return since == 0 ? 0 : Math.max(0, nowNanos - since);
    }

    /** Stops starting new work, and releases the resources held by transfers. Any thread may call this. */
    void stop() {
        stopped = true;
        transfer.wish();
    }

    private void apply() {
        long begun = host.time().nanoTime();
        executingSinceNanos = begun | 1;
        try {
            while (!stopped && node.apply().hasWork()) {
                node.apply().work(TASKS_AT_ONCE);
                if (host.time().nanoTime() - begun >= SHARE_NANOS) {
                    apply.wish();
                    break;
                }
            }
        } catch (RuntimeException | Error e) {
            stopped = true; // Stop immediately, because a slot is only partly applied.
            throw e;
        } finally {
            executingSinceNanos = 0;
        }
        if (!isSnapshotQueued && node.snapshotJob().hasWork()) {

            isSnapshotQueued = true;
            tenant.snapshotCrew().task(tenant, this::writeSnapshot).wish();
        }
    }

    private void writeSnapshot() {
        isSnapshotQueued = false;
        node.snapshotJob().writeNext();
    }

    private void catchUp() throws StorageException {
        if (node.reader().serveNext()) {
            catchUp.wish();
        }
        if (node.transfers().hasTasks()) {
            transfer.wish();
        }
    }

    private void transfer() {
        if (stopped) {
            node.transfers().ended();
            return;
        }
        node.transfers().work();
        long due = node.transfers().dueNanos();
        boolean isSooner = due < transferDueNanos;
        transferDueNanos = due;
        if (isSooner) {
            tenant.ring();
        }
    }
}
