package dev.multipaxos.examples.locks;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.transport.netty.PaxosClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A place in a waiting line. The place lasts as long as the client's session. Joining and leaving the line have
 * effectively no timeout, because after a timeout the client would not know whether it has a place. A place that the
 * client did not know about would block all later waiters.
 */
// If a request fails, the place is removed when the session ends.
@SuppressWarnings({"deprecation", "FutureReturnValueIgnored"})
final class Place implements AutoCloseable {

    /** An effectively infinite timeout. Closing the client ends its pending requests and its session. */
    static final Duration NO_TIMEOUT = Duration.ofDays(365);

    private final PaxosClient<Request, Reply> client;
    private final String name;
    private final CompletableFuture<Long> number;
    private final CompletableFuture<Boolean> turn = new CompletableFuture<>(); // False if the place was lost.
    private final CompletableFuture<Void> gone = new CompletableFuture<>();
    private final Watch watch;
    private final AtomicBoolean isConfirming = new AtomicBoolean();
    private volatile long leaseEndNanos = System.nanoTime();
    private volatile long token; // This is 0 until the place is first in line.
    private volatile boolean left;

    /** Joins the line. */
    Place(PaxosClient<Request, Reply> client, String name) {
        this.client = client;
        this.name = name;
        this.number = client.propose(Request.of(Request.Kind.ENTER, name), NO_TIMEOUT)
                .thenApply(reply -> reply.checked().number());
        this.watch = client.watch(
                Request.of(Request.Kind.SERVED, name),
                served -> number.thenAccept(own -> onServed(own, served.number())));
        for (CompletableFuture<?> call : List.of(number, watch.ended())) {
            call.whenComplete((result, failure) -> {
                if (failure != null) {
                    fail(failure.getCause() == null ? failure : failure.getCause());
                }
            });
        }
    }

    private void onServed(long own, long served) {
        if (served > own) {
            turn.complete(false);
            gone.complete(null);
        } else if (served == own && isConfirming.compareAndSet(false, true)) {
            confirm(own);
        }
    }

    /**
     * Confirms that this place is still first in line, which extends its lease ({@link LockService#LEASE}). The request
     * is a command, because a query would not keep the session alive.
     */
    private void confirm(long own) {
        if (left || gone.isDone()) {
            return;
        }
        long sentNanos = System.nanoTime();
        client.propose(Request.of(Request.Kind.SERVED, name), LockService.LEASE)
                .thenCompose(served -> token == 0 ? readToken(own) : CompletableFuture.completedFuture(served))
                .whenComplete((served, failure) -> {
                    if (failure == null && served.number() == own && token != 0) {
                        leaseEndNanos = sentNanos + LockService.LEASE.toNanos();
                        if (hasLease()) {
                            turn.complete(true);
                        }
                    } else if (failure == null) {
                        onServed(own, served.number());
                    }
                    CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run)
                            .execute(() -> confirm(own));
                });
    }

    private CompletableFuture<Reply> readToken(long own) {
        Request query = Request.of(Request.Kind.SERVED, name, LockService.WITH_TOKEN);
        return client.read(Consistency.LINEARIZABLE, query).thenApply(served -> {
            if (served.item().isEmpty()) {
                fail(new IllegalStateException("a member runs an earlier LockService: update all members first"));
                close();
            } else if (served.number() == own) {
                token = Long.parseLong(served.item());
            }
            return served;
        });
    }

    private boolean hasLease() {
        return leaseEndNanos - System.nanoTime() > 0;
    }

    private void fail(Throwable failure) {
        // If the place existed, it was removed when the session ended.
        if (failure instanceof PaxosException.SessionExpired) {
            turn.complete(false);
            gone.complete(null);
        } else {
            turn.completeExceptionally(failure);
            gone.completeExceptionally(failure);
        }
    }

    /**
     * {@return a future that completes with true when this place becomes the first in line, or with false if the place
     * is lost before then}
     */
    CompletableFuture<Boolean> turn() {
        return turn;
    }

    /** {@return a future that completes when the client learns that the place is lost} */
    CompletableFuture<Void> gone() {
        return gone;
    }

    /** {@return whether this place is first in line, as recently confirmed by the cluster} */
    boolean isFirst() {
        return !turn.isCompletedExceptionally() && turn.getNow(false) && !gone.isDone() && !left && hasLease();
    }

    /** {@return this place's fencing token if {@link #isFirst} is true, or 0 otherwise} */
    long token() {
        return isFirst() ? token : 0;
    }

    /** Leaves the line. The returned future completes with true if the place still existed. */
    CompletableFuture<Boolean> leave() {
        left = true;
        watch.close();
        return number.thenCompose(own -> client.propose(Request.of(Request.Kind.REMOVE, name, own), NO_TIMEOUT))
                .thenApply(removed -> removed.number() != 0);
    }

    @Override
    public void close() {
        leave(); // Completes asynchronously.
    }
}
