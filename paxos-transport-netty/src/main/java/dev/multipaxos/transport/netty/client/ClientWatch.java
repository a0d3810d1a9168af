package dev.multipaxos.transport.netty.client;

import dev.multipaxos.Bookmark;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.retry.Backoff;
import dev.multipaxos.wire.Digest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's watch, implemented as a series of long-polling queries. The member responds to each query when the result
 * differs from the previous result. A bookmark ensures that no result is older than the previous result, whichever
 * member serves the query.
 *
 * @param <R> the result type
 */
public final class ClientWatch<R> implements Watch {
    private static final Logger LOG = LoggerFactory.getLogger(ClientWatch.class);
    private static final long PAUSE_MILLIS = 500;
    private static final long PAUSE_MILLIS_MAX = 32_000;

    /** Creates and sends the watch's calls. */
    public interface Asker<R> {
        /**
         * Creates a call without sending it.
         *
         * @param seen the watch's bookmark, which the response advances
         * @param known the digest of the previous result
         * @return the call; null if the client has reached its limit of pending calls
         */
        @Nullable
        ClientCall<R> make(Bookmark seen, long known);

        /** Sends a call. */
        void send(ClientCall<R> call);
    }

    private final Asker<R> asker;
    private final Consumer<? super R> listener;
    private final Callbacks callbacks;
    private final Bookmark seen = new Bookmark();
    private volatile boolean closed;
    private volatile @Nullable ClientCall<R> call;

    // Only one query is pending at a time, so these fields are never accessed concurrently.
    private long known = Digest.NOTHING;
    private int failures; // consecutive failures

    public ClientWatch(Asker<R> asker, Consumer<? super R> listener, Callbacks callbacks) {
        this.asker = asker;
        this.listener = listener;
        this.callbacks = callbacks;
    }

    public void ask() {
        ClientCall<R> next = closed ? null : asker.make(seen, known);
        call = next;
        if (next != null) {
            CompletableFuture<R> unused = next.whenComplete((answer, failure) -> onEnd(next, answer, failure));
            asker.send(next);
            if (closed) { // A concurrent close may have missed this call.
                next.giveUp();
            }
        } else if (!closed) {
            askLater();
        }
    }

    private void onEnd(ClientCall<R> ended, @Nullable R answer, @Nullable Throwable failure) {
        if (closed || failure instanceof PaxosException.NodeStopped) {
            return;
        }
        if (failure != null) {
            if (failures == 0) {
                LOG.warn("a watch query failed and will be retried until it succeeds: {}", failure.getMessage());
            }
            failures++;
            askLater();
            return;
        }
        failures = 0;
        long digest = ended.digest();
        if (digest == known) { // The member does not support watches.
            askLater();
            return;
        }
        known = digest;
        try {
            listener.accept(answer);
        } catch (RuntimeException e) {
            LOG.error("a watch listener threw an exception; it will still receive the next result", e);
        }
        ask();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // No caller waits for the tasks scheduled on the loop.
    private void askLater() {
        if (!callbacks.loop().isShuttingDown()) { // The loop shuts down when the client is closed.
            long pause = Backoff.delay(PAUSE_MILLIS, PAUSE_MILLIS_MAX, failures);
            callbacks.loop().schedule(this::ask, pause, TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public void close() {
        closed = true;
        ClientCall<R> last = call;
        if (last != null) {
            last.giveUp();
        }
    }
}
