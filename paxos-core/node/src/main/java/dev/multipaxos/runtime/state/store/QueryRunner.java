package dev.multipaxos.runtime.state.store;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.runtime.base.loop.CallerQueue;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs the queries of one replica on views. A limited number run at once, and callers take turns. Thread-safe. */
public final class QueryRunner {

    /**
     * The call that waits for a query.
     *
     * @param onStoreFailure is told that the query has failed in a way that stops the member
     * @param <T> the result type
     */
    public record Receiver<T>(
            BooleanSupplier hasEnded, Consumer<T> onResult, Consumer<Throwable> onFailure, Runnable onStoreFailure) {

        /** Creates a receiver that leaves it to the member's stop to end the call. */
        public Receiver(BooleanSupplier hasEnded, Consumer<T> onResult, Consumer<Throwable> onFailure) {
            this(hasEnded, onResult, onFailure, () -> {});
        }
    }

    private record Pending<T>(ViewQuery<T> query, Receiver<T> receiver) {}

    /** Expired queries are purged only when at least this many queries wait. */
    private static final int PURGE_MIN = 256;

    /** After a thread has run this replica's queries for this long, it lets the queries of other groups run. */
    private static final long SHARE_NANOS = 1_000_000;

    private final int runningMax;
    private final Executor threads;
    private final StoreLifecycle lifecycle;
    private final Consumer<StoreFailedException> stopMember;
    private final CallerQueue<Pending<?>> waiting = new CallerQueue<>(); // guarded by this, like the next two fields
    private int running;
    private int purgeAt = PURGE_MIN;

    public QueryRunner(
            int runningMax, Executor threads, StoreLifecycle lifecycle, Consumer<StoreFailedException> stopMember) {
        if (runningMax < 1) {
            throw new IllegalArgumentException(
                    "concurrentQueries() of the state machine returned " + runningMax + ", but must be at least 1");
        }
        this.runningMax = runningMax;
        this.threads = threads;
        this.lifecycle = lifecycle;
        this.stopMember = stopMember;
    }

    /**
     * Opens a view and queues its query. Apply thread only.
     *
     * @param caller identifies the caller
     * @param mayRespond returns whether the leader's lease, if the read relies on one, is still held. It is called
     *     right after the view is opened. The view never changes, so it does no harm if the lease expires while the
     *     query runs
     * @return false if the read must be retried
     */
    public <T> boolean submit(
            long caller, Supplier<ViewQuery<T>> open, BooleanSupplier mayRespond, Receiver<T> receiver) {
        ViewQuery<T> query;
        try {
            query = open.get();
        } catch (Throwable thrown) {
            fail(receiver, thrown);
            return true;
        }
        if (!mayRespond.getAsBoolean() || !lifecycle.enter()) {
            query.close();
            return false;
        }
        takeExpired().forEach(this::release);
        if (add(caller, new Pending<>(query, receiver))) {
            threads.execute(this::work);
        }
        return true;
    }

    /**
     * Removes and returns the queries whose calls have ended, so that their views can be closed. Otherwise open views
     * could accumulate without bound while a slow query runs, because an ended call no longer counts toward the node's
     * limit on pending requests.
     */
    private synchronized List<Pending<?>> takeExpired() {
        if (waiting.size() < purgeAt) {
            return List.of();
        }
        List<Pending<?>> expired = new ArrayList<>();
        waiting.removeIf(pending -> pending.receiver().hasEnded().getAsBoolean() && expired.add(pending));
        purgeAt = Math.max(PURGE_MIN, 2 * waiting.size());
        return Collections.unmodifiableList(expired);
    }

    /** {@return whether the caller must start another worker} */
    private synchronized boolean add(long caller, Pending<?> pending) {
        waiting.add(caller, pending);
        if (running == runningMax) {
            return false;
        }
        running++;
        return true;
    }

    private synchronized CallerQueue.@Nullable Next<Pending<?>> nextOrEnd() {
        if (!waiting.isEmpty()) {
            return waiting.remove();
        }
        running--;
        purgeAt = PURGE_MIN;
        return null;
    }

    private synchronized void charge(long caller, long nanos) {
        waiting.charge(caller, nanos);
    }

    private void work() {
        long startNanos = System.nanoTime();
        long nowNanos = startNanos;
        for (var next = nextOrEnd(); next != null; next = nextOrEnd()) {
            long beforeNanos = nowNanos;
            run(next.read());
            nowNanos = System.nanoTime();
            charge(next.caller(), nowNanos - beforeNanos);
            if (nowNanos - startNanos > SHARE_NANOS) {
                threads.execute(this::work);
                return;
            }
        }
    }

    private <T> void run(Pending<T> pending) {
        try {
            if (!pending.receiver().hasEnded().getAsBoolean()) {
                pending.receiver().onResult().accept(pending.query().query().get());
            }
        } catch (Throwable thrown) {
            fail(pending.receiver(), thrown);
        } finally {
            InterruptFlag.clear();
            release(pending);
        }
    }

    private void fail(Receiver<?> receiver, Throwable thrown) {
        if (StoreFailedException.unwrap(thrown) instanceof StoreFailedException failure) {
            receiver.onStoreFailure().run();
            stopMember.accept(failure);
        } else {
            receiver.onFailure().accept(thrown);
        }
    }

    private void release(Pending<?> pending) {
        pending.query().close();
        lifecycle.leave();
    }
}
