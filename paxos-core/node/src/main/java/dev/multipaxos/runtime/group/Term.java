package dev.multipaxos.runtime.group;

import dev.multipaxos.Bookmark;
import dev.multipaxos.ChangeFeed;
import dev.multipaxos.LeaderTerm;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.calls.ProposeCall;
import dev.multipaxos.work.AbortableCalls;
import dev.multipaxos.work.Attempt;
import dev.multipaxos.work.CommandHold;
import dev.multipaxos.work.KnownCursors;
import dev.multipaxos.work.ScopedCarrier;
import dev.multipaxos.work.Supervisor;
import dev.multipaxos.work.WorkOwner;
import dev.multipaxos.work.WorkProblems;
import dev.multipaxos.work.WorkScope;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The term that one run of {@link LeaderWork} receives. The calls, subscriptions and elections that are started through
 * the term end with it. Thread-safe.
 *
 * @param <C> the command type
 * @param <R> the result type
 */
@SuppressWarnings("FutureReturnValueIgnored") // The callbacks cannot fail.
final class Term<C, R> implements LeaderTerm<C, R> {
    private final WorkScope parent;
    private final GroupRuntime<C, R> replica;
    private final long token;
    private final Attempt attempt;
    private final Duration callDeadline;
    private final KnownCursors knownCursors;
    private final AbortableCalls feedCalls = new AbortableCalls();
    private final Set<Supervisor> children = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final CompletableFuture<Void> finished = new CompletableFuture<>();

    Term(
            WorkScope parent,
            GroupRuntime<C, R> replica,
            long token,
            Attempt attempt,
            Duration callDeadline,
            KnownCursors knownCursors) {
        this.knownCursors = knownCursors;
        this.parent = parent;
        this.replica = replica;
        this.token = token;
        this.attempt = attempt;
        this.callDeadline = callDeadline;
        attempt.onEnd(() -> replica.callbacks().execute(this::end));
    }

    private void end() {
        children.forEach(Supervisor::close);
        // A callback of one of these calls may wait for the end of the term.
        replica.callbacks()
                .execute(() -> feedCalls.abort(
                        new PaxosException.OutcomeUnknown("the leader term ended while the request was pending")));
        attempt.callApplication(() -> ended.complete(null));
        CompletableFuture.allOf(children.stream().map(Supervisor::ended).toArray(CompletableFuture<?>[]::new))
                .whenComplete((nothing, failure) -> finished.complete(null));
    }

    /** {@return a future that completes when the term's callbacks, subscriptions and elections have returned} */
    CompletableFuture<Void> finished() {
        return finished;
    }

    @Override
    public long token() {
        return token;
    }

    @Override
    public boolean isActive() {
        return attempt.isActive();
    }

    @Override
    public CompletableFuture<Void> ended() {
        return ended;
    }

    @Override
    public ChangeFeed<C> changeFeed() {
        return ChangeFeed.by(carrier(), replica.commands(), callDeadline);
    }

    @Override
    public ChangeFeed.Carrier carrier() {
        return new ScopedCarrier(this::feed, replica::feed, ChildScope::new);
    }

    private CompletableFuture<Bytes> feed(Bytes request, Duration deadline) {
        return isActive() ? feedCalls.add(replica.feed(request, deadline)) : refused("request");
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
        CommandHold hold = parent.owner().holdOf(parent.groupKey());
        return isActive() ? replica.propose(command, deadline, seen, hold, token) : refused("command");
    }

    private <T> CompletableFuture<T> refused(String what) {
        return replica.refused(
                new PaxosException.NotExecuted("the " + what + " was refused: " + ProposeCall.TERM_ENDED));
    }

    /** The scope of a subscription or an election that was started through this term. */
    private final class ChildScope implements WorkScope {
        @Override
        public State check() {
            return isActive() ? State.READY : State.WAITING;
        }

        @Override
        public @Nullable WorkProblems problems() {
            // Work that is started on an ended term must not clear the problem of its successor.
            return isActive() ? parent.problems() : null;
        }

        @Override
        public String group() {
            return parent.group();
        }

        @Override
        public Object groupKey() {
            return parent.groupKey();
        }

        @Override
        public WorkOwner owner() {
            return parent.owner();
        }

        @Override
        public Attempt term() {
            return attempt;
        }

        @Override
        public KnownCursors knownCursors() {
            return knownCursors;
        }

        @Override
        public void adopt(Supervisor work) {
            children.add(work);
            // Work that has failed stays in the set, so that the end of the term removes its problem from the health.
            work.ended().thenRun(() -> children.remove(work));
            if (!isActive()) {
                work.close();
            }
        }
    }
}
