package dev.multipaxos;

import dev.multipaxos.wire.PeerText;
import dev.multipaxos.work.Attempt;
import dev.multipaxos.work.CommandHold;
import dev.multipaxos.work.Failures;
import dev.multipaxos.work.KnownCursors;
import dev.multipaxos.work.Supervisor;
import dev.multipaxos.work.Work;
import dev.multipaxos.work.WorkScope;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link ChangeFeed#subscribe}. Each attempt reads the changes, passes them to the handler, and commits the
 * cursor's new position. The state is owned by the thread of the current attempt.
 *
 * @param <C> the type of commands
 */
final class FeedSubscription<C> implements Work {
    private static final long WAIT_NANOS = 1_000_000_000;
    private static final long COMMIT_NANOS = 1_000_000_000;

    /** The next leader starts at the saved position at once, so the subscription of a term saves it more often. */
    private static final long TERM_COMMIT_NANOS = 100_000_000;

    /** If two responses are further apart than this, the group may have been replaced in between. */
    private static final long GAP_NANOS = 3_000_000_000L;

    /**
     * If the slots that the subscription reads contain no changes, it saves the cursor's position only after this many
     * such slots, or when they fill a quarter of the cursor's limit. Saving the position adds another slot without
     * changes. If the position were saved after every such slot, the subscription would never stop writing.
     */
    private static final int EMPTY_SLOTS_MAX = 256;

    private static final int DEADLINE_FACTOR_MAX = 1_024;

    private final ChangeFeed<C> feed;
    private final String name;
    private final ChangeFeed.Handler<C> handler;
    private final KnownCursors knownCursors;
    private final long commitNanos;
    private volatile CommandHold.@Nullable Opening opening; // null unless the subscription may create its cursor
    private CompletableFuture<?> lastWrite = CompletableFuture.completedFuture(null);
    private ChangeFeed.@Nullable Cursor cursor;
    private ChangeFeed.Position position = new ChangeFeed.Position(1, 0);
    private boolean hasUncommitted;
    private boolean wasAbsent;
    private long committedNanos = System.nanoTime();
    private long respondedNanos;
    private int deadlineFactor = 1;
    private long idleCheckSlot;
    private long idleCheckNanos = System.nanoTime();

    private FeedSubscription(ChangeFeed<C> feed, String name, ChangeFeed.Handler<C> handler, WorkScope scope) {
        this.feed = feed;
        this.name = name;
        this.handler = handler;
        this.knownCursors = scope.knownCursors();
        this.commitNanos = scope.term() == null ? COMMIT_NANOS : TERM_COMMIT_NANOS;
    }

    /** Starts a subscription. Until its cursor exists, the later commands of the scope's owner wait. */
    static <C> Watch start(ChangeFeed<C> feed, String name, ChangeFeed.Handler<C> handler, WorkScope scope) {
        FeedSubscription<C> subscription = new FeedSubscription<>(feed, name, handler, scope);
        Supervisor supervisor = new Supervisor(scope, subscription);
        if (subscription.knownCursors.used(name) == null && !subscription.knownCursors.wasDeleted(name)) {
            subscription.opening = scope.owner().beginOpening(scope.groupKey(), supervisor::hurry);
        }
        return supervisor.start();
    }

    @Override
    public String name() {
        return "the subscription of cursor " + PeerText.quoted(name);
    }

    @Override
    public String threadName() {
        return "paxos-feed-" + name;
    }

    @Override
    public boolean waitsThroughOutages() {
        return true;
    }

    @Override
    public boolean startsWhilePaused() {
        return true;
    }

    @Override
    public boolean isAwaited() {
        CommandHold.Opening pending = opening;
        return pending != null && pending.isAwaited();
    }

    @Override
    public void onStopped() {
        endOpening();
    }

    private void endOpening() {
        CommandHold.Opening pending = opening;
        opening = null;
        if (pending != null) {
            pending.end();
        }
    }

    @Override
    public CompletableFuture<?> start(Attempt attempt) {
        return attempt.run(() -> {
            resume(attempt);
            while (attempt.isActive()) {
                attempt.resumed().join();
                step(attempt);
            }
        });
    }

    private void resume(Attempt attempt) {
        wasAbsent |= attempt.followsAbsence();
        if (cursor == null) {
            cursor = write(attempt, open());
            endOpening();
            knownCursors.onUsed(cursor);
            position = cursor.position();
        } else {
            ChangeFeed.Position saved = checkCursor(attempt).position();
            // While the replica was away, a consumer on another host may have taken over the cursor.
            position = wasAbsent && saved.compareTo(position) > 0 ? saved : position;
        }
        wasAbsent = false;
        respondedNanos = System.nanoTime();
    }

