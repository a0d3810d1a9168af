package dev.multipaxos.work;

import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.util.Backoff;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.PeerText;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Keeps one piece of background work running ({@code docs/decisions/0087}). The supervisor repeats these steps:
 *
 * <ol>
 *   <li>It waits, without a thread, until the {@link WorkScope} allows the work to run.
 *   <li>It starts an {@link Attempt}, and waits until that attempt has returned.
 *   <li>It backs off after a transient failure. Any other failure stops the work.
 * </ol>
 *
 * <p>Work that has stopped, keeps failing or cannot start is reported to {@link WorkProblems}. Thread-safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The callbacks handle all outcomes.
public final class Supervisor implements Watch {
    private static final OneLineLog LOG = OneLineLog.of(Supervisor.class);

    private static final long POLL_MILLIS_MIN = 10;
    private static final long POLL_MILLIS_MAX = 1_000;
    private static final long RETRY_MILLIS_MIN = 100;
    private static final long RETRY_MILLIS_MAX = 5_000;

    /** A missing group is reported after this many polls, which take about ten seconds. */
    private static final int POLLS_REPORTED = 16;

    /** Work is reported after this many consecutive failures. */
    private static final int FAILURES_REPORTED = 5;

    /** After the report, one of this many failures is logged, which is about one per minute. */
    private static final int FAILURES_PER_WARNING = 12;

    /** Work has recovered when an attempt has lasted this long. */
    private static final long RECOVERY_MILLIS = 30_000;

    /** An attempt is reported if it has not returned this long after its end. */
    private static final long RETURN_MILLIS = 10_000;

    private final WorkScope scope;
    private final Work work;
    private final Object identity;
    private final String name;
    private final @Nullable ClassLoader loader = Thread.currentThread().getContextClassLoader();
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    // The remaining fields are guarded by this.
    private @Nullable WorkProblems problems; // null until the scope has them
    private @Nullable Attempt current;
    private @Nullable Throwable stopCause;
    private boolean isStopped;
    private boolean isOrderly; // whether the work or its owner was closed
    private @Nullable Runnable nextPoll; // has no effect unless the supervisor is in a pause
    private int failures;

    public Supervisor(WorkScope scope, Work work) {
        this.scope = scope;
        this.work = work;
        this.identity = List.of(scope.group(), work.identity());
        this.name = PeerText.oneLine(work.name())
                + (scope.group().isEmpty() ? "" : " in group " + PeerText.quoted(scope.group()));
    }

    /** Starts the supervision. Must be called once. */
    public Supervisor start() {
        scope.adopt(this);
        poll(0);
        return this;
    }

    private void poll(int polls) {
        WorkScope.State state = checkScope();
        Attempt attempt = null;
        synchronized (this) {
            if (isStopped) {
                return;
            } else if (state == WorkScope.State.MISSING && polls >= POLLS_REPORTED) {
                report("cannot start, because no group of that name and type exists");
            } else if (polls > 0) {
                recovered();
            }
            if (state == WorkScope.State.READY) {
                attempt = new Attempt(this, polls > 0);
                current = attempt;
            }
        }
        if (attempt != null) {
            run(attempt);
        } else {
            pollAfter(Backoff.delay(POLL_MILLIS_MIN, POLL_MILLIS_MAX, polls), polls + 1);
        }
    }

    private void pollAfter(long pauseMillis, int polls) {
        AtomicBoolean isDue = new AtomicBoolean(true);
        Runnable once = () -> {
            if (isDue.getAndSet(false)) {
                poll(polls);
            }
        };
        synchronized (this) {
            nextPoll = once;
        }
        scope.schedule(work.isAwaited() ? Math.min(pauseMillis, RETRY_MILLIS_MIN) : pauseMillis, once);
    }

    /** Ends the current pause, if there is one, because the work has become {@linkplain Work#isAwaited awaited}. */
    public void hurry() {
        Runnable poll;
        synchronized (this) {
            poll = nextPoll;
        }
        if (poll != null) {
            scope.schedule(0, poll);
        }
    }

