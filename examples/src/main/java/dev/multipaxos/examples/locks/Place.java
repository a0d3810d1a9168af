package dev.multipaxos.examples.locks;

import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.transport.netty.PaxosClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A place in a waiting line. The place lasts as long as the client's session. The requests to join and leave the line
 * effectively never time out. If they could time out, the client might have a place without knowing it, and that place
 * would block all later waiters.
 */
@SuppressWarnings("FutureReturnValueIgnored") // If a request fails, the place is removed when the session ends.
final class Place implements AutoCloseable {

    /** An effectively infinite timeout. Closing the client ends its pending requests and its session. */
    static final Duration NO_TIMEOUT = Duration.ofDays(365);

    /** How long a place is trusted without confirmation. This is half of the session timeout. */
    private static final long LEASE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final PaxosClient<Request, Reply> client;
    private final String name;
    private final CompletableFuture<Long> number;
    private final CompletableFuture<Boolean> turn = new CompletableFuture<>(); // False if the place was lost.
    private final CompletableFuture<Void> gone = new CompletableFuture<>();
    private final Watch watch;
    private volatile long confirmedNanos = System.nanoTime(); // When the last answered request was sent.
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
        number.whenComplete((own, failure) -> {
            if (failure != null) {
                fail(failure.getCause() == null ? failure : failure.getCause());
            } else {
                confirmLater(own);
            }
        });
    }

    private void confirmLater(long own) {
        CompletableFuture.delayedExecutor(2, TimeUnit.SECONDS).execute(() -> confirm(own));
    }

    /** Extends the lease with a command, or gives up the place if the command fails. */
    private void confirm(long own) {
        if (left || gone.isDone()) {
            return;
        }
        long sentNanos = System.nanoTime();
        Duration rest = Duration.ofNanos(Math.max(1_000_000, confirmedNanos + LEASE_NANOS - sentNanos));
        client.propose(Request.of(Request.Kind.SERVED, name), rest).whenComplete((served, failure) -> {
            if (failure == null && hasLease()) {
                onServed(own, served.number());
                confirmedNanos = sentNanos;
                confirmLater(own);
            } else if (!left) {
                turn.complete(false);
                gone.complete(null);
            }
        });
    }

    private boolean hasLease() {
        return System.nanoTime() - confirmedNanos < LEASE_NANOS;
    }

    private void onServed(long own, long served) {
        if (served >= own) {
            turn.complete(served == own && hasLease());
        }
        if (served > own || (served == own && !hasLease())) {
            gone.complete(null);
        }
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

    /** {@return whether this place is first in line, as far as the client knows} */
    boolean isFirst() {
        return !turn.isCompletedExceptionally() && turn.getNow(false) && !gone.isDone() && hasLease();
    }

    /** {@return this place's number if {@link #isFirst} is true, or 0 otherwise} */
    long number() {
        return isFirst() ? number.join() : 0;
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
