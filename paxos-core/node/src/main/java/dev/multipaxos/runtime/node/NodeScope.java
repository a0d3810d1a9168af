package dev.multipaxos.runtime.node;

import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.cluster.startup.DeferredRuntime;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.group.ReplicaScope;
import dev.multipaxos.work.WorkOwner;
import dev.multipaxos.work.WorkProblems;
import org.jspecify.annotations.Nullable;

/**
 * The scope of work on a standalone node. The work waits until the node has found its cluster, and ends with the node.
 *
 * @param <C> the command type
 * @param <R> the result type
 */
public record NodeScope<C, R>(DeferredRuntime<NodeRuntime<C, R>> node) implements ReplicaScope<C, R> {

    @Override
    public State check() {
        GroupRuntime<C, R> replica = replica();
        StopReason why = replica == null ? node.stopReason() : replica.stopReason();
        if (why != null) {
            throw why.exception(false);
        }
        return replica == null ? State.WAITING : State.READY;
    }

    @Override
    public @Nullable GroupRuntime<C, R> replica() {
        NodeRuntime<C, R> started = node.get();
        return started == null ? null : started.group();
    }

    @Override
    public WorkOwner owner() {
        return node.work();
    }

    @Override
    public @Nullable WorkProblems problems() {
        GroupRuntime<C, R> replica = replica();
        return replica == null ? null : replica.workProblems();
    }
}
