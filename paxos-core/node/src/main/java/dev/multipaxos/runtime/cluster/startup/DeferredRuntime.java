package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.PaxosException;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.util.CallOrigin;
import dev.multipaxos.work.WorkOwner;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The runtime of a node or host, which may not exist yet because the node is still looking for its cluster. Calls wait
 * for the runtime, and are then made in their original order. Thread-safe.
 *
 * @param <T> the type of the runtime
 */
public final class DeferredRuntime<T> {
    private record Waiter<T>(@Nullable Long deadlineNanos, Consumer<T> run, Consumer<PaxosException> fail) {}

    private final int callsMax;
    private final ArrayDeque<Waiter<T>> waiters = new ArrayDeque<>(0); // guarded by this
    private final WorkOwner work = new WorkOwner();
    private volatile @Nullable T runtime;
    private volatile @Nullable T open; // the runtime, once no earlier call is waiting
    private volatile @Nullable StopReason stopReason; // set if there will never be a runtime

    DeferredRuntime(int callsMax) {
        this.callsMax = callsMax;
    }

    /** {@return the application's background work, which may be registered before the runtime exists} */
    public WorkOwner work() {
        return work;
    }

    /** {@return the runtime; null if it does not exist} */
    public @Nullable T get() {
        return runtime;
    }

    /** {@return the runtime; null if a call must go through {@link #call}} */
    public @Nullable T direct() {
        return open;
    }

    /** {@return why there will never be a runtime; null if there is one, or may be one later} */
    public @Nullable StopReason stopReason() {
        return stopReason;
    }

    /** Makes a call as soon as the runtime exists. The function receives the time that is left. */
    public <V> CompletableFuture<V> call(Duration deadline, BiFunction<T, Duration, CompletableFuture<V>> call) {
        T running = open;
        if (running != null) {
            return call.apply(running, deadline);
        } else if (deadline.isNegative() || deadline.isZero()) {
            throw new IllegalArgumentException("the deadline must be positive but is " + deadline);
        }
        long deadlineNanos = System.nanoTime() + (deadline.toDays() > 0 ? Duration.ofDays(1) : deadline).toNanos();
        CompletableFuture<V> result = new CompletableFuture<>();
        add(new Waiter<>(
                deadlineNanos,
                started -> {
                    try {
                        CompletableFuture<?> unused = call.apply(
                                        started, Duration.ofNanos(Math.max(1, deadlineNanos - System.nanoTime())))
                                .handle((value, failure) -> failure == null
                                        ? result.complete(value)
                                        : result.completeExceptionally(failure));
                    } catch (RuntimeException | Error e) {
                        result.completeExceptionally(e);
                    }
                },
                result::completeExceptionally));
        return result;
    }

    /** Runs an action as soon as the runtime exists, or reports that it never will. There is no deadline. */
    public void whenStarted(Consumer<T> action, Consumer<PaxosException> otherwise) {
        add(new Waiter<>(null, action, otherwise));
    }

    /** Runs an action as soon as the runtime exists, if it ever does. */
    public void whenStarted(Consumer<T> action) {
        whenStarted(action, stopped -> {});
    }

    /**
     * {@return the result of applying the function to the runtime} If the runtime does not exist yet, the future
     * completes on a new thread.
     */
    public <V> CompletableFuture<V> await(Function<T, V> value) {
        T running = runtime;
        if (running != null) {
            return CompletableFuture.completedFuture(value.apply(running));
        }
        CompletableFuture<V> result = new CompletableFuture<>();
        whenStarted(
                started -> runCallbacks(() -> result.complete(value.apply(started))), result::completeExceptionally);
        return result;
    }

    private void add(Waiter<T> waiter) {
        synchronized (this) {
            if (open == null && stopReason == null && (waiter.deadlineNanos() == null || waiters.size() < callsMax)) {
                waiters.add(waiter);
                return;
            }
        }
        T running = open;
        StopReason why = stopReason;
        if (running != null) {
            waiter.run().accept(running);
        } else {
            waiter.fail()
                    .accept(
                            why != null
                                    ? why.exception(false)
                                    : new PaxosException.Overloaded(
                                            callsMax
                                                    + " calls are waiting for the cluster (Limits.pendingCalls); the call was rejected, try again later"));
        }
    }

    /** Fails the calls whose deadline has passed. */
    synchronized void expire(long nowNanos, Supplier<PaxosException> why) {
        List<Waiter<T>> expired = new ArrayList<>();
        waiters.removeIf(waiter ->
                waiter.deadlineNanos() != null && waiter.deadlineNanos() - nowNanos <= 0 && expired.add(waiter));
        fail(expired, why);
    }

    /** Makes the runtime visible to {@link #get}. */
    void publish(T started) {
        runtime = started;
    }

    /** Runs the calls that have waited for the runtime. */
    void started(T started) {
        runtime = started;
        for (Waiter<T> next = nextOrOpen(); next != null; next = nextOrOpen()) {
            next.run().accept(started);
        }
    }

    private synchronized @Nullable Waiter<T> nextOrOpen() {
        if (waiters.isEmpty()) {
            open = runtime;
        }
        return waiters.poll();
    }

    /** Fails all calls. The cause is null if the node was closed. */
    synchronized void stopped(@Nullable Throwable cause) {
        StopReason why = new StopReason(0, cause);
        stopReason = why;
        fail(List.copyOf(waiters), () -> why.exception(false));
        waiters.clear();
    }

    private void fail(List<Waiter<T>> failed, Supplier<PaxosException> why) {
        if (!failed.isEmpty()) {
            runCallbacks(() -> failed.forEach(waiter -> waiter.fail().accept(why.get())));
        }
    }

    /** Runs application code on a thread of its own, because that code may block or close the node. */
    static void runCallbacks(Runnable callbacks) {
        new Thread(() -> CallOrigin.LISTENER.run(callbacks), "paxos-start-callbacks").start();
    }
}