    /** {@return the state of the scope} If the scope is gone, the work stops. */
    private WorkScope.State checkScope() {
        synchronized (this) {
            if (problems == null) {
                problems = scope.problems();
                if (problems != null) {
                    problems.forget(identity);
                }
            }
        }
        try {
            return scope.check();
        } catch (RuntimeException e) {
            stop(e);
            return WorkScope.State.WAITING;
        }
    }

    private void run(Attempt attempt) {
        if (hasFailed()) {
            whileCurrent(attempt, RECOVERY_MILLIS, () -> {
                if (attempt.isActive()) {
                    recovered();
                }
            });
        }
        attempt.onEnd(() -> whileCurrent(attempt, RETURN_MILLIS, () -> reportStuck(attempt)));
        if (work.waitsThroughOutages()) {
            watchScope(attempt);
        }
        CompletableFuture<?> resumed = attempt.resumed();
        if (!resumed.isDone()) {
            whileCurrent(attempt, RETURN_MILLIS, () -> {
                if (!resumed.isDone()) {
                    LOG.info("{} is waiting until Spring has created all beans, so no bean may wait for it", name);
                }
            });
        }
        CompletableFuture<?> ready = work.startsWhilePaused() ? CompletableFuture.completedFuture(null) : resumed;
        ready.thenCompose(_ -> work.start(attempt)).whenComplete((result, thrown) -> {
            if (thrown != null) {
                attempt.fail(thrown);
            }
            onReturned(attempt);
        });
    }

    private synchronized void reportStuck(Attempt attempt) {
        if (isCurrent(attempt)) {
            report("cannot run again, because its last run has not returned; take a thread dump");
        }
    }

    private void watchScope(Attempt attempt) {
        whileCurrent(attempt, POLL_MILLIS_MAX, () -> {
            checkScope();
            watchScope(attempt);
        });
    }

    private void whileCurrent(Attempt attempt, long delayMillis, Runnable action) {
        if (isCurrent(attempt)) {
            scope.schedule(delayMillis, () -> {
                if (isCurrent(attempt)) {
                    action.run();
                }
            });
        }
    }

    private synchronized boolean isCurrent(Attempt attempt) {
        return attempt.equals(current) && !isStopped;
    }

    private synchronized boolean hasFailed() {
        return failures > 0;
    }

    private void onReturned(Attempt attempt) {
        Throwable failure = attempt.failure();
        if (failure != null && !Failures.isTransient(failure, scope)) {
            stop(failure);
        }
        boolean continues;
        synchronized (this) {
            current = null;
            continues = !isStopped;
        }
        attempt.end();
        if (!continues) {
            finish();
        } else if (failure == null) {
            recovered();
            pollAfter(work.pauseMillis(), 0);
        } else {
            pollAfter(backOff(failure), 0);
        }
    }

    /** Records a transient failure, and returns the pause in milliseconds. */
    private long backOff(Throwable failure) {
        int count;
        synchronized (this) {
            count = ++failures;
            if (count >= FAILURES_REPORTED) {
                report("has failed " + count + " times in a row, and is being retried: "
                        + Failures.describeWithoutData(failure));
            }
        }
        long millis = Math.max(
                work.pauseMillis(), Backoff.jitter(Backoff.delay(RETRY_MILLIS_MIN, RETRY_MILLIS_MAX, count - 1)));
        boolean isOfApplication = failure instanceof Failures.Retried;
        boolean warns = count < FAILURES_REPORTED
                ? isOfApplication || scope.isRemote()
                : (count - FAILURES_REPORTED) % FAILURES_PER_WARNING == 0;
        LOG.log(
                warns ? Level.WARN : Level.DEBUG,
                isOfApplication ? failure.getCause() : null,
                "{} starts again in {} ms: {}",
                name,
                millis,
                Failures.describe(failure));
        return millis;
    }

