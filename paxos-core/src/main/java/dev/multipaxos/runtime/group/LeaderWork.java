package dev.multipaxos.runtime.group;

import dev.multipaxos.Bookmark;
import dev.multipaxos.ChangeFeed;
import dev.multipaxos.LeaderTerm;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.runtime.calls.ProposeCall;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link dev.multipaxos.LocalGroup#whileLeading}. An instance can be returned to the application before the
 * replica runs, and attached later. Thread-safe.
 *
 * @param <C> the command type
 * @param <R> the result type
 */
public final class LeaderWork<C, R> implements Watch {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderWork.class);

    private final Consumer<? super LeaderTerm<C, R>> work;
    private final Duration callDeadline;
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private @Nullable Term current; // guarded by this

    public LeaderWork(Consumer<? super LeaderTerm<C, R>> work, Duration callDeadline) {
        this.work = Objects.requireNonNull(work, "work");
        this.callDeadline = callDeadline;
    }

    /** Begins to track when a replica gains and loses leadership. Must be called at most once. */
    public Watch attach(GroupRuntime<C, R> replica) {
        Runnable update = () -> replica.callbacks().execute(() -> update(replica));
        Runnable unsubscribe = replica.terms().subscribe(update);
        Runnable unregister = replica.whenStopped(closed::completeExceptionally);
        CompletableFuture<Void> unused = closed.whenComplete((nothing, failure) -> {
            unsubscribe.run();
            unregister.run();
            update(replica);
        });
        update.run();
        return this;
    }

    private void update(GroupRuntime<C, R> replica) {
        Term previous;
        Term next;
        synchronized (this) {
            long token = closed.isDone() ? 0 : replica.terms().token();
            previous = current;
            if (previous != null && previous.token == token) {
                return;
            }
            next = token == 0 ? null : new Term(replica, token);
            current = next;
        }
        if (previous != null) {
            previous.ended.complete(null);
        }
        if (next != null) {
            startWhenCaughtUp(next);
        }
    }

    private void startWhenCaughtUp(Term term) {
        CompletableFuture<?> unused = term.replica
                .readBarrier()
                .whenCompleteAsync((slot, failure) -> start(term, failure), term.replica.callbacks()::execute);
    }

    private void start(Term term, @Nullable Throwable barrierFailure) {
        if (!term.isActive()) {
            return;
        }
        if (barrierFailure instanceof PaxosException.Unavailable) {
            startWhenCaughtUp(term);
        } else if (barrierFailure != null) {
            fail(barrierFailure);
        } else {
            try {
                work.accept(term);
            } catch (Throwable thrown) {
                fail(thrown);
            }
        }
    }

    /** Ends the registration because the work could not start. */
    public void fail(Throwable why) {
        LOG.warn("leader work failed, and will not run on this member until whileLeading is called again", why);
        closed.completeExceptionally(why);
    }

    @Override
    public CompletableFuture<Void> ended() {
        return closed;
    }

    @Override
    public void close() {
        closed.complete(null);
    }

    private final class Term implements LeaderTerm<C, R> {
        private final GroupRuntime<C, R> replica;
        private final long token;
        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        Term(GroupRuntime<C, R> replica, long token) {
            this.replica = replica;
            this.token = token;
        }

        @Override
        public long token() {
            return token;
        }

        @Override
        public boolean isActive() {
            return !closed.isDone()
                    && replica.stopReason() == null
                    && replica.terms().token() == token;
        }

        @Override
        public CompletableFuture<Void> ended() {
            return ended;
        }

        @Override
        public ChangeFeed<C> changeFeed() {
            return ChangeFeed.by(replica::feed, replica.commands(), callDeadline);
        }

        @Override
        public Duration defaultDeadline() {
            return callDeadline;
        }

        @Override
        public CompletableFuture<R> propose(C command, Duration deadline) {
            return submit(command, null, deadline);
        }

        @Override
        public CompletableFuture<R> propose(C command, Bookmark seen, Duration deadline) {
            Objects.requireNonNull(seen, "bookmark");
            return submit(command, replica.isHosted() ? seen.inGroup(replica.groupId()) : seen, deadline);
        }

        private CompletableFuture<R> submit(C command, @Nullable Bookmark seen, Duration deadline) {
            return isActive()
                    ? replica.propose(command, deadline, seen, token)
                    : replica.refused(
                            new PaxosException.NotExecuted("the command was refused: " + ProposeCall.TERM_ENDED));
        }
    }
}
