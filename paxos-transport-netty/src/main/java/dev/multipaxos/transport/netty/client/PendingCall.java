package dev.multipaxos.transport.netty.client;

import dev.multipaxos.PaxosException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A client's call of any kind. The same object serves as the call's future. A call ends exactly once, and later
 * responses are ignored. All state except the future is guarded by a lock in {@link Callbacks}. The client's event loop
 * holds that lock except while it runs the application's callbacks.
 *
 * @param <T> the result type
 */
public abstract class PendingCall<T> extends ClientFuture<T> {
    final long deadlineNanos;

    /** Why the event loop must fail the call instead of sending it. It is set before the call is submitted. */
    @Nullable
    PaxosException refusal;

    private final int bytes;
    private final ClientRequestBudget budget;
    private final Callbacks callbacks;
    private boolean ended;
    private @Nullable Throwable failure;

    /** Creates a call that has already reserved its bytes in the budget. */
    PendingCall(long deadlineNanos, int bytes, ClientRequestBudget budget, Callbacks callbacks) {
        super(callbacks.loop());
        this.deadlineNanos = deadlineNanos;
        this.bytes = bytes;
        this.budget = budget;
        this.callbacks = callbacks;
    }

    /** {@return whether the call may still take effect if it fails now} */
    public abstract boolean mayTakeEffect();

    /** {@return the result of a call that has succeeded} */
    abstract T result();

    /** {@return how many calls the budget of this call's client has refused} */
    public long budgetRefusals() {
        return budget.refusals();
    }

    boolean hasEnded() {
        return ended;
    }

    /** Ends the call, unless it has already ended. {@link Callbacks} completes the future later. */
    void end(@Nullable Throwable why) {
        if (!ended) {
            ended = true;
            failure = why;
            callbacks.add(this);
        }
    }

    public void fail(Throwable why) {
        end(Objects.requireNonNull(why));
    }

    /** Fails the call because the client is closed. Returns true, so that it can be passed to {@code removeIf}. */
    boolean failClosed() {
        fail(closedException(mayTakeEffect()));
        return true;
    }

    static PaxosException closedException(boolean mayHaveBeenApplied) {
        return new PaxosException.NodeStopped("the client was closed", null, mayHaveBeenApplied);
    }

    /**
     * Completes the future, which runs the callbacks chained to it. A call counts against the client's limits until
     * this method runs, so those limits also bound the queue of pending callbacks.
     */
    void completeFuture() {
        budget.leave(bytes);
        if (failure != null) {
            completeExceptionally(failure);
            return;
        }
        T value;
        try {
            value = result();
        } catch (Throwable e) { // The application's codec failed, for example on a missing class.
            completeExceptionally(e);
            return;
        }
        complete(value);
    }
}