    synchronized void recovered() {
        failures = 0;
        if (problems != null && !isStopped) {
            problems.remove(identity, this);
        }
    }

    private synchronized void report(String problem) {
        if (problems != null && !isStopped) {
            problems.put(identity, this, name + " " + problem);
        }
    }

    /** Stops the work permanently because of a failure. */
    void stop(Throwable cause) {
        stop(cause, false);
    }

    /** Stops the work because its owner is being closed. Unlike after a failure, the work can save its progress. */
    void shutDown(PaxosException why) {
        stop(why, true);
    }

    synchronized boolean isStopped() {
        return isStopped;
    }

    /** Stops the work permanently. The cause is null if the work itself was closed. */
    private void stop(@Nullable Throwable cause, boolean isClosed) {
        Attempt running;
        synchronized (this) {
            if (isStopped) {
                return;
            } else if (cause != null && !isClosed) {
                report("has stopped permanently: " + Failures.describeWithoutData(cause));
            }
            isStopped = true;
            isOrderly = isClosed;
            stopCause = cause;
            running = current;
        }
        work.onStopped();
        if (running != null) {
            running.end();
        }
        if (cause == null) {
            stopped.complete(null);
        } else {
            // A member or client that stops has already logged its reason.
            boolean isKnown = cause instanceof PaxosException.NodeStopped && cause.getCause() == null;
            LOG.log(
                    isKnown ? Level.DEBUG : Level.ERROR,
                    cause instanceof PaxosException ? null : cause,
                    "{} has stopped permanently: {}",
                    name,
                    Failures.describe(cause));
            Attempt term = scope.term();
            if (term != null) { // The next term would start the failed work again.
                term.failPermanently(cause);
            }
            startThread(() -> stopped.completeExceptionally(cause));
        }
        if (running == null) {
            finish();
        }
    }

    /** Waits for the last writes, and completes the future on a thread on which callbacks may block. */
    private void finish() {
        Throwable cause;
        boolean saves;
        synchronized (this) {
            cause = stopCause;
            saves = isOrderly;
        }
        CompletableFuture.completedFuture(saves).thenCompose(work::finish).whenComplete((result, thrown) -> {
            Throwable unsaved = thrown == null ? null : Failures.unwrap(thrown);
            if (unsaved != null) {
                LOG.info("{} could not save its progress: {}", name, Failures.describe(unsaved));
            }
            Throwable failure = cause != null || scope.term() != null ? cause : unsaved;
            startThread(() -> {
                if (failure == null) {
                    ended.complete(null);
                } else {
                    ended.completeExceptionally(failure);
                }
            });
        });
    }

    void startThread(Runnable task) {
        scope.startThread(PeerText.oneLine(work.threadName()), () -> {
            Thread.currentThread().setContextClassLoader(loader);
            task.run();
        });
    }

    WorkScope scope() {
        return scope;
    }

    /** {@return whether the work itself is the caller} */
    public synchronized boolean isCurrentThread() {
        return current != null && current.isCurrentThread();
    }

    /** {@return a future like {@link #ended}, which does not wait for the last attempt to return} */
    public CompletableFuture<Void> stopped() {
        return stopped;
    }

    /** {@return a watch that closes the work, and ends with {@link #stopped}} */
    public Watch registration() {
        return new Watch() {
            @Override
            public CompletableFuture<Void> ended() {
                return stopped();
            }

            @Override
            public void close() {
                Supervisor.this.close();
            }
        };
    }

    /** {@return a future that completes when the work has stopped, and its last attempt has returned} */
    @Override
    public CompletableFuture<Void> ended() {
        return ended;
    }

    /** Stops the work without blocking, and removes its problem from the health. */
    @Override
    public void close() {
        stop(null, true);
        synchronized (this) {
            if (problems != null) {
                problems.remove(identity, this);
            }
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
