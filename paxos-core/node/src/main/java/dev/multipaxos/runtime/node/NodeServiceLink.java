package dev.multipaxos.runtime.node;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.service.ClusterDisks;
import dev.multipaxos.service.RequestService;
import dev.multipaxos.service.ServiceLink;
import dev.multipaxos.wire.FeatureLevels;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Links a state machine to its node. The state machine receives the link before the journal is replayed, when the node
 * does not exist yet. Thread-safe.
 *
 * @param <C> the request type
 * @param <R> the response type
 */
final class NodeServiceLink<C, R> implements ServiceLink<C, R> {

    private final StateMachine<C, R> machine;
    private final Duration callDeadline;
    private volatile Supplier<FeatureLevels> levels = () -> FeatureLevels.NONE;
    private volatile int initialCommandBytesMax;
    private volatile @Nullable GroupRuntime<C, R> node; // null until the node runs

    NodeServiceLink(StateMachine<C, R> machine, Duration callDeadline) {
        this.machine = machine;
        this.callDeadline = callDeadline;
    }

    /**
     * Passes this link to the state machine, if it is a {@link RequestService}. Called before the store is opened.
     *
     * @param commandBytesMax the maximum command size that was set at bootstrap
     */
    @SuppressWarnings("unchecked") // a service's requests and responses are its commands and results
    void attach(Execution<C, R> execution, int commandBytesMax) {
        if (machine instanceof RequestService<?, ?> found) {
            RequestService<C, R> service = (RequestService<C, R>) found;
            levels = execution.levels()::now;
            initialCommandBytesMax = commandBytesMax;
            execution.enableService(service);
            service.attach(this);
            InterruptFlag.clear();
        }
    }

    /** Connects the link, just before the node's threads start. */
    void connect(GroupRuntime<C, R> to) {
        node = to;
    }

    @Override
    public CompletableFuture<R> callLeader(C request, Duration deadline) {
        GroupRuntime<C, R> running = node;
        return running == null
                ? CompletableFuture.failedFuture(
                        new PaxosException.Unavailable("the node has not started; the request was not sent"))
                : running.callLeader(request, deadline);
    }

    @Override
    public boolean isLeader() {
        GroupRuntime<C, R> running = node;
        return running != null && running.isLeader();
    }

    @Override
    public long term() {
        GroupRuntime<C, R> running = node;
        return running == null ? 0 : running.term();
    }

    @Override
    public boolean tryReadAtOnce(Consistency consistency, BooleanSupplier isCommitted) {
        GroupRuntime<C, R> running = node;
        return running != null && running.tryReadAtOnce(consistency, isCommitted);
    }

    @Override
    public Duration callDeadline() {
        return callDeadline;
    }

    @Override
    public ClusterDisks disks() {
        GroupRuntime<C, R> running = node;
        return running == null ? ClusterDisks.UNKNOWN : running.clusterDisks();
    }

    @Override
    public boolean isOutOfSpace() {
        GroupRuntime<C, R> running = node;
        return running != null && running.isOutOfSpace();
    }

    @Override
    public boolean isEnabled() {
        return levels.get().covers(FeatureLevels.SERVICES);
    }

    @Override
    public int commandBytesMax() {
        GroupRuntime<C, R> running = node;
        return running == null
                ? Math.max(initialCommandBytesMax, levels.get().valueBytes())
                : running.commandBytesMax();
    }
}
