package dev.multipaxos.runtime.calls;

import dev.multipaxos.NodeMeter;
import dev.multipaxos.runtime.execution.CallFuture;
import dev.multipaxos.runtime.loop.InterruptFlag;
import dev.multipaxos.runtime.loop.Mail;
import dev.multipaxos.runtime.loop.Meters;
import dev.multipaxos.runtime.loop.Room;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A call of the application that waits for its end: exactly one of an answer and a failure, whichever thread comes first.
 *
 * <p>On the thread that runs the state machine the future is completed at once, as nothing else is quick enough for every answer;
 * elsewhere by {@link Callbacks}, since what an application has chained to it may take its time.
 *
 * @param <T> what is answered
 */
public abstract class Call<T> implements Mail<CallEvents> {

    /** Who wants to know how the call ends, and when it began. */
    private record Measure(Meters meters, Meters.Begun begun) {}

    private final AtomicBoolean over = new AtomicBoolean();
    private final Room room;
    private final int bytes;
    private final long deadlineNanos;
    private CompletableFuture<T> future = new CompletableFuture<>();
    private @Nullable Callbacks callbacks; // null: whoever ends the call runs them
    private @Nullable Measure measure; // null: nobody does

    /**
     * Makes a call that has already taken its room.
     *
     * @param room where it took room for one call
     * @param bytes the size for which it did
     * @param deadlineNanos when it fails, on the clock of {@link System#nanoTime}
     */
    Call(Room room, int bytes, long deadlineNanos) {
        this.room = room;
        this.bytes = bytes;
        this.deadlineNanos = deadlineNanos;
    }

    public CompletableFuture<T> future() {
        return future;
    }

    /** Says who runs what is chained to the future. Before anybody else knows the call. */
    public void tellBy(Callbacks by) {
        callbacks = by;
        future = new CallFuture<>(endsOnSnapshots() ? by.endingSnapshots : by.endingCalls);
    }

    /** Begins to measure how long it takes, if anybody wants to know. Before anybody else knows the call. */
    public void measureBy(Meters meters) {
        Meters.Begun begun = meters.call();
        if (begun != null) {
            measure = new Measure(meters, begun);
        }
    }

    /** {@return whether the call waits for the thread that writes snapshots} */
    boolean endsOnSnapshots() {
        return false;
    }

    int bytes() {
        return bytes;
    }

    public final long deadlineNanos() {
        return deadlineNanos;
    }

    public final boolean isOver() {
        return over.get();
    }

    public final void succeed(T answer) {
        if (over.compareAndSet(false, true)) {
            if (callbacks == null || callbacks.isEndingCalls()) {
                tell(answer);
            } else {
                callbacks.execute(() -> tell(answer));
            }
        }
    }

    public final void fail(Throwable cause) {
        if (over.compareAndSet(false, true)) {
            if (callbacks == null || callbacks.isEndingCalls()) {
                tellFailure(cause);
            } else {
                callbacks.execute(() -> tellFailure(cause));
            }
        }
    }

    /** Fails before anybody has its future. */
    public final void refuse(Throwable cause) {
        over.set(true);
        tellFailure(cause);
    }

    /** Fails because the deadline has passed. */
    public abstract void expire();

    /** Until its end is told a call has its room: what waits for slow callbacks stays bounded. */
    private void tell(T answer) {
        room.leave(1, bytes);
        Measure by = measure;
        if (by != null) {
            long nanos = by.meters().since(by.begun());
            by.meters().tell(meter -> answered(meter, nanos));
        }
        InterruptFlag.clearOnNodeThread(); // a read function or a codec may have left it set
        future.complete(answer);
        InterruptFlag.clearOnNodeThread();
    }

    /** Tells a meter how long it took to an answer, if the call is of a kind that is measured. */
    void answered(NodeMeter meter, long nanos) {}

    private void tellFailure(Throwable cause) {
        room.leave(1, bytes);
        Measure by = measure;
        if (by != null) {
            by.meters().tell(meter -> meter.callFailed(cause));
        }
        InterruptFlag.isolate(() -> future.completeExceptionally(cause));
    }
}
