package dev.multipaxos.transport.netty;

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
 * A client's watch: a query that the member answers when it has another answer than the last one, and then the next.
 * The bookmark sees to it that no answer is older than the one before, whichever member it comes from.
 *
 * @param <R> answers
 */
final class ClientWatch<R> implements Watch {
    private static final Logger LOG = LoggerFactory.getLogger(ClientWatch.class);
    private static final long PAUSE_MILLIS = 500;
    private static final long PAUSE_MILLIS_MAX = 32_000;

    /** Who makes calls, and sends them. */
    interface Asker<R> {
        /**
         * Makes a call that is not sent yet.
         *
         * @param seen what was seen; the answer raises it
         * @param known what is known
         * @return the call; null if the client has no room for it now
         */
        @Nullable
        ClientCall<R> make(Bookmark seen, long known);

        /** Sends it. */
        void send(ClientCall<R> call);
    }

    private final Asker<R> asker;
    private final Consumer<? super R> listener;
    private final Callbacks callbacks;
    private final Bookmark seen = new Bookmark();
    private volatile boolean closed;
    private volatile @Nullable ClientCall<R> call;

    // These belong to one question after the other.
    private long known = Digest.NOTHING;
    private int failures; // in a row

    ClientWatch(Asker<R> asker, Consumer<? super R> listener, Callbacks callbacks) {
        this.asker = asker;
        this.listener = listener;
        this.callbacks = callbacks;
    }

    void ask() {
        ClientCall<R> next = closed ? null : asker.make(seen, known);
        call = next;
        if (next != null) {
            CompletableFuture<R> unused = next.whenComplete((answer, failure) -> onEnd(next, answer, failure));
            asker.send(next);
            if (closed) { // meanwhile, perhaps by somebody who did not see this call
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
                LOG.warn("a watch could not be answered, and is asked again until it can: {}", failure.getMessage());
            }
            failures++;
            askLater();
            return;
        }
        failures = 0;
        long digest = ended.digest();
        if (digest == known) { // of a member that knows no watches
            askLater();
            return;
        }
        known = digest;
        try {
            listener.accept(answer);
        } catch (RuntimeException e) {
            LOG.error("the listener of a watch threw; it is told the next answer all the same", e);
        }
        ask();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the loop's tasks are its own
    private void askLater() {
        if (!callbacks.loop().isShuttingDown()) { // the client is closed then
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
