package dev.multipaxos.runtime.calls;

import dev.multipaxos.NodeMeter;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.state.execution.CallFuture;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A pending call that the application has made. The call completes exactly once, with a result or a failure. If several
 * threads try to complete the call, the first thread determines the outcome.
 *
 * <p>The apply thread, which runs the state machine, completes the call's future directly, because handing every result
 * to another thread would be too slow. Other threads leave the completion to {@link Callbacks}. Completing a future
 * runs the stages that the application has chained to the future, and those stages may be slow.
 *
 * @param <T> the result type
 */
public abstract class Call<T> implements LoopEvent<CallEvents> {

    /** The meters that record the call's outcome, and the call's start time. */
    private record Measure(Meters meters, Meters.TimerSample sample) {}

    private final AtomicBoolean done = new AtomicBoolean();
    private final RequestBudget requestBudget;
    private final int bytes;
    private final long deadlineNanos;
    private CompletableFuture<T> future = new CompletableFuture<>();
    private @Nullable Callbacks callbacks; // if null, the thread that ends the call runs the callbacks
    private @Nullable Measure measure; // null if the call is not measured

    /**
     * Creates a call that has already been counted against its budget, which limits the number and size of pending
     * calls.
     *
     * @param requestBudget that budget
     * @param bytes the size that was counted
     * @param deadlineNanos when the call times out, on the clock of {@link System#nanoTime}
     */
    protected Call(RequestBudget requestBudget, int bytes, long deadlineNanos) {
        this.requestBudget = requestBudget;
        this.bytes = bytes;
        this.deadlineNanos = deadlineNanos;
    }

    public CompletableFuture<T> future() {
        return future;
    }

    /**
     * Sets the executor for the stages chained to the future. This method must be invoked before other threads can see
     * this call.
     */
    public void useCallbacks(Callbacks by) {
        callbacks = by;
        future = new CallFuture<>(endsOnSnapshots() ? by.endingSnapshots : by.endingCalls);
    }

    /**
     * Starts measuring the latency if a meter is registered. This method must be invoked before other threads can see
     * this call.
     */
    public void measureBy(Meters meters) {
        Meters.TimerSample sample = meters.call();
        if (sample != null) {
            measure = new Measure(meters, sample);
        }
    }

    /** {@return whether the call cannot complete without the thread that writes snapshots} */
    boolean endsOnSnapshots() {
        return false;
    }

    RequestBudget requestBudget() {
        return requestBudget;
    }

    public final long deadlineNanos() {
        return deadlineNanos;
    }

    public final boolean isDone() {
        return done.get();
    }

    public final void succeed(T result) {
        if (done.compareAndSet(false, true)) {
            if (callbacks == null || callbacks.isEndingCalls()) {
                completeFuture(result);
            } else {
                callbacks.execute(() -> completeFuture(result));
            }
        }
    }

    public final void fail(Throwable cause) {
        if (done.compareAndSet(false, true)) {
            if (callbacks == null || callbacks.isEndingCalls()) {
                failFuture(cause);
            } else {
                callbacks.execute(() -> failFuture(cause));
            }
        }
    }

    /** Fails a call whose future has not been returned to the caller yet. */
    public final void refuse(Throwable cause) {
        done.set(true);
        failFuture(cause);
    }

    /** Fails the call because its deadline has passed. */
    public abstract void expire();

    /**
     * Completes the future. The call counts against the budget until this point, so the budget also limits the number
     * of calls that are waiting for slow callbacks to finish.
     */
    private void completeFuture(T result) {
        requestBudget.leave(1, bytes);
        Measure by = measure;
        if (by != null) {
            long nanos = by.meters().since(by.sample());
            by.meters().report(meter -> recordLatency(meter, nanos));
        }
        InterruptFlag.clearOnNodeThread(); // a read function or a codec may have left the interrupt flag set
        future.complete(result);
        InterruptFlag.clearOnNodeThread();
    }

    /** Reports the latency of a successful call to a meter, if this kind of call is measured. */
    void recordLatency(NodeMeter meter, long nanos) {}

    private void failFuture(Throwable cause) {
        requestBudget.leave(1, bytes);
        Measure by = measure;
        if (by != null) {
            by.meters().report(meter -> meter.callFailed(cause));
        }
        InterruptFlag.isolate(() -> future.completeExceptionally(cause));
    }
}
