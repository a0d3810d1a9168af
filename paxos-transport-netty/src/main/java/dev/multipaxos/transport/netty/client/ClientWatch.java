package dev.multipaxos.transport.netty.client;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.util.Backoff;
import dev.multipaxos.util.CallOrigin;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.Digest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A client's watch, implemented as a series of long-polling queries. The member responds to each query when the result
 * differs from the previous result. A bookmark ensures that no result is older than the previous result, whichever
 * member serves the query. The bookmark also ties the watch to the group that sent the first result.
 *
 * @param <R> the result type
 */
public final class ClientWatch<R> implements Watch {

    private static final OneLineLog LOG = OneLineLog.of(ClientWatch.class);
    private static final long PAUSE_MILLIS = 500;
    private static final long PAUSE_MILLIS_MAX = 32_000;

    private final Function<ClientCall.Request, ClientCall<R>> make;
    private final Consumer<ClientCall<R>> send;
    private final Consumer<? super R> listener;
    private final Callbacks callbacks;
    private final Freshness freshness = Freshness.of(Consistency.QUORUM).andAfter(new Bookmark());
    private final CompletableFuture<Void> ended;
    private volatile @Nullable ClientCall<R> call;

    // Only one query is pending at a time, so these fields are never accessed concurrently.
    private long known = Digest.NOTHING;
    private int failures; // consecutive failures
    private boolean warned; // since the last result

    /**
     * Creates a watch. The function {@code make} creates the call for each query, and throws a {@link PaxosException}
     * if the client is closed.
     */
    public ClientWatch(
            Function<ClientCall.Request, ClientCall<R>> make,
            Consumer<ClientCall<R>> send,
            Consumer<? super R> listener,
            Callbacks callbacks) {
        this.make = make;
        this.send = send;
        this.listener = listener;
        this.callbacks = callbacks;
        this.ended = new ClientFuture<>(callbacks.loop());
    }

    public void sendQuery() {
        if (ended.isDone()) {
            return;
        }
        ClientCall<R> next;
        try {
            next = make.apply(ClientCall.Request.read(freshness, true, known));
        } catch (PaxosException closed) {
            fail(closed);
            return;
        }
        call = next;
        CompletableFuture<R> unused = next.whenComplete((result, failure) -> onEnd(next, result, failure));
        send.accept(next);
        if (ended.isDone()) { // A concurrent close may have missed this call.
            next.giveUp();
        }
    }

    private void onEnd(ClientCall<R> query, @Nullable R result, @Nullable Throwable failure) {
        if (ended.isDone()) {
            return;
        } else if (failure != null && (failure instanceof PaxosException.NotHere || query.isFailureFinal())) {
            LOG.warn("a watch has ended: {}", failure.getMessage());
            fail(failure);
            return;
        } else if (failure != null) {
            failures++;
            retry(failure);
            return;
        }
        failures = 0;
        warned = false;
        long digest = query.digest();
        if (digest == known) { // The member does not support watches, or the query was not a long poll.
            sendQueryLater();
            return;
        }
        known = digest;
        try {
            CallOrigin.LISTENER.run(() -> listener.accept(result));
        } catch (Throwable e) {
            LOG.error("a watch listener threw an exception; it will still receive the next result", e);
        }
        sendQuery();
    }

    private void retry(Throwable failure) {
        if (!warned) {
            warned = true;
            LOG.warn("a watch query failed and will be retried until it succeeds: {}", failure.getMessage());
        }
        sendQueryLater();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // No caller waits for the tasks scheduled on the loop.
    private void sendQueryLater() {
        if (!callbacks.loop().isShuttingDown()) { // The loop shuts down when the client is closed.
            long pause = Backoff.delay(PAUSE_MILLIS, PAUSE_MILLIS_MAX, failures);
            callbacks.loop().schedule(this::sendQuery, pause, TimeUnit.MILLISECONDS);
        }
    }

    void fail(Throwable why) {
        ended.completeExceptionally(why);
    }

    @Override
    public CompletableFuture<Void> ended() {
        return ended;
    }

    @Override
    public void close() {
        ended.complete(null);
        ClientCall<R> last = call;
        if (last != null) {
            last.giveUp();
        }
    }
}
