package dev.multipaxos.locks;

import dev.multipaxos.GroupHandle;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.util.Completions;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.work.Attempt;
import dev.multipaxos.work.Failures;
import dev.multipaxos.work.ScopedCarrier;
import dev.multipaxos.work.Supervisor;
import dev.multipaxos.work.Work;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Implements {@link Locks#observe}. Each attempt watches the holder until the watch fails, as it does in a move. */
final class HolderObserver implements Work {
    private final LockChannel channel;
    private final String name;
    private final Consumer<? super Optional<LockHolder>> listener;
    private volatile boolean wasAdmitted;
    private volatile long reportedToken = -1;

    private HolderObserver(LockChannel channel, String name, Consumer<? super Optional<LockHolder>> listener) {
        this.channel = channel;
        this.name = name;
        this.listener = listener;
    }

    static Watch start(
            GroupHandle<?, ?> group,
            LockChannel channel,
            String name,
            Consumer<? super Optional<LockHolder>> listener) {
        return new Supervisor(ScopedCarrier.scopeOf(group), new HolderObserver(channel, name, listener))
                .start()
                .registration();
    }

    @Override
    public String name() {
        return "the observer of lock '" + name + "'";
    }

    @Override
    public String threadName() {
        return "paxos-locks-observer-" + name;
    }

    @Override
    public boolean waitsThroughOutages() {
        return true;
    }

    @Override
    public CompletableFuture<?> start(Attempt attempt) {
        Watch watch = channel.watch(name, holder -> attempt.callApplication(() -> report(attempt, holder)));
        attempt.onEnd(watch::close);
        CompletableFuture<Void> ended = watch.ended();
        if (!wasAdmitted
                && ended.isCompletedExceptionally()
                && Completions.unwrap(ended.exceptionNow()) instanceof PaxosException.Overloaded full) {
            attempt.failPermanently(full); // The observer is beyond the limit on long waits.
        }
        wasAdmitted = true;
        return ended;
    }

    /** A new attempt begins with the current holder, which the listener may already know. */
    private void report(Attempt attempt, LockReply holder) {
        if (!attempt.isActive()) {
            return;
        }
        try {
            if (holder.token() != reportedToken) {
                listener.accept(Locks.holderOf(holder));
                reportedToken = holder.token();
            }
            attempt.progressed();
        } catch (Throwable thrown) {
            attempt.fail(thrown instanceof Exception e ? new Failures.Retried("the listener failed", e) : thrown);
        }
    }
}
