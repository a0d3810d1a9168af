package dev.multipaxos.runtime.group;

import dev.multipaxos.LeaderTerm;
import dev.multipaxos.Watch;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.work.Attempt;
import dev.multipaxos.work.KnownCursors;
import dev.multipaxos.work.Supervisor;
import dev.multipaxos.work.Work;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Implements {@link dev.multipaxos.LocalGroup#whileLeading}. Each attempt waits until the current replica leads and has
 * applied all earlier commands, calls the application's function, and lasts until the term ends. Thread-safe.
 *
 * @param <C> the command type
 * @param <R> the result type
 */
public final class LeaderWork<C, R> implements Work {
    private final ReplicaScope<C, R> scope;
    private final Consumer<? super LeaderTerm<C, R>> function;
    private final Duration callDeadline;
    private final KnownCursors knownCursors = new KnownCursors();

    private LeaderWork(ReplicaScope<C, R> scope, Consumer<? super LeaderTerm<C, R>> function, Duration callDeadline) {
        this.scope = scope;
        this.function = Objects.requireNonNull(function, "work");
        this.callDeadline = callDeadline;
    }

    /** Registers the application's function, and returns the registration. */
    public static <C, R> Watch start(
            ReplicaScope<C, R> scope, Consumer<? super LeaderTerm<C, R>> function, Duration callDeadline) {
        return new Supervisor(scope, new LeaderWork<>(scope, function, callDeadline))
                .start()
                .registration();
    }

    @Override
    public String name() {
        String text = label();
        int lambda = text.indexOf("$$Lambda");
        return "the leader work " + PeerText.quoted(lambda < 0 ? text : text.substring(0, lambda));
    }

    @Override
    public Object identity() {
        return label();
    }

    /** Returns the function's own string form, or else the name of its class, which differs for each lambda. */
    private String label() {
        String type = function.getClass().getName();
        String text = String.valueOf(function.toString());
        return text.startsWith(type + "@") ? type : text;
    }

    @Override
    public String threadName() {
        return "paxos-leader-work" + (scope.group().isEmpty() ? "" : "-" + scope.group());
    }

    @Override
    public CompletableFuture<?> start(Attempt attempt) {
        GroupRuntime<C, R> replica = scope.replica();
        if (replica == null) {
            return CompletableFuture.completedFuture(null);
        }
        attempt.onEnd(replica.whenCursorDeleted(knownCursors::onDeleted));
        return attempt.untilEnd(awaitLeadership(replica, attempt))
                .thenCompose(token ->
                        lead(new Term<>(scope, replica, token, attempt, callDeadline, knownCursors), replica, attempt));
    }

    /** Returns the token of the replica's current or next term. The attempt ends with that term or the replica. */
    private static CompletableFuture<Long> awaitLeadership(GroupRuntime<?, ?> replica, Attempt attempt) {
        CompletableFuture<Long> elected = new CompletableFuture<>();
        attempt.activeWhile(() -> replica.stopReason() == null
                && (!elected.isDone() || elected.join() == replica.terms().token()));
        Runnable update = () -> {
            long token = replica.terms().token();
            if (token != 0) {
                elected.complete(token);
            }
            if (!attempt.isActive()) {
                attempt.end();
            }
        };
        attempt.onEnd(replica.terms().subscribe(() -> replica.callbacks().execute(update)));
        attempt.onEnd(replica.whenStopped(stopped -> attempt.end()));
        update.run();
        return elected;
    }

    private CompletableFuture<?> lead(Term<C, R> term, GroupRuntime<C, R> replica, Attempt attempt) {
        attempt.interruptOnEnd();
        return attempt.untilEnd(replica.readBarrier())
                .thenCompose(slot -> attempt.run(() -> {
                    function.accept(term);
                    attempt.progressed();
                }))
                .exceptionally(failure -> {
                    attempt.fail(failure);
                    return null;
                })
                .thenCompose(returned -> term.finished());
    }
}
