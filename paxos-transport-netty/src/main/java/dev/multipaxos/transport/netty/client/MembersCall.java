package dev.multipaxos.transport.netty.client;

import dev.multipaxos.wire.ChangeStatus;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A client's pending request about the membership. All state except the future belongs to the thread that currently
 * owns the client's calls, which is nearly always its event loop.
 *
 * @param <T> the result type
 */
public abstract class MembersCall<T> implements PendingCall {

    private final long deadlineNanos;
    private final ClientRequestBudget budget;
    private final Callbacks callbacks;
    private final ClientFuture<T> future;
    private boolean ended;
    private @Nullable T result;
    private @Nullable Throwable failure;

    MembersCall(long deadlineNanos, ClientRequestBudget budget, Callbacks callbacks) {
        this.deadlineNanos = deadlineNanos;
        this.budget = budget;
        this.callbacks = callbacks;
        this.future = new ClientFuture<>(callbacks.loop());
    }

    /** {@return the future of this call} */
    public ClientFuture<T> future() {
        return future;
    }

    /** {@return the request to send to the member now, or null if there is none} */
    abstract @Nullable ClientMessage nextRequest(int member);

    /** Handles a member's description of the membership. */
    abstract void read(ClientMessage.Description report);

    /** Handles a leader's progress report for a change. */
    void onProgress(int leader, ChangeStatus report) {}

    /** Handles a rejection by a member that is not the leader and therefore cannot change the membership. */
    void refused(int member) {}

    /** Records why a member cannot serve this call. */
    void recordWaitReason(int node, String why) {}

    /** Completes the call if it was cancelled or its deadline has passed. Returns whether the call is complete. */
    public boolean endIfDue(long nowNanos, String lastError) {
        if (leftNanos(nowNanos) <= 0) {
            expire(lastError);
        }
        return ended;
    }

    long leftNanos(long nowNanos) {
        return deadlineNanos - nowNanos;
    }

    /** Fails the call because its deadline has passed. */
    abstract void expire(String lastError);

    @Override
    public boolean mayTakeEffect() {
        return false;
    }

    boolean hasEnded() {
        return ended;
    }

    void succeed(T with) {
        if (!ended) {
            result = with;
            end();
        }
    }

    @Override
    public void fail(Throwable why) {
        if (!ended) {
            failure = why;
            end();
        }
    }

    private void end() {
        ended = true;
        callbacks.add(this);
    }

    @Override
    public void completeFuture() {
        budget.leave(0);
        T known = result;
        if (known == null) {
            future.completeExceptionally(Objects.requireNonNull(failure));
        } else {
            future.complete(known);
        }
    }
}