    /** Waits for a write. If the attempt ends first, {@link #finish} waits for it. */
    private ChangeFeed.Cursor write(Attempt attempt, CompletableFuture<ChangeFeed.Cursor> sent) {
        lastWrite = sent;
        return attempt.untilEnd(sent).join();
    }

    private CompletableFuture<ChangeFeed.Cursor> open() {
        ChangeFeed.Cursor used = knownCursors.used(name);
        if (used != null) {
            return feed.reopen(used);
        } else if (!knownCursors.wasDeleted(name)) {
            // An existing cursor lets the commands pass sooner, and also while a full disk refuses the write.
            CompletableFuture<?> unused = feed.cursors().thenAccept(all -> {
                if (all.stream().anyMatch(stored -> stored.name().equals(name))) {
                    endOpening();
                }
            });
            return feed.openCursor(name);
        }
        return feed.cursors()
                .thenCompose(all -> feed.reopen(all.stream()
                        .filter(stored -> stored.name().equals(name))
                        .findAny()
                        .orElseThrow(() -> new ChangeFeedException(
                                ChangeFeedException.Reason.CURSOR_DELETED,
                                "cursor " + PeerText.quoted(name) + " was deleted. Open it again, and reload the"
                                        + " consumer from the current state"))));
    }

    /** Returns the stored cursor, after checking that the subscription's position still belongs to the group's log. */
    private ChangeFeed.Cursor checkCursor(Attempt attempt) {
        ChangeFeed.Cursor known = Objects.requireNonNull(cursor);
        ChangeFeed.Cursor stored =
                ChangeFeed.find(known, attempt.untilEnd(feed.cursors()).join());
        if (stored.position().compareTo(known.position()) < 0) {
            throw new ChangeFeedException(
                    ChangeFeedException.Reason.AFTER_END,
                    "cursor " + PeerText.quoted(name) + " has moved back, so the group was restored from a backup."
                            + " Delete the cursor, open a new one, and reload the consumer from the current state");
        }
        return stored;
    }

    private void step(Attempt attempt) throws Failures.Retried {
        boolean hasAdvanced = hasUncommitted
                || position.slot() - Objects.requireNonNull(cursor).position().slot() > EMPTY_SLOTS_MAX;
        long waitNanos = hasAdvanced ? commitNanos - (System.nanoTime() - committedNanos) : WAIT_NANOS;
        if (waitNanos <= 0) {
            checkAfterGap(attempt);
            onCommitted(write(attempt, commit()));
            return;
        }
        ChangeFeed.Page<C> page = read(attempt, Duration.ofNanos(waitNanos));
        checkAfterGap(attempt);
        if (!attempt.isActive()) {
            return;
        } else if (!page.changes().isEmpty()) {
            try {
                handler.handle(page.changes());
            } catch (Exception e) {
                throw new Failures.Retried("the handler failed at " + position, e);
            }
            hasUncommitted = true;
        }
        position = page.next();
        checkWhileIdle(attempt);
        attempt.progressed();
    }

    /** Slots without changes can be large, and one of them may have deleted the cursor. The check writes nothing. */
    private void checkWhileIdle(Attempt attempt) {
        if (!hasUncommitted && position.slot() != idleCheckSlot && System.nanoTime() - idleCheckNanos >= COMMIT_NANOS) {
            idleCheckNanos = System.nanoTime();
            hasUncommitted = attempt.untilEnd(feed.isFilling(Objects.requireNonNull(cursor)))
                    .join();
            idleCheckSlot = position.slot();
        }
    }

    /**
     * Reads a page. A page may take longer than the deadline to cross a slow link, so each failed read doubles the
     * deadline of the reads, until a page is empty. The other requests keep their deadline, and so reveal an outage.
     */
    private ChangeFeed.Page<C> read(Attempt attempt, Duration wait) {
        int factor = deadlineFactor;
        deadlineFactor = Math.min(2 * factor, DEADLINE_FACTOR_MAX);
        ChangeFeed.Page<C> page = attempt.untilEnd(
                        feed.withDeadlineTimes(factor).read(position, wait))
                .join();
        deadlineFactor = page.changes().isEmpty() ? 1 : factor;
        return page;
    }

    private void checkAfterGap(Attempt attempt) {
        if (System.nanoTime() - respondedNanos > GAP_NANOS) {
            checkCursor(attempt);
        }
        respondedNanos = System.nanoTime();
    }

    private CompletableFuture<ChangeFeed.Cursor> commit() {
        return feed.commit(Objects.requireNonNull(cursor), position);
    }

    private void onCommitted(ChangeFeed.Cursor committed) {
        cursor = committed;
        committedNanos = System.nanoTime();
        hasUncommitted = false;
    }

    @Override
    public CompletableFuture<?> finish(boolean isOrderly) {
        CompletableFuture<?> sent = lastWrite.handle((result, failure) -> true);
        return isOrderly && hasUncommitted ? CompletableFuture.allOf(sent, commit()) : sent;
    }
}
