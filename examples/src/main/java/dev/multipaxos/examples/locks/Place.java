package dev.multipaxos.examples.locks;

import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.transport.netty.PaxosClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A place in a waiting line, which lasts as long as the client's session. Its requests effectively never time out,
 * because a place that the client does not know about would block all later waiters.
 */
@SuppressWarnings("FutureReturnValueIgnored") // After a failure, the session's end removes the place.
final class Place implements AutoCloseable {

    /** An effectively infinite timeout. Closing the client ends its pending requests and its session. */
    static final Duration NO_TIMEOUT = Duration.ofDays(365);

    private final PaxosClient<Request, Reply> client;
    private final String name;
    private final CompletableFuture<Long> number;
    private final CompletableFuture<Boolean> turn = new CompletableFuture<>(); // False if the place was lost.
    private final CompletableFuture<Void> gone = new CompletableFuture<>();
    private final Watch watch;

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
            }
        });
    }

    private void onServed(long own, long served) {
        if (served >= own) {
            turn.complete(served == own);
        }
        if (served > own) {
            gone.complete(null);
        }
    }

    private void fail(Throwable failure) {
        if (failure instanceof PaxosException.SessionExpired) { // Any place was removed with the session.
            turn.complete(false);
            gone.complete(null);
        } else {
            turn.completeExceptionally(failure);
            gone.completeExceptionally(failure);
        }
    }

    /** {@return a future that completes with true when this place is first, or with false if it is lost before that} */
    CompletableFuture<Boolean> turn() {
        return turn;
    }

    /** {@return a future that completes when the client learns that the session has ended} */
    CompletableFuture<Void> gone() {
        return gone;
    }

    /** {@return whether this place is first in line, as far as the client knows} */
    boolean isFirst() {
        return !turn.isCompletedExceptionally() && turn.getNow(false) && !gone.isDone();
    }

    /** {@return this place's number while it {@link #isFirst}, or 0 otherwise} */
    long number() {
        return isFirst() ? number.join() : 0;
    }

    /** Leaves the line. The returned future completes with whether the place still existed. */
    CompletableFuture<Boolean> leave() {
        watch.close();
        return number.thenCompose(own -> client.propose(Request.of(Request.Kind.REMOVE, name, own), NO_TIMEOUT))
                .thenApply(removed -> removed.number() != 0);
    }

    @Override
    public void close() {
        leave(); // Completes asynchronously.
    }
}
