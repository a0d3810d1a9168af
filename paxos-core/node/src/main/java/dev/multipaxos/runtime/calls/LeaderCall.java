package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.base.loop.RequestBudget;
import org.jspecify.annotations.Nullable;

/**
 * A request of a service that is safe to repeat, and that {@link LeaderCalls} sends until it has completed. Any thread
 * may complete the call. The methods run on the event loop.
 *
 * @param <R> the result type
 */
public abstract class LeaderCall<R> extends Call<R> {

    final int requestBytes;
    int target; // the node whose response is awaited; 0 if there is none
    long retryNanos; // when the request is sent again
    boolean wasSent;
    String delay = "the node was busy with other calls";

    /** Creates a call that has already been counted against its budget, with the given size. */
    protected LeaderCall(RequestBudget requestBudget, int bytes, long deadlineNanos) {
        super(requestBudget, bytes, deadlineNanos);
        this.requestBytes = bytes;
    }

    @Override
    public final void deliverTo(CallEvents loop) {
        loop.leaderCalls().add(this);
    }

    /** Registers the call with whatever will complete it. Called before the first attempt. */
    protected abstract void begin();

    /**
     * Sends one attempt to the leader, which may be this member.
     *
     * @return why the request was not sent; null if it was
     */
    protected abstract @Nullable String send(int leader);

    /** {@return whether another attempt is worth making before the last one counts as lost} */
    protected boolean isOutdated(long nowNanos) {
        return false;
    }

    /** Reverses {@link #begin}. Called after the call has completed. */
    protected abstract void end();

    protected final boolean wasSent() {
        return wasSent;
    }

    /** {@return why the call has not completed yet} */
    protected final String delay() {
        return delay;
    }
}
