package dev.multipaxos;

import dev.multipaxos.retry.Backoff;
import dev.multipaxos.wire.PeerText;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Implements {@link ChangeFeed#subscribe}. One thread reads the changes, passes them to the handler, and commits
 * (saves) the cursor's new position.
 *
 * @param <C> the type of commands
 */
final class FeedSubscription<C> implements Watch {
    private static final Logger LOG = LoggerFactory.getLogger(FeedSubscription.class);
    private static final Duration WAIT = Duration.ofSeconds(1);
    private static final long COMMIT_NANOS = 1_000_000_000;
    private static final long RETRY_MILLIS_MIN = 100;
    private static final long RETRY_MILLIS_MAX = 10_000;

    /**
     * If the slots that the subscription reads contain no changes, it saves the cursor's position only after this many
     * such slots. Saving the position is itself a write to the log, and adds another slot without changes. If the
     * position were saved after every such slot, the subscription would never stop writing.
     */
    private static final int EMPTY_SLOTS_MAX = 256;

    private final ChangeFeed<C> feed;
    private final String name;
    private final ChangeFeed.Handler<C> handler;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private ChangeFeed.@Nullable Cursor cursor;
    private ChangeFeed.Position position = new ChangeFeed.Position(1, 0);
    private boolean hasUncommitted;
    private long committedNanos = System.nanoTime();
    private int failures;

    private FeedSubscription(ChangeFeed<C> feed, String name, ChangeFeed.Handler<C> handler) {
        this.feed = feed;
        this.name = name;
        this.handler = handler;
    }

    static <C> Watch start(ChangeFeed<C> feed, String name, ChangeFeed.Handler<C> handler) {
        FeedSubscription<C> subscription = new FeedSubscription<>(feed, name, handler);
        Thread thread = new Thread(subscription::run, "paxos-feed-" + name);
        thread.setDaemon(true);
        thread.start();
        return subscription;
    }

    private void run() {
        try {
            while (closed.getCount() > 0) {
                try {
                    step();
                } catch (CompletionException e) {
                    if (!(e.getCause() instanceof PaxosException.Unavailable
                            || e.getCause() instanceof PaxosException.OutcomeUnknown
                            || e.getCause() instanceof PaxosException.Overloaded)) {
                        throw e;
                    }
                    pause("a request failed: " + e.getMessage(), null);
                }
            }
            if (hasUncommitted) {
                commit();
            }
            ended.complete(null);
        } catch (Throwable thrown) {
            Throwable cause = thrown instanceof CompletionException
                    ? Objects.requireNonNullElse(thrown.getCause(), thrown)
                    : thrown;
            LOG.atLevel(cause instanceof PaxosException.NodeStopped ? Level.INFO : Level.ERROR)
                    .log("the subscription of cursor {} has ended: {}", PeerText.quoted(name), cause.toString());
            ended.completeExceptionally(cause);
        }
    }

    private void step() throws InterruptedException {
        if (cursor == null) {
            cursor = feed.openCursor(name).join();
            position = cursor.position();
        }
        boolean hasAdvanced =
                hasUncommitted || position.slot() - cursor.position().slot() > EMPTY_SLOTS_MAX;
        if (hasAdvanced && System.nanoTime() - committedNanos >= COMMIT_NANOS) {
            commit();
        }
        ChangeFeed.Page<C> page = feed.read(position, WAIT).join();
        if (closed.getCount() == 0) {
            return;
        } else if (!page.changes().isEmpty()) {
            try {
                handler.handle(page.changes());
            } catch (Exception e) {
                pause("the handler failed at " + position, e);
                return;
            }
            hasUncommitted = true;
        }
        position = page.next();
        failures = 0;
    }

    private void commit() {
        cursor = feed.commit(Objects.requireNonNull(cursor), position).join();
        committedNanos = System.nanoTime();
        hasUncommitted = false;
    }

    private void pause(String why, @Nullable Exception cause) throws InterruptedException {
        long millis = Backoff.delay(RETRY_MILLIS_MIN, RETRY_MILLIS_MAX, failures++);
        LOG.warn(
                "the subscription of cursor " + PeerText.quoted(name) + " retries in " + millis + " ms, because " + why,
                cause);
        // The handler may have left the interrupt flag set.
        Thread.interrupted();
        boolean unused = closed.await(millis, TimeUnit.MILLISECONDS);
    }

    @Override
    public CompletableFuture<Void> ended() {
        return ended;
    }

    @Override
    public void close() {
        closed.countDown();
    }
}
