package dev.multipaxos.sql.session;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.util.Backoff;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits how long a request waits for the cluster, over all of its attempts, and paces those attempts. The timeout
 * counts from the last sign of progress, because a statement or a wait for the write lock has its own limit and may
 * take longer. Owned by the calling thread, on which the channels find the timer as {@link #current}.
 */
public final class RetryTimer {
    private static final ThreadLocal<@Nullable RetryTimer> CURRENT = new ThreadLocal<>();
    private static final long PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(500);
    private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final Duration UNLIMITED = Duration.ofDays(365);

    /**
     * How long a request may still end by itself after the timeout has cancelled it. The leader may confirm that the
     * request has never run, and the exception of a node or client states the cause.
     */
    private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** A member gets this long to report a query timeout, because the transaction survives that failure. */
    private static final Duration QUERY_GRACE = Duration.ofSeconds(2);

    private final Duration timeout;
    private final RetryTimer outermost; // has the progressNanos for all requests of a call
    private long progressNanos = System.nanoTime();
    private int failures;
    private long retryDeadlineNanos;
    private boolean hasCancelled; // whether the timeout has cancelled the current attempt
    private long cancelledNanos;

    RetryTimer(Duration timeout) {
        RetryTimer outer = CURRENT.get();
        this.timeout = timeout;
        this.outermost = outer == null ? this : outer.outermost;
    }

    /** {@return a timer that also ends the wait for the cluster soon after the statements' query timeout} */
    static RetryTimer of(Duration timeout, List<Statement> statements) {
        long queryMillis = statements.isEmpty() ? 0 : statements.get(0).getTimeoutMillis();
        return new RetryTimer(
                queryMillis > 0 && queryMillis < timeout.minus(QUERY_GRACE).toMillis()
                        ? QUERY_GRACE.plusMillis(queryMillis)
                        : timeout);
    }

    /** {@return the timer of this thread's request} Outside a request, the timer never expires. */
    public static RetryTimer current() {
        RetryTimer timer = CURRENT.get();
        return timer != null ? timer : new RetryTimer(UNLIMITED);
    }

    /** Runs a call that may send several requests. They share one timeout, instead of each waiting for its own. */
    public static <T extends @Nullable Object> T asOneCall(Supplier<T> call) {
        return new RetryTimer(UNLIMITED).asCurrent(call);
    }

    /**
     * Makes one attempt of the request.
     *
     * @throws PaxosException.Unavailable if the timeout has cancelled the attempt before it became part of a batch
     */
    Response attempt(Supplier<Response> send) {
        hasCancelled = false;
        Response response = asCurrent(send);
        if (hasCancelled && response.getFailure().getKind() == Failure.Kind.CANCELLED && response.getBatch() == 0) {
            throw expired();
        } else if (response.getStatus() == Response.Status.OK) {
            onProgress(0);
        }
        return response;
    }

    private <T extends @Nullable Object> T asCurrent(Supplier<T> action) {
        RetryTimer outer = CURRENT.get();
        CURRENT.set(this);
        try {
            return action.get();
        } finally {
            CURRENT.set(outer);
        }
    }

    /** Records that the request was still making progress that many milliseconds ago. */
    public void onProgress(long stalledMillis) {
        long nowNanos = System.nanoTime();
        long stalledNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(0, stalledMillis));
        outermost.progressNanos = nowNanos - Math.min(stalledNanos, nowNanos - outermost.progressNanos);
    }

    /** Waits like {@link #await(CompletableFuture, Runnable, LongSupplier)}, for a future that reports no progress. */
    public <T> T await(CompletableFuture<T> future, Runnable cancel) {
        return await(future, cancel, () -> Long.MAX_VALUE);
    }

    /**
     * Waits for a future, and throws its failure unwrapped. An interrupt does not end the wait, because only the
     * response tells whether the request took effect. The interrupt flag is preserved.
     *
     * @param cancel runs if the thread is interrupted or the timeout passes
     * @param stalledMillis tells for how long the request has made no progress
     * @throws PaxosException.Unavailable if the timeout passes. The caller must decide whether the request may have
     *     taken effect
     */
    public <T> T await(CompletableFuture<T> future, Runnable cancel, LongSupplier stalledMillis) {
        boolean interrupted = false;
        try {
            onProgress(stalledMillis.getAsLong());
            while (true) {
                try {
                    return future.get(POLL_NANOS, TimeUnit.NANOSECONDS);
                } catch (ExecutionException e) {
                    return Futures.await(future);
                } catch (InterruptedException e) {
                    interrupted = true;
                    cancel.run();
                } catch (TimeoutException e) {
                    long nowNanos = System.nanoTime();
                    onProgress(stalledMillis.getAsLong());
                    boolean isOverdue = nowNanos - outermost.progressNanos > timeout.toNanos();
                    if (isOverdue && !hasCancelled) {
                        hasCancelled = true;
                        cancelledNanos = nowNanos;
                        cancel.run();
                    } else if (isOverdue && nowNanos - cancelledNanos > GRACE_NANOS) {
                        throw expired();
                    }
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** {@return the exception for a request whose timeout has passed} */
    PaxosException expired() {
        return new PaxosException.Unavailable("the cluster has made no progress with the request for "
                + timeout.toMillis() + " ms. Check the members' health, and that a majority of them is running");
    }

    /** Waits before the next attempt, and returns false if the timeout has passed. */
    boolean awaitRetry() {
        if (failures++ == 0) {
            // Progress in later attempts does not move this deadline, or else the attempts might never end.
            retryDeadlineNanos = outermost.progressNanos + timeout.toNanos();
        } else {
            boolean interrupted = Thread.interrupted();
            LockSupport.parkNanos(Backoff.delay(PAUSE_NANOS, PAUSE_NANOS_MAX, failures));
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        return System.nanoTime() - retryDeadlineNanos < 0;
    }
}
